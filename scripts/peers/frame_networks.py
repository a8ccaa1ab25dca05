"""Per-frame networks with the same random weights, against spandrel and OpenVINO."""
import argparse
import functools
import tempfile
from collections.abc import Iterator
from pathlib import Path

import spandrel
import torch
from spandrel.architectures.Compact import Compact
from spandrel.architectures.ESRGAN import ESRGAN
from spandrel.architectures.SPAN import SPAN

from peers.timing import compare_frame, openvino_settings
from peers.tuning import torch_dtype


def weight_files(*, with_esrgan: bool) -> Iterator[tuple[str, Path]]:
    networks = {"SPAN x2, 48 channels": SPAN(num_in_ch=3, num_out_ch=3, upscale=2), "Compact x2, 64x16": Compact(upscale=2)}
    if with_esrgan:
        networks["ESRGAN x4"] = ESRGAN()
    for name, network in networks.items():
        with tempfile.TemporaryDirectory() as folder:
            file = Path(folder, "network.pth")
            torch.save({"params": network.state_dict()}, file)
            yield name, file


def compare_spandrel(options: argparse.Namespace) -> None:
    dtype = torch_dtype(options)

    def forward(file: Path, layout: torch.memory_format) -> functools.partial[object]:
        model = spandrel.ModelLoader().load_from_file(file).eval()
        model.model.to(dtype, memory_format=layout)
        return functools.partial(model, torch.rand(1, 3, options.height, options.width).to(dtype, memory_format=layout))

    layouts = {f"spandrel {spandrel.__version__}": torch.contiguous_format, "with channels_last": torch.channels_last}
    for name, file in weight_files(with_esrgan=False):
        compare_frame(options, name, file, {peer: forward(file, layout) for peer, layout in layouts.items()})


def compare_openvino(options: argparse.Namespace) -> None:
    import openvino

    core, settings = openvino.Core(), openvino_settings(options)
    frame = torch.rand(1, 3, options.height, options.width).numpy()
    for name, file in weight_files(with_esrgan=True):
        network, graph = spandrel.ModelLoader().load_from_file(file).eval().model, file.with_suffix(".onnx")
        torch.onnx.export(network, (torch.rand(1, 3, 16, 16),), graph, dynamo=False, input_names=["x"],
                          dynamic_axes={"x": {2: "height", 3: "width"}})
        model = core.read_model(graph)
        model.reshape(list(frame.shape))
        request = core.compile_model(model, "CPU", settings).create_infer_request()
        peer = "OpenVINO " + openvino.__version__.partition("-")[0]
        compare_frame(options, name, file, {peer: functools.partial(request.infer, [frame], share_outputs=True)})
