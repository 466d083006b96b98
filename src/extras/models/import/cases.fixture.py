"""Writes the files in cases/: two tiny networks as PyTorch's exporters write them, and what PyTorch computes with them in float64.

    python src/extras/models/import/cases.fixture.py

Needs torch, torchvision, onnx, onnxscript and safetensors. The tests only read its files.
"""

import copy
import tempfile
from pathlib import Path

import onnx
import torch
import torch.nn.functional as F
from safetensors.torch import save_file
from torch import nn
from torchvision.models import VisionTransformer
from torchvision.ops import SqueezeExcitation, StochasticDepth

CASES = Path(__file__).with_name("cases")


class Mixed(nn.Module):
    """A little of MobileNet, DenseNet, ShuffleNet, ConvNeXt and LeNet."""

    def __init__(self):
        super().__init__()
        self.stem = nn.Sequential(nn.Conv2d(3, 8, (3, 5), (1, 1), (1, 2), bias=False), nn.BatchNorm2d(8, 1e-3, 0.05), nn.Hardswish())
        self.inverted = nn.Sequential(
            nn.Conv2d(8, 8, 3, 1, 1, groups=8), nn.GroupNorm(2, 8), nn.ReLU6(), SqueezeExcitation(8, 3, nn.SiLU), StochasticDepth(0.25, "row")
        )
        self.grouped = nn.Conv2d(8, 6, 2, 2, groups=2)
        self.before = nn.BatchNorm2d(14)
        self.norm, self.linear = nn.LayerNorm(14), nn.Linear(14, 14)
        self.scale = nn.Parameter(torch.rand(14, 1, 1))
        self.drop = nn.Dropout2d(0.2)
        self.head = nn.Sequential(nn.Flatten(), nn.Linear(56, 6), nn.BatchNorm1d(6), nn.LeakyReLU(0.1), nn.Dropout(0.1), nn.Linear(6, 10))

    def forward(self, x):
        x = self.stem(x)
        x = x + self.inverted(x)
        y = self.before(torch.cat([F.max_pool2d(x, 3, 2, ceil_mode=True), self.grouped(x).tanh()], 1))
        y = y.view(y.size(0), 2, 7, 4, 4).transpose(1, 2).reshape(y.size(0), 14, 4, 4)
        y = y + F.pad(x[:, :, ::2, ::2], (0, 0, 0, 0, 3, 3))
        y = y + self.scale * F.gelu(self.linear(self.norm(y.permute(0, 2, 3, 1)))).permute(0, 3, 1, 2)
        return self.head(F.avg_pool2d(self.drop(y), 3, 2, 1))


def export(model, x, name, **options):
    with tempfile.TemporaryDirectory() as folder:
        torch.onnx.export(copy.deepcopy(model), (x,), f"{folder}/m.onnx", verbose=False, **options)
        file = onnx.load(f"{folder}/m.onnx")
    # Nodes carry paths and source lines.
    del file.graph.value_info[:]
    for part in [*file.graph.node, *file.graph.initializer, *file.graph.input, *file.graph.output]:
        del part.metadata_props[:]
        part.doc_string = ""
    onnx.save(file, CASES / f"{name}.onnx")


def computed(model, x, labels):
    model, x = copy.deepcopy(model).double(), x.double()
    case = {f"state/{name}": value.clone() for name, value in model.named_buffers() if "running" in name}
    case["eval_logits"] = model.eval()(x)
    for module in model.modules():
        if isinstance(module, nn.modules.batchnorm._BatchNorm):
            module.train()
    case["logits"] = model(x)
    F.cross_entropy(case["logits"], labels).backward()
    case |= {f"grad/{name}": value.grad for name, value in model.named_parameters()}
    case |= {f"after/{name}": value for name, value in model.named_buffers() if "running" in name}
    return {name: value.detach().float().contiguous() for name, value in case.items()}


torch.manual_seed(1)
for name, model in {"mixed": Mixed(), "vit": VisionTransformer(8, 4, 1, 2, 16, 16, dropout=0.1, num_classes=10)}.items():
    for tensor in model.state_dict().values():
        if tensor.is_floating_point():
            tensor.add_(0.3 * torch.rand_like(tensor) - 0.1)
    x, labels = torch.randn(5, 3, 8, 8), torch.tensor([7, 1, 1, 0, 4])
    save_file({"inputs": x, "labels": labels} | computed(model, x, labels), CASES / f"{name}.safetensors")
    export(model.train(), x, f"{name}.good", optimize=False, external_data=False)
    if name == "mixed":
        export(model.eval(), x, "folded")
        # The legacy exporter has no Dropout2d.
        model.drop = nn.Identity()
    export(model.train(), x, f"{name}.legacy", dynamo=False, training=torch.onnx.TrainingMode.TRAINING, do_constant_folding=False)
