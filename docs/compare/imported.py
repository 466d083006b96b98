"""PyTorch's side of scripts/bench/imported.mts. Needs torch, torchvision, onnx and onnxscript.

Each line of input is a JSON list, and gets one line of output: ["export", MODEL, FILE], or ["train", MODEL, LAYOUT, BATCH, SECONDS] for images a second.
"""
import functools
import json
import sys
import time

import torch
from torch import nn
from torchvision.models import mobilenet_v2, resnet18, vgg11_bn
from torchvision.models.resnet import BasicBlock, conv1x1, conv3x3


def with_parts(model, **parts):
    for name, part in parts.items():
        setattr(model, name, part)
    return model


def stage(inputs, outputs):
    shortcut = nn.Sequential(conv1x1(inputs, outputs, 2), nn.BatchNorm2d(outputs)) if inputs != outputs else None
    return nn.Sequential(BasicBlock(inputs, outputs, outputs // inputs, shortcut), BasicBlock(outputs, outputs), BasicBlock(outputs, outputs))


def build(name):
    if name == "resnet18-gn":
        return with_parts(resnet18(num_classes=10, norm_layer=functools.partial(nn.GroupNorm, 2)), conv1=conv3x3(3, 64), maxpool=nn.Identity())
    if name == "vgg11-bn":
        return with_parts(vgg11_bn(init_weights=False), avgpool=nn.Identity(), classifier=nn.Linear(512, 10))
    if name == "resnet20-bn":
        body = [conv3x3(3, 16), nn.BatchNorm2d(16), nn.ReLU(), stage(16, 16), stage(16, 32), stage(32, 64)]
        return nn.Sequential(*body, nn.AdaptiveAvgPool2d(1), nn.Flatten(), nn.Linear(64, 10))
    return {"resnet18": resnet18, "mobilenet-v2": mobilenet_v2}[name](num_classes=10)


def export(name, file):
    torch.onnx.export(build(name).train(), (torch.randn(4, 3, 32, 32),), file, optimize=False, external_data=False, verbose=False)
    return torch.__version__


def train(name, layout, batch, seconds):
    layout = getattr(torch, layout)
    model = build(name).to(memory_format=layout)
    images, labels = torch.randn(batch, 3, 32, 32).to(memory_format=layout), torch.arange(batch) % 10
    optimizer = torch.optim.SGD(model.parameters(), lr=0.001, momentum=0.9)
    ends = []  # The first step only warms up.
    while len(ends) < 2 or ends[-1] - ends[0] < seconds:
        optimizer.zero_grad()
        nn.functional.cross_entropy(model(images), labels).backward()
        optimizer.step()
        ends.append(time.perf_counter())
    return batch * (len(ends) - 1) / (ends[-1] - ends[0])


torch.set_num_threads(1)
for line in sys.stdin:
    task, *arguments = json.loads(line)
    print({"export": export, "train": train}[task](*arguments), flush=True)
