"""Exports a PyTorch image classifier for Tabswarm, with what ONNX forgets about its training.

    from tabswarm_export import export
    export(model, x, "model.onnx")

Needs PyTorch 2.4 or newer, and its exporter: pip install onnxscript
"""

from __future__ import annotations

import copy
import json
import os
import tempfile
from typing import Any, Callable
from unittest.mock import patch

import numpy as np
import onnx
import torch
import torch.nn.functional as F
from torch import Tensor, nn

PREFIX = "model."
BUCKETS = 16


def export(model: nn.Module, x: Tensor, path: str | os.PathLike[str], output: int | str | None = None) -> None:
    """Writes the model as it would train now: modules in eval() and tensors without requires_grad stay frozen.

    x is a batch of images, of which only the shape is used. If the model has several heads, output is the index or key of the one to train.
    """
    with torch.random.fork_rng(devices=[]), torch.enable_grad():
        model = copy.deepcopy(model).cpu().float()
        batch = 2 * _noise(16 if x[0].numel() <= 3 * 64 * 64 else 4, *x.shape[1:])
        state = {name: tensor for name, tensor in model.state_dict(keep_vars=True).items() if not name.endswith("num_batches_tracked")}
        if not any(tensor.requires_grad for tensor in state.values()):
            raise ValueError("model: no parameter has requires_grad")
        notes = [] if model.training else ["The model was exported in eval(), so it trains without dropout, and with frozen BatchNorm."]
        for module in model.modules():
            if isinstance(module, nn.modules.batchnorm._BatchNorm) and module.momentum is None:
                module.momentum = 0.1
                notes += ["BatchNorm with momentum=None gets the momentum 0.1."] if module.track_running_stats else []
        net = _Logits(model, _output_of(model, batch) if output is None else output)
        # Of the names of a tied tensor, the first one counts.
        first = {id(tensor): name for name, tensor in reversed(state.items())}
        names = {name: first[id(tensor)] for name, tensor in state.items()}
        tensors = {name: state[name] for name in names.values()}
        means = [getattr(module, "running_mean", None) for module in model.modules() if not module.training]
        record = {
            "version": 1,
            "tensors": list(tensors),
            "trained": [name for name, tensor in tensors.items() if tensor.requires_grad],
            "aliases": [[alias, name] for alias, name in names.items() if alias != name],
            "frozenStatistics": [first[id(mean)] for mean in means if id(mean) in first],
            "notes": sorted(set(notes)),
            "witness": _witness(net, batch),
        }
        file = _graph(net, batch[:3], names, tensors)
    onnx.helper.set_model_props(file, {"tabswarm": json.dumps(record, allow_nan=False, separators=(",", ":"))})
    onnx.save(file, os.fspath(path))


class _Logits(nn.Module):
    def __init__(self, model: nn.Module, output: int | str | None) -> None:
        super().__init__()
        self.model, self.output = model, output

    def forward(self, images: Tensor) -> Any:
        return self.model(images) if self.output is None else self.model(images)[self.output]


def _output_of(model: nn.Module, batch: Tensor) -> int | str | None:
    """The logits have that name, or depend on every parameter on which any output does."""
    model = copy.deepcopy(model).requires_grad_()
    result = model(batch)
    if isinstance(result, Tensor):
        return None
    if isinstance(result, dict) and "logits" in result:
        return "logits"
    used: dict[int | str, set[int]] = {}
    for key, value in result.items() if isinstance(result, dict) else enumerate(result):
        if isinstance(value, Tensor) and value.requires_grad:
            gradients = torch.autograd.grad(value.sum(), list(model.parameters()), retain_graph=True, allow_unused=True)
            used[key] = {i for i, gradient in enumerate(gradients) if gradient is not None}
    for key, own in used.items():
        if all(own >= other for other in used.values()):
            return key
    raise ValueError(f"output: the model has several heads; allowed: the one to train, of {list(used)}")


def _graph(net: nn.Module, batch: Tensor, names: dict[str, str], tensors: dict[str, Tensor]) -> onnx.ModelProto:
    """An unoptimized graph with the whole state_dict, and without the paths and source lines that exporters add."""
    options: dict[str, Any] = dict(dynamo=True, optimize=False, opset_version=20)
    if torch.__version__ < "2.9":
        options = dict(training=torch.onnx.TrainingMode.PRESERVE, do_constant_folding=False, opset_version=17)
    with tempfile.TemporaryDirectory() as folder, patch.object(F, "dropout2d", _dropout2d):
        torch.onnx.export(copy.deepcopy(net), (batch,), f"{folder}/model.onnx", verbose=False, **options)
        file = onnx.load(f"{folder}/model.onnx")
    graph, renamed = file.graph, {PREFIX + alias: name for alias, name in names.items()}
    for node in graph.node:
        node.input[:] = [renamed.get(name, name) for name in node.input]
    constants = [tensor for tensor in graph.initializer if tensor.name not in renamed]
    del graph.initializer[:], graph.value_info[:]
    graph.initializer.extend(constants + [onnx.numpy_helper.from_array(t.detach().numpy(), name) for name, t in tensors.items()])
    for part in [graph, *graph.node, *graph.initializer, *graph.input, *graph.output]:
        part.ClearField("metadata_props")
        part.ClearField("doc_string")
    return file


