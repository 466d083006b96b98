"""Writes kinds/: tiny models of the kinds that people have, each with PyTorch's witness.

    python src/extras/models/import/kinds.fixture.py

Run it with the newest PyTorch and transformers, and with PyTorch 2.4, whose files end in .legacy.onnx. With a folder as its argument, it instead loads
each NAME.safetensors there into its model, strictly.
"""

import sys
from pathlib import Path
from unittest.mock import patch

import onnx
import torch
import torch.nn.functional as F
from torch import nn

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).parents[1]))
from tabswarm_export import export  # noqa: E402

KINDS = Path(__file__).with_name("kinds")
IS_LEGACY = torch.__version__ < "2.9"


class Net(nn.Module):
    def __init__(self, body, **parts):
        super().__init__()
        self.body = body
        for name, part in parts.items():
            (self.register_buffer if type(part) is torch.Tensor else self.__setattr__)(name, part)

    def forward(self, x):
        return self.body(self, x)


def conv(inputs=4):
    return nn.Conv2d(inputs, 4, 3, padding=1)


def pooled(x):
    return F.avg_pool2d(x, 4).flatten(1)


def fine_tuned():
    def body(m, x):
        features = pooled(m.norm2(m.conv2(m.norm1(m.conv1((x - m.mean) / m.std)).relu())))
        return features, m.gain * F.linear(F.dropout(features, 0.5, m.training), m.prototypes)

    layers = dict(conv1=conv(3).requires_grad_(False), norm1=nn.BatchNorm2d(4).eval(), conv2=conv(), norm2=nn.BatchNorm2d(4), unused=nn.Linear(2, 2))
    model = Net(body, **layers, mean=torch.rand(3, 1, 1), prototypes=torch.randn(10, 16), gain=nn.Parameter(torch.tensor(0.5)))
    model.register_buffer("std", torch.rand(1, 3, 1, 1) + 0.5, persistent=False)
    model.norm1.running_mean.fill_(0.25)
    return model


def tied():
    def body(m, x):
        return m.fc(pooled(m.twin(m.norm(m.shared(m.norm(m.shared(m.drop(m.first(x)))).relu())))))

    model = Net(body, first=conv(3), drop=nn.Dropout2d(0.25), shared=conv(), twin=conv(), norm=nn.GroupNorm(2, 4), fc=nn.Linear(16, 10))
    model.twin.weight, model.head = model.shared.weight, model.fc
    return model


def norms():
    def body(m, x):
        x = m.layers(x)
        # As torchvision's FrozenBatchNorm2d, and ConvNeXt's LayerNorm over channels
        x = x * (m.weight * (m.variance + 1e-5).rsqrt()).reshape(1, -1, 1, 1)
        x = x - x.mean(1, keepdim=True)
        x = x / torch.sqrt(x.pow(2).mean(1, keepdim=True) + 1e-2)
        return m.fc(F.normalize(F.layer_norm(pooled(x), (16,)).relu(), dim=1))

    plain = [nn.BatchNorm2d(4, momentum=None, track_running_stats=False), nn.BatchNorm2d(4, affine=False), nn.InstanceNorm2d(4), nn.GroupNorm(2, 4, affine=False)]
    layers = nn.Sequential(nn.Conv2d(3, 4, 2, padding="same"), *[layer for norm in plain for layer in (norm, nn.Tanh())])
    return Net(body, layers=layers, weight=torch.rand(4) + 1, variance=torch.rand(4) + 1, fc=nn.Linear(16, 10))


def detached():
    model = Net(lambda m, x: m.fc(pooled(m.conv2(y := m.conv1(x)) + y.detach())), conv1=conv(3), conv2=conv(), fc=nn.Linear(16, 10))
    nn.init.zeros_(model.fc.weight)
    return model


