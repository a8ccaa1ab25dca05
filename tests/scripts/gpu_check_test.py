"""The decisions and verdicts of scripts/gpu_check, with stand-ins for the GPU's tools and for the programs."""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from dataclasses import replace
from pathlib import Path
from unittest import mock

from machine import REPOSITORY, MachineTest

sys.path.insert(1, str(REPOSITORY / "scripts"))
from checks.check import run_step  # noqa: E402
from checks.machine import HUB, MODELS, Disk, Gpu, Machine, available_cores, available_ram, download_folders, find_other_disks  # noqa: E402
from checks.plan import Needs, Step, decide  # noqa: E402
from checks.published import DOWNLOADS, FROM_HUB, describe_downloads, published_steps, require_finite, try_metric  # noqa: E402
from checks.report import Outcome, save  # noqa: E402
from checks.runner import Runner, StepFailed  # noqa: E402
from checks.steps import default_steps  # noqa: E402
from checks.tools import MEDIA, MODULES, OWN_VRAM, SANITIZER  # noqa: E402

PROGRAM = """#!/bin/bash
eval "${BEFORE:-}"
last=${*: -1}
case $0 in
  *_test) echo '{"testsuites": [{"testsuite": [{"result": "'${RESULT:-COMPLETED}'"}]}]}' > "${last#*json:}" ;;
  *-bench) echo '{"device": "'${RAN_ON:-cuda}'", "stages": [{"name": "decode", "median_seconds": 2}], "step_seconds": 5,
    "gpu_busy_seconds": 0.4, "profiled_seconds": 0.7,
    "profile": [{"name": "void oasis::(anonymous namespace)::gelu<float>(int)", "calls": 30, "seconds": 0.1}]}' > "$last" ;;
  *-convert) mkdir "$last" ;;
esac
"""
# The README's commands need the real programs: see gpu_check_recipe_test.py.
STAND_IN_STEPS = ("self-check programs golden-fp32 kernels values routed attention kernel-times train-step "
                  "memcheck-self-check racecheck-self-check memcheck racecheck")


def machine(capability: float, vram: float | None, ram: float, disk: float = 100, count: int = 1) -> Machine:
    return Machine((Gpu("0", "GPU", capability, vram),) * count, ram, disk, frozenset({MEDIA, SANITIZER, OWN_VRAM, *MODULES}))


def plan(host: Machine, published: bool = False) -> dict[str, str]:
    steps = published_steps(host) if published else default_steps(host, peers=False)
    return {each.step.name: each.obstacle or each.step.size for each in decide(steps, host, describe_downloads(DOWNLOADS))}


