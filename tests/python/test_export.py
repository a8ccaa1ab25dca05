"""oasis-convert export and import, and what ov.diffusers reads of an export. with_diffusers.py runs diffusers."""

import shutil
import sys
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
import torch
from torch.testing import assert_close

import oasis_vsr as ov
from support import ROOT, read_safetensors, run, shell

TINY = ROOT / "models/oasis-tiny"


def test_the_export_holds_the_rest_of_the_network() -> None:
    run("oasis-convert", "export", "--model", TINY, "--out", "export")
    network, parts = ov.load(TINY), ov.diffusers.Parts("export")
    lq = 2 * torch.rand(1, 3, 5, 16, 16) - 1
    latent = network.project(lq)
    assert_close([parts.project(lq), parts.decode(latent, lq)], [latent, network.decode(latent, lq)])
    expected = {
        "encoder_hidden_states": torch.zeros(1, 8, 8),
        "timestep": torch.tensor([799.0]),
        "sigma": torch.tensor([0.799]),
    }
    assert_close(read_safetensors(Path("export/oasis/conditioning.safetensors")), expected)
    assert_close([parts.prompt, parts.timestep, torch.tensor([parts.sigma])], list(expected.values()))

    layers = torch.ops.oasis.head_patterns("export", 3, 4)
    assert layers[0] == ["global", "intra", "window:3x5x5", "window:3x5x5"]
    with pytest.raises(ValueError, match=r"^path\b"):
        torch.ops.oasis.head_patterns("export", 3, 12)
    with pytest.raises(ValueError, match=r"^path\b"):
        ov.diffusers.Parts(TINY)


def wan_of_diffusers(version: str, monkeypatch: pytest.MonkeyPatch) -> Mock:
    """Stands in for a transformer with the layers and heads of TINY."""
    monkeypatch.setitem(sys.modules, "diffusers", SimpleNamespace(__version__=version))
    return Mock(blocks=[Mock() for _ in range(3)], config=Mock(num_attention_heads=4))


@pytest.mark.parametrize("version", ["0.33.1", "0.34.0.dev0"])
def test_an_old_diffusers_is_told_the_minimum_version(version: str, monkeypatch: pytest.MonkeyPatch) -> None:
    transformer = wan_of_diffusers(version, monkeypatch)
    with pytest.raises(ImportError, match=rf"diffusers 0\.35 or newer, but found {version}"):
        ov.diffusers.apply_head_map(transformer, TINY)
    transformer.blocks[0].attn1.set_processor.assert_not_called()


@pytest.mark.parametrize("version", ["0.35.0", "0.100.0.dev0", "1.0.0"])
def test_a_newer_diffusers_gets_the_head_map(version: str, monkeypatch: pytest.MonkeyPatch) -> None:
    transformer = wan_of_diffusers(version, monkeypatch)
    ov.diffusers.apply_head_map(transformer, TINY)
    transformer.blocks[0].attn1.set_processor.assert_called_once()


def test_import_takes_the_new_dit_and_keeps_the_rest() -> None:
    network = ov.load(TINY)
    with torch.no_grad():
        for weight in network.dit.parameters():
            weight.mul_(1.001)
    network.save("tuned")
    run("oasis-convert", "export", "--model", "tuned", "--out", "export")
    # A training run has EMA weights. The import must drop the old DiT's EMA, and must take the projector's EMA rather
    # than its raw weights.
    shutil.copytree(TINY, "run")
    shutil.copy(TINY / "dit.safetensors", "run/dit_ema.safetensors")
    shutil.copy(TINY / "projector.safetensors", "run/projector_ema.safetensors")
    torch.nn.init.zeros_(network.get_parameter("projector.proj.weight"))
    network.save("other")
    shutil.copy("other/projector.safetensors", "run")
    run("oasis-convert", "verify", "--update", "run")

    for model, out in ("run", "from_run"), ("export/oasis", "from_export"):
        run("oasis-convert", "import", "--model", model, "--dit", "export", out)
        assert_close(ov.load(out).state_dict(), ov.load("tuned").state_dict(), rtol=0, atol=0)
        assert Path(out, "head_map.yaml").read_text() == (TINY / "head_map.yaml").read_text()
        assert "trained: true" in Path(out, "model.yaml").read_text()


def test_import_refuses_another_architecture() -> None:
    run("oasis-convert", "export", "--model", TINY, "--out", "export")
    run("oasis-convert", "init", "nano")
    config = Path("export/config.json")
    config.write_text(config.read_text().replace('"num_attention_heads": 4', '"num_attention_heads": 2'))
    for model, reason in ("nano", "blocks."), ("oasis-tiny", "2 attention heads"):
        assert reason in shell(f"oasis-convert import --model {model} --dit export out", status=3)
        assert not Path("out").exists()
