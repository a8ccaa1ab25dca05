"""Small random weights under the names of the published files, and a catalogue that points to them."""

import hashlib
import json
import runpy
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(1, str(ROOT / "tests/mock_cuda/values"))
import fixtures  # noqa: E402
from safetensors_io import read_tensors, write_tensors  # noqa: E402

FRAME_NETWORKS = {"2xNomosUni_span_multijpg": "span_x2", "realesr-general-x4v3": "compact_x4",
                  "realesrgan-x4plus": "esrgan_new_x4", "realesrgan-x2plus": "esrgan_new_unshuffle_x2"}
WEIGHTS = {"raft": ["raft-things.pth"], "dover": ["DOVER.pth"],
           "lpips-alex": ["LPIPS_v0.1_alex-df73285e.pth", "alexnet-owt-7be5be79.pth"],
           "lpips-vgg": ["LPIPS_v0.1_vgg-a78928a0.pth", "vgg16-397923af.safetensors"],
           "wan2.1-t2v-1.3b": ["diffusion_pytorch_model.safetensors", "Wan2.1_VAE.pth"],
           "wan2.1-umt5": ["models_t5_umt5-xxl-enc-bf16.pth"]}


def write_wan(programs: Path, folder: Path) -> None:
    (folder / "like").mkdir()
    (folder / "like/model.yaml").write_text(fixtures.WAN.replace("num_res_blocks: 1", "num_res_blocks: 2"))
    wan = folder / "wan"
    subprocess.run([programs / "oasis-convert", "init", "--quiet", "--like", folder / "like", wan], check=True)
    fixtures.enliven(wan)
    shutil.copy(wan / "dit.safetensors", folder / "diffusion_pytorch_model.safetensors")
    write_tensors(folder / "Wan2.1_VAE.pth", read_tensors(wan / "decoder.safetensors") | read_tensors(wan / "vae_encoder.safetensors"))
    shapes = {"token_embedding.weight": [4, 8], "norm.weight": [8]}
    for layer in range(24):
        shapes |= {f"blocks.{layer}.{part}.weight": [8] if "norm" in part else [8, 8]
                   for part in "attn.v attn.o norm1 norm2 ffn.gate.0 ffn.fc1 ffn.fc2".split()}
    write_tensors(folder / WEIGHTS["wan2.1-umt5"][0], fixtures.random_network(shapes, 1))


def write_stand_ins(programs: Path, folder: Path, url: str, with_dover: bool) -> str:
    """Fills `folder`, which `url` serves, and returns the catalogue. The programs recognise formats by content."""
    fixtures.make_metric_weights(ROOT, folder, "dover" if with_dover else "")
    for name, shapes in runpy.run_path(str(ROOT / "tests/mock_cuda/zero_weights"))["networks"]().items():
        if "vgg" in name:
            write_tensors(folder / f"weights/{name}.safetensors", fixtures.random_network(shapes, 1))
    for name in (name for names in WEIGHTS.values() for name in names):
        for file in folder.glob(f"weights/{Path(name).stem}.*"):
            file.rename(folder / name)
    write_wan(programs, folder)
    fixtures.make_flashvsr(ROOT, folder)
    fixtures.make_weight_files(ROOT, folder, " ".join(f"{name}.safetensors" for name in FRAME_NETWORKS.values()))

    def entry(paths: list[str], **more: object) -> dict[str, object]:
        contents = {path: (folder / path).read_bytes() if (folder / path).exists() else b"absent" for path in paths}
        files = [{"name": Path(path).name, "size": len(data), "sha256": hashlib.sha256(data).hexdigest(), "from": f"{url}/{path}"}
                 for path, data in contents.items()]
        return {"summary": "random weights", "author": "this project", "licence": "none", "files": files, **more}

    models = {name: entry([f"{file}.safetensors"], convert="realesrgan", scale=int(file[-1])) for name, file in FRAME_NETWORKS.items()}
    # FlashVSR's converter takes the version from the published hash, so this stand-in is already converted.
    models["flashvsr-plus-turbo"] = entry([f"flashvsr/{file.name}" for file in (folder / "flashvsr").iterdir()])
    return json.dumps({"models": models, "weights": {name: entry(files) for name, files in WEIGHTS.items()}})