class Plans(unittest.TestCase):
    def test_a_free_t4_gets_small_sizes_and_no_code_for_ampere(self) -> None:
        steps = plan(machine(7.5, 15.5, 10))
        self.assertEqual(list(steps.items())[:3], [("self-check", ""), ("programs", ""), ("nccl", "needs 2 GPUs")])
        self.assertEqual(steps["routed"], "17 frames of 640x320")
        self.assertIn("2 of 30 blocks", steps["train-step"])
        for name in ("instructions", "memcheck", "racecheck", "golden-bf16"):
            self.assertEqual(steps[name], "needs compute capability 8.0")

    def test_two_a100s_run_everything_at_the_size_of_the_paper(self) -> None:
        steps = plan(machine(8.0, 80, 60, count=2))
        self.assertEqual([text for text in steps.values() if "needs" in text], [])
        self.assertEqual((steps["routed"], steps["train-step"]), ("33 frames of 1280x720", "8 samples of 17 frames of 640x320"))

    def test_a_rented_h100_with_60_gb_of_disk_runs_every_peer_and_step_for_one_gpu(self) -> None:
        host = replace(machine(9.0, 84, 120, disk=59), cores=16)
        self.assertEqual([each.step.name for each in decide(default_steps(host, peers=True), host, {}) if each.obstacle], ["nccl"])

    def test_eager_peers_and_the_profile_of_a_step_come_before_the_long_steps(self) -> None:
        names = [step.name for step in default_steps(machine(9.0, 84, 120), peers=True)]
        order = ["train-step", "diffusers-eager", "pytorch-step", "stage1", "compile-pytorch-step", "diffusers", "pytorch-step-compiled"]
        self.assertEqual(sorted(order, key=names.index), order)

    def test_stage_1_takes_lora_only_if_nothing_else_fits(self) -> None:
        for vram, ram, start in [(24, 60, "one sample"), (24, 20, "LoRA"), (16, 60, "LoRA"), (12, 60, "needs"), (24, 5, "needs"),
                                 (24, 10, "LoRA"), (None, 100, "one sample"), (None, 35, "LoRA")]:
            self.assertRegex(plan(machine(8.9, vram, ram), published=True)["wan-train"], "^" + start)

    def test_downloads_share_the_disk(self) -> None:
        steps = plan(machine(8.0, 80, 60, disk=30), published=True)
        self.assertIn("GB of disk", steps["wan-convert"])
        self.assertEqual(steps["wan-route"], "needs the step wan-convert")

    def test_each_disk_has_its_own_budget(self) -> None:
        def lacks(out: float, **disks: float) -> dict[str, str]:
            stores = {{"models": MODELS, "hub": HUB}[name]: Disk(Path(name), free) for name, free in disks.items()}
            steps = plan(replace(machine(8.0, 80, 60, disk=out), other_disks=stores), published=True)
            return {name: text for name, text in steps.items() if "GB of disk" in text}

        self.assertEqual(lacks(14, hub=26), {})
        self.assertEqual(lacks(7, models=5, hub=26), {})
        self.assertEqual(lacks(6, models=5, hub=26), {"wan-convert": "needs 6.5 GB of disk, has 6.0"})
        self.assertEqual(lacks(500, hub=20), {"wan-convert": "needs 17.5 GB of disk in hub, has 13.0"})
        self.assertEqual(lacks(500, models=3), {"flashvsr-plus-turbo": "needs 3.6 GB of disk in models, has 2.4"})

    def test_folders_on_one_disk_share_its_space(self) -> None:
        folders = {MODELS: Path("models"), HUB: Path("hub")}
        for free, found in [((9, 9.01, 9), {}), ((9, 9, 27), {HUB: "hub"}), ((9, 5, 27), {MODELS: "models", HUB: "hub"}),
                            ((9, 27, 27), {MODELS: "models", HUB: "models"})]:
            with mock.patch("checks.machine.free_disk", side_effect=free):
                disks = find_other_disks(Path("out"), folders)
            self.assertEqual({store: str(disk.folder) for store, disk in disks.items()}, found)
        host = replace(machine(8.0, 80, 60), other_disks=disks)
        self.assertEqual(plan(host, published=True)["wan-convert"], "needs 17.5 GB of disk in models, has 15.7")

    def test_downloads_are_expected_where_the_programs_put_them(self) -> None:
        self.enterContext(mock.patch.dict(os.environ, HOME="/h", HF_HOME="", clear=True))
        self.assertEqual(download_folders(), {MODELS: Path("/h/.cache/oasis/models"), HUB: Path("/h/.cache/huggingface/hub")})
        for variable, store, folder in [("XDG_CACHE_HOME", HUB, "/huggingface/hub"), ("HF_HOME", HUB, "/hub"),
                                        ("HUGGINGFACE_HUB_CACHE", HUB, ""), ("HF_HUB_CACHE", HUB, ""), ("OASIS_MODELS_DIR", MODELS, "")]:
            os.environ[variable] = f"/{variable}"
            self.assertEqual(download_folders()[store], Path(f"/{variable}{folder}"))

    def test_downloads_have_the_sizes_of_the_catalogue_and_the_smallest_is_first(self) -> None:
        catalogue = (REPOSITORY / "models/catalogue.yaml").read_text()
        for name, gigabytes in DOWNLOADS.items():
            entry = re.findall(rf"(?ms)^  {name}:\n(.*?)^  (?:\w|  or:)", catalogue)[0]
            self.assertAlmostEqual(sum(map(int, re.findall(r"size: (\d+)", entry))) / 1e9, gigabytes, delta=1e-3, msg=name)
            self.assertEqual("from: https://huggingface.co/" in entry, name in FROM_HUB, name)
        sizes = [sum(DOWNLOADS[name] for name in step.downloads) for step in published_steps(machine(8.0, 80, 60))
                 if step.downloads and "wan-convert" not in step.after]
        self.assertEqual(sizes, sorted(sizes))

    def test_the_limits_of_a_job_cap_the_ram_and_the_cores(self) -> None:
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for path, text in {"proc/meminfo": "MemAvailable: 64000000 kB", "proc/self/cgroup": "0::/job/step",
                           "sys/fs/cgroup/job/step/memory.max": "max", "sys/fs/cgroup/job/memory.max": "8000000000",
                           "sys/fs/cgroup/job/step/cpu.max": "max 100000", "sys/fs/cgroup/job/cpu.max": "400000 100000"}.items():
            (root / path).parent.mkdir(parents=True, exist_ok=True)
            (root / path).write_text(text)
        self.assertEqual(available_ram(root), 8)
        for affinity, cores in (64, 4), (3, 3):
            with mock.patch("os.sched_getaffinity", return_value=range(affinity)):
                self.assertEqual(available_cores(root), cores)