def _dropout2d(input: Tensor, p: float = 0.5, training: bool = True, inplace: bool = False) -> Tensor:
    """The legacy exporter has no operator for it."""
    return input * ((torch.rand_like(input[:, :, :1, :1]) < 1 - p).float() / (1 - p)) if training and p > 0 else input


def _noise(*shape: int) -> Tensor:
    """Values from -1 to 1, by MurmurHash3's finalizer. The lab draws the same."""
    bits: Any = np.arange(1, torch.Size(shape).numel() + 1, dtype=np.uint32)
    bits = (bits ^ (bits >> 16)) * np.uint32(0x85EBCA6B)
    bits = (bits ^ (bits >> 13)) * np.uint32(0xC2B2AE35)
    return torch.from_numpy((bits >> 16) / 32768 - 1).float().reshape(shape)


def _without_dropout(net: nn.Module, batch: Tensor) -> nn.Module:
    """A copy in which exactly the modules that draw random numbers are in eval()."""
    net, probe, states = copy.deepcopy(net), copy.deepcopy(net), list[Tensor]()

    def watch(twin: nn.Module) -> Callable[..., None]:
        def after(*_: object) -> None:
            twin.training &= torch.equal(states[-1], torch.get_rng_state())
            torch.set_rng_state(states.pop())

        return after

    for module, twin in zip(probe.modules(), net.modules()):
        module.register_forward_pre_hook(lambda *_: states.append(torch.get_rng_state()))
        module.register_forward_hook(watch(twin))
    probe(batch)
    return net


def _results(net: nn.Module, batch: Tensor) -> dict[str, Tensor]:
    net = copy.deepcopy(net).to(batch.dtype)
    before = torch.get_rng_state()
    y = net(batch)
    if not torch.equal(before, torch.get_rng_state()):
        raise ValueError("model: it draws random numbers even in eval(); pass training=self.training to F.dropout")
    last = y.grad_fn
    while last.name().startswith(("View", "Squeeze", "Reshape")):
        last = last.next_functions[0][0]
    y = y.reshape(len(batch), -1)
    if y.shape[1] == 1:
        y = F.pad(y.logit() if last.name().startswith("Sigmoid") else y, (1, 0))
    elif last.name().startswith("Softmax"):
        y = y.log()
    loss = F.cross_entropy(y, torch.arange(len(y)) % y.shape[1])
    torch.autograd.backward(loss)
    results = {"logits": y - y[:, :1], "loss": loss}
    for name, tensor in net.named_parameters():
        if tensor.requires_grad:
            gradient = torch.zeros(1) if tensor.grad is None else tensor.grad.double().flatten()
            signed = torch.where(_noise(len(gradient)) < 0, -gradient, gradient)
            results[name] = F.pad(signed, (0, -len(signed) % BUCKETS)).view(-1, BUCKETS).sum(0)
    return {name: value.detach().double().flatten() for name, value in results.items()}


def _witness(net: nn.Module, batch: Tensor) -> dict[str, Any]:
    """Logits, loss and a count sketch of each gradient in float64, with the largest distance of float32 from each."""
    net = _without_dropout(net, batch)
    net.zero_grad()
    for tensor in net.parameters():
        # A head of zeros would hide all gradients before it.
        if tensor.requires_grad and not tensor.any():
            tensor.data = _noise(*tensor.shape) / 8
    # Whether rounding tips the input of a ReLU over zero is luck. Changing the last bits of the batch shows what that can do.
    rough = [_results(net, batch + nudge * 2**-17 * batch.flip(0)) for nudge in (0, 1, -1)]
    found = {
        name: {"values": [float(f"{v:.7g}") for v in exact.tolist()], "rounding": max(float((one[name] - exact).norm()) for one in rough)}
        for name, exact in _results(net, batch.double()).items()
    }
    ends = {name: found.pop(name) for name in ("logits", "loss")}
    gradients = [[name[len(PREFIX) :], one] for name, one in found.items()]
    return {"torch": torch.__version__.split("+")[0], "examples": len(batch), **ends, "gradients": gradients}