def standardized():
    """Weight standardization in the ways in which it is commonly written."""

    def by_moments(w):
        variance, mean = torch.var_mean(w, dim=[1, 2, 3], keepdim=True, unbiased=False)
        return (w - mean) / torch.sqrt(variance + 1e-3)

    def axis_by_axis(w):
        w = w - w.mean(1, keepdim=True).mean(2, keepdim=True).mean(3, keepdim=True)
        return w / (w.view(4, -1).std(dim=1).view(-1, 1, 1, 1) + 1e-5).expand_as(w)

    def by_batch_norm(w, gain=None):
        return F.batch_norm(w.reshape(1, 4, -1), None, None, gain, training=True, momentum=0.0, eps=1e-4).reshape_as(w)

    def body(m, x):
        centered = lambda w: w - w.mean((1, 2, 3), keepdim=True)
        ways = [
            by_moments,
            axis_by_axis,
            by_batch_norm,
            lambda w: by_batch_norm(w, (m.gain * 0.2).view(-1)),
            lambda w: m.gain * centered(w) * (w.var((1, 2, 3), keepdim=True) * 36 + 1e-4).rsqrt(),
            centered,
        ]
        for layer, standardize in zip(m.convs, ways):
            x = m.norm(F.conv2d(x, standardize(layer.weight), layer.bias, padding=1)).tanh()
        return m.fc(pooled(x))

    convs = nn.ModuleList([conv(3).requires_grad_(False)] + [conv() for _ in range(5)])
    return Net(body, convs=convs, gain=nn.Parameter(torch.rand(4, 1, 1, 1) + 0.5), norm=nn.GroupNorm(2, 4), fc=nn.Linear(16, 10))


def newer():
    def body(m, x):
        tokens = m.rms(F.silu(m.norm(m.conv(x))).flatten(2).transpose(1, 2)).unflatten(2, (2, 2)).transpose(1, 2)
        return m.fc(F.scaled_dot_product_attention(tokens, tokens, tokens).transpose(1, 2).flatten(2)[:, 0])

    return Net(body, conv=conv(3), norm=nn.GroupNorm(2, 4), rms=nn.RMSNorm(4, 1e-5), fc=nn.Linear(4, 10))


torch.manual_seed(1)
color = torch.zeros(1, 3, 8, 8)
last = Net(lambda m, x: m.fc(F.adaptive_max_pool2d(m.conv(x.permute(0, 3, 1, 2)), 1).flatten(1)).softmax(1), conv=conv(3), fc=nn.Linear(4, 10))
kinds = {
    "fine-tuned": (fine_tuned(), color),
    "tied": (tied(), color),
    "norms": (norms(), color),
    "flat": (nn.Sequential(nn.Linear(48, 4), nn.ReLU(), nn.Linear(4, 10)).half(), torch.zeros(1, 48)),
    "channels-last": (last, color.permute(0, 2, 3, 1)),
    "gray-binary": (Net(lambda m, x: m.fc(pooled(m.conv(x).relu())).sigmoid().squeeze(1), conv=conv(1), fc=nn.Linear(16, 1)), color[:, :1]),
    "detached": (detached(), color),
}
if not IS_LEGACY:
    from transformers import ViTConfig, ViTForImageClassification

    sizes = ViTConfig(image_size=8, patch_size=4, hidden_size=8, num_hidden_layers=1, num_attention_heads=2, intermediate_size=8, num_labels=10)
    divided = Net(lambda m, x: m.fc(F.avg_pool2d(x, 4, divisor_override=3).flatten(1)), fc=nn.Linear(12, 10))
    kinds |= {"transformers": (ViTForImageClassification(sizes), color), "divided": (divided, color), "opset-23": (newer(), color)}
    kinds["standardized"] = (standardized(), color)

if len(sys.argv) > 1:
    from safetensors.torch import load_file

    for file in sorted(Path(sys.argv[1]).glob("*.safetensors")):
        print(file.name, kinds[file.name.split(".")[0]][0].load_state_dict(load_file(file)))
    sys.exit()

plain_call = torch.onnx.export
for name, (model, x) in kinds.items():
    opset = dict(opset_version=23) if name == "opset-23" else {}
    with patch.object(torch.onnx, "export", lambda *given, **options: plain_call(*given, **options | opset)):
        export(model, x, KINDS / f"{name}{'.legacy' * IS_LEGACY}.onnx")

for name in [] if IS_LEGACY else ["fine-tuned", "flat"]:
    model, x = kinds[name]
    file = plain_call(model, (torch.cat([x, x]).to(next(model.parameters()).dtype),), optimize=False, verbose=False).model_proto
    # Nodes carry paths and source lines.
    del file.graph.value_info[:]
    for node in file.graph.node:
        del node.metadata_props[:]
    onnx.save(file, KINDS / f"{name}.plain.onnx")