class Verdicts(unittest.TestCase):
    def test_a_hang_is_a_time_out(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        step = Step("hang", Needs(0, 0, 0, 0, 0), lambda run: print(run.call("sleep infinity")), hours=1e-5)
        outcome = Outcome("hang", "")
        run_step(step, Runner(folder, folder, folder, "cpu", "hang"), outcome)
        self.assertEqual(outcome.status, "timed out")

    def test_the_report_writes_a_tilde_for_the_home_folder(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.dict(os.environ, HOME="/home/zo\u00eb/"))
        report = save(folder, "", [Outcome("step", "", "failed", "/home/zo\u00eb/a is not /home/zo\u00ebs/a")])
        self.assertIn("~/a is not /home/zo\u00ebs/a", report)
        for name in ("report.txt", "steps.json"):
            self.assertIn("~/a is not /home/zo", (folder / name).read_text(encoding="utf-8"))

    def test_the_raw_scores_of_dover_stand_beside_typical_ones(self) -> None:
        run = Runner(Path(), Path(), Path(), "cpu", "dover")
        means = {"dover": 0.5, "dover_raw_technical": -0.1, "dover_raw_aesthetic": 0.1}
        with mock.patch.object(run, "call_for_json", return_value={"means": means}):
            try_metric(run)
        self.assertRegex(" ".join(run.notes), "dover_raw_technical -0.1, .* -0.11 to -0.08")

    def test_a_missing_or_non_finite_score_fails(self) -> None:
        for value in ("null", '"nan"', '"inf"'):
            self.assertRaises(StepFailed, require_finite, {"lpips": json.loads(value)})


class Script(MachineTest):
    def setUp(self) -> None:
        super().setUp()
        self.environment |= {"MOCK_CUDA_GPU": "a100", "OUT": "gpu-results"}
        self.write("../bin/nvidia-smi", f'#!/bin/bash\nMOCK_CUDA_GPU=${{MOCK_CUDA_GPU:-a100}} exec "$FAKE_PYTHON" -IS '
                                        f'"{REPOSITORY}/tests/mock_cuda/stand_ins/nvidia-smi" "$@"')
        self.write("../bin/compute-sanitizer", '#!/bin/bash\nexec "${@: -3}"')
        for name in ("oasis-bench", "oasis-convert", "gpu_test", "kernels_device_test", "oasis_golden_test"):
            self.write(f"gpu-pack/bin/{name}", PROGRAM)
        (self.root / "bin/sleep").symlink_to(str(shutil.which("sleep")))
        self.write("tests/mock_cuda/add_prompt", "")
        self.write("tests/mock_cuda/values/compare.py", "")
        with (self.checkout / "scripts/checks/machine.py").open("a") as module:  # The real machine's sizes play no part.
            module.write("available_ram = free_disk = lambda *_: 100\navailable_cores = lambda: 2\n")

    def write(self, path: str, text: str) -> None:
        file = self.checkout / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        file.chmod(0o755)

    def result(self, name: str) -> str:
        return (self.checkout / "gpu-results" / name).read_text()

    def check(self, status: int, words: str = STAND_IN_STEPS, **variables: str) -> str:
        self.script(f"gpu_check {words}", status, OASIS_BIN_DIR="gpu-pack/bin", **variables)
        return self.result("report.txt")

    def test_without_a_usable_gpu_it_stops_before_any_download(self) -> None:
        for variable, value, reason in [("MOCK_DRIVER", "570.86", "too old"), ("MOCK_CUDA_GPU", "gtx1080", "capability 6.1"),
                                        ("CUDA_VISIBLE_DEVICES", "", "select no GPU"), ("DEVICE", "cuda:1", "select no GPU")]:
            self.assertIn(reason, self.script("gpu_check", 1, **{variable: value}).stderr)
            self.assertEqual(self.calls("download") + self.calls("cmake"), [])
            self.assertFalse((self.checkout / "gpu-results").exists())

    def test_a_plan_builds_nothing_and_is_for_the_selected_gpu(self) -> None:
        self.environment["MOCK_CUDA_GPU"] = "gtx1080 t4 a100"
        self.assertRegex(self.script("gpu_check --plan").stdout, "instructions +skipped")
        self.assertRegex(self.script("gpu_check --plan", CUDA_VISIBLE_DEVICES="GPU-2").stdout, "instructions +runs")
        self.assertEqual(self.calls("download") + self.calls("cmake"), [])

    def test_the_bare_command_builds_and_keeps_architectures_that_suffice(self) -> None:
        self.script("gpu_check --build", OASIS_CUDA_ARCHITECTURES="80;90")
        for gpu, architectures in [("t4", "80;90"), ("rtx5090", "120")]:
            self.script("gpu_check", 1, MOCK_CUDA_GPU=gpu)
            self.assertIn("gpu_test", self.calls("cmake")[-1])
            self.assertEqual(self.option("CMAKE_CUDA_ARCHITECTURES", "build-gpu"), architectures)

    def test_published_weights_on_a_cpu_need_no_cuda(self) -> None:
        self.script("gpu_check --published", 1, DEVICE="cpu")
        self.assertEqual(self.option("OASIS_WITH_CUDA"), "OFF")
        self.assertNotIn("nvidia-cuda-nvcc", self.calls("download"))

    def test_a_pack_runs_without_a_build_and_writes_the_released_fields(self) -> None:
        del self.environment["MOCK_CUDA_GPU"]
        for tool in ("tar", "gzip"):
            (self.root / "bin" / tool).symlink_to(str(shutil.which(tool)))
        self.write("gpu-pack/commit", "abc")
        subprocess.run(["tar", "--remove-files", "-czf", "gpu-pack.tar.gz", "gpu-pack"], cwd=self.checkout, check=True)
        self.script("gpu_check", OASIS_LIBTORCH_DIR="torch")
        self.assertEqual(self.calls("cmake"), [])
        self.assertRegex(self.result("report.txt"), "(?s)racecheck\nfailed: nothing\n.*skipped: values.*1.3B model, decode: 2 s")
        results = json.loads(self.result("results.json"))
        self.assertIn("commit abc", results["machine"])
        self.assertEqual(results["routed"]["stages"][0]["median_seconds"], 2)
        self.assertIn("| routed | decode | 2 |", self.result("results.md"))
        self.assertIn("GB of disk\n\n| work | size | OASIS | eager peer |", self.result("report.txt"))
        self.assertIn("took 0.7 s, and kept the GPU busy for 0.4 s\n  0.1 s in 30 calls of gelu<float>(int)\n", self.result("report.txt"))

    def test_steps_json_keeps_its_released_steps_and_fields(self) -> None:
        released = json.loads((REPOSITORY / "tests/compat/b5350ce6/steps.json").read_text())
        self.script("gpu_check", 1, DEVICE="cpu", OASIS_BIN_DIR="missing")
        steps = {step["name"]: step for step in json.loads(self.result("steps.json"))}
        self.assertEqual(len(released), 7)
        for then in released:
            now = steps[then["name"]]
            self.assertEqual(now["status"], then["status"])
            self.assertEqual({key: type(now[key]) for key in then}, {key: type(value) for key, value in then.items()})

    def test_a_mocked_report_says_so_also_in_its_table(self) -> None:
        report = self.check(0, OASIS_CUSTOM_KERNELS="off", BEFORE='[ -z "$OASIS_CUSTOM_KERNELS" ] || exit 1')
        self.assertRegex(report, r"(?s)\nMOCKED: .*\n\| MOCKED work \|")
        self.assertNotIn("1.3B model", report)

    def test_no_step_passes_on_the_cpu_or_with_all_tests_skipped(self) -> None:
        self.write("tests/mock_cuda/values/compare.py", "print('warning: The CPU is used until then.')")
        self.assertIn("\npassed: random-weights\n", self.check(1, RESULT="SKIPPED", RAN_ON="cpu"))

    def test_a_kernel_that_falls_back_fails_the_check_but_no_step_that_only_uses_it(self) -> None:
        report = self.check(1, "golden-fp32 train-step",
                            BEFORE='echo "warning: CUDA kernel gelu failed its self-check in ${0##*/}"; echo warning: it is slow')
        self.assertIn("replaced gelu after a failed self-check, in these steps: golden-fp32 random-weights train-step\n", report)
        self.assertIn("\nfailed: nothing\n", report)
        self.assertIn("640x320 | 5 |", report)
        self.assertEqual([report.count(text) for text in ("warning: CUDA kernel gelu", "warning: it is slow")], [1, 1])

    def test_a_warning_does_not_hide_the_last_words_of_a_failed_command(self) -> None:
        self.assertIn("\n  invalid pointer\n", self.check(1, "kernels", BEFORE="echo warning: slow; echo invalid pointer; exit 134"))

    def test_an_exclusive_gpu_gets_one_process_at_a_time(self) -> None:
        self.write("tests/mock_cuda/values/compare.py", "import sys; print(*sys.argv)")
        with (self.checkout / "scripts/checks/machine.py").open("a") as module:
            module.write("available_cores = lambda: 16\n")
        result = self.script("gpu_check self-check programs kernels upscale-8gb", 1, OASIS_BIN_DIR="gpu-pack/bin",
                             MOCK_COMPUTE_MODE="Exclusive_Process")
        self.assertNotRegex(result.stdout, "started\n.*started")
        self.assertIn("upscale-8gb (needs a GPU whose compute mode is not EXCLUSIVE_PROCESS)", result.stdout)
        self.assertIn("--jobs 1 ", self.result("log.txt"))

    def test_the_peers_run_in_the_python_of_a_conda_environment(self) -> None:
        self.write("../conda/conda-meta/history", "")
        self.write("../conda/bin/python3", '#!/bin/bash\nPYTHONPATH=$PYTHONPATH:$HOME/conda exec "$FAKE_PYTHON" "$@"')
        self.write("../conda/torch.py", "")
        self.write("../own/diffusers.py", "")
        self.write("build/conda-prefix", str(self.root / "dependencies"))
        self.write("scripts/compare", "import sys; open(sys.argv[-1], 'w').write('{\"settings\": \"\"}')")
        report = self.check(0, "--peers diffusers-eager", PATH=f"{self.root}/conda/bin:{self.root}/bin", PYTHONPATH=str(self.root / "own"))
        self.assertIn("\npassed: diffusers-eager\n", report)

    def test_a_wrong_value_is_in_the_short_report(self) -> None:
        self.write("tests/mock_cuda/values/compare.py", "print('FAIL wan rms=9\\n' + 'noise\\n' * 100); exit(1)")
        report = self.check(1)
        self.assertIn("FAIL wan rms=9", report)
        self.assertNotIn("noise", report)

    def sanitizer_says(self, *lines: str) -> None:
        text = "".join(f"========= {line}\n" for line in ("COMPUTE-SANITIZER", *lines, "ERROR SUMMARY: 2 errors"))
        self.write("../bin/compute-sanitizer", f"#!/bin/bash\nprintf '{text}'\nexit 9")

    def test_a_sanitizer_that_cannot_run_skips_its_steps(self) -> None:
        for message in ("Unable to find injection library libsanitizer-collection.so",
                        "Error: Failed to initialize WDDM debugger interface. Please run EnableDebuggerInterface.bat as an administrator"):
            self.sanitizer_says(message)
            self.assertEqual(self.check(0).count(f"(compute-sanitizer cannot run here: {message})"), 4)

    def test_a_sanitizers_finding_fails_and_names_its_kernel(self) -> None:
        self.sanitizer_says("Invalid __global__ read of size 4 bytes", "    at oasis::kernels::gelu+0x70", *["    Host Frame: main"] * 99,
                            "Invalid __global__ write of size 2 bytes")
        report = self.check(1)
        self.assertIn("failed: memcheck-self-check racecheck-self-check memcheck racecheck\n", report)
        self.assertIn("\n  Invalid __global__ read of size 4 bytes\n  at oasis::kernels::gelu+0x70\n", report)
        self.assertIn("ERROR SUMMARY: 2 errors", report)
        self.assertNotIn("write of size", report)

    def test_only_memcheck_runs_without_the_caching_allocator(self) -> None:
        report = self.check(1, BEFORE='[ "$PYTORCH_NO_CUDA_MEMORY_CACHING" != 1 ] || exit 1')
        self.assertIn("\nfailed: memcheck-self-check memcheck\n", report)

    def test_the_plan_of_published_weights_measures_the_hugging_face_cache(self) -> None:
        with (self.checkout / "scripts/checks/machine.py").open("a") as module:
            module.write("free_disk = lambda folder: 200 if 'volume' in folder.parts else 19.5\n")
        self.assertRegex(self.script("gpu_check --published --plan").stdout, "wan-convert +skipped")
        self.assertRegex(self.script("gpu_check --published --plan", HF_HOME="/volume").stdout,
                         "(?s)200 GB in /volume/hub.*wan-convert +runs")

    def test_the_finished_steps_survive_a_kill(self) -> None:
        for name, status in [("KILL", -9), ("TERM", 143)]:
            interrupt = f"kill -{name} $PPID; while kill -0 $PPID; do sleep 0.01; done"  # The step outlasts the check.
            report = self.check(status, BEFORE=f"[[ $0 != *golden* ]] || {{ {interrupt}; }}")
            self.assertIn("passed: self-check programs\nfailed: nothing\nunfinished: golden-fp32 ", report)

    def test_a_second_call_runs_only_the_unfinished_steps_unless_a_program_has_changed(self) -> None:
        def run_again() -> list[str]:
            self.assertIn("\npassed: self-check random-weights routed\n", self.check(0, steps, BEFORE='echo "ran ${0##*/}" >> "$FAKE_LOG"'))
            self.assertFalse((self.checkout / "gpu-results/gpu_check.work").exists())
            return self.calls("ran")

        steps, interrupt = "self-check routed", "[[ $0 != *bench ]] || { kill $PPID; sleep 1000; }"
        self.check(143, steps, BEFORE=interrupt)
        self.assertTrue((self.checkout / "gpu-results/gpu_check.work/random-weights/routed").exists())
        self.assertEqual(run_again(), ["oasis-bench"])
        self.assertIn("===== self-check", self.result("log.txt"))
        self.check(143, steps, BEFORE=interrupt)
        os.utime(self.checkout / "gpu-pack/bin/gpu_test", (0, 0))
        self.assertEqual(run_again(), ["gpu_test", "oasis-convert", "oasis-convert", "oasis-bench"])

    def test_other_steps_do_not_replace_an_unfinished_check(self) -> None:
        report = self.check(1, "self-check --minutes 0.005", BEFORE="sleep 1000")
        self.assertEqual(self.check(1, "attention"), report)
        self.assertEqual(self.check(0, "attention", OUT=""), report)
        self.assertIn("\npassed: attention\n", self.result("selected/report.txt"))

    def test_the_time_limit_stops_a_running_step_and_reports(self) -> None:
        self.assertIn("\nunfinished: self-check attention\n", self.check(1, "self-check --minutes 0.005 attention", BEFORE="sleep 1000"))

    def test_a_wrong_step_or_time_limit_is_refused(self) -> None:
        for words, status, message in [("ruted", 2, "no step ruted; with these options, the steps are self-check "), ("flex", 2, "no step flex"),
                                       ("--minutes 0", 2, "invalid minutes"), ("--minutes", 1, "needs a number"),
                                       ("--build routed", 1, "omit routed")]:
            self.assertIn(message, self.script(f"gpu_check {words}", status).stderr)
            self.assertEqual(self.calls("cmake"), [])
