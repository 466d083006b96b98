"""Writes pytorch-reference.fixture.json: what PyTorch says the losses and gradients of both GPTs and of ResNet20 with EvoNorm are, in float64.
Weights, inputs and labels follow from a hash, so that the file need not contain them. Call it with a Python that has torch:
  python3 pytorch-reference.py
With a model, a batch size and seconds, it tells instead how many stretches of text a second PyTorch learns from on one thread:
  OPENBLAS_NUM_THREADS=1 python3 pytorch-reference.py gpt-tiny 32 5"""
import json, math, pathlib, sys, time
import numpy as np
import torch
from torch import nn
import torch.nn.functional as F

VOCABULARY, HEAD_WIDTH = 256, 32
TOKENS, LABELS = 1_000_000_000, 2_000_000_000


def hashes(first, count):
    h = np.arange(first, first + count, dtype=np.uint32)
    h ^= h >> np.uint32(16)
    h *= np.uint32(0x85EBCA6B)
    h ^= h >> np.uint32(13)
    h *= np.uint32(0xC2B2AE35)
    return h ^ (h >> np.uint32(16))


def noise(first, count):
    return hashes(first, count) / 2**31 - 1


class Block(nn.Module):
    def __init__(self, width):
        super().__init__()
        linear = lambda a, b: nn.Linear(a, b, bias=False)
        self.norm1, self.qkv, self.out = nn.LayerNorm(width), linear(width, 3 * width), linear(width, width)
        self.norm2, self.dense1, self.dense2 = nn.LayerNorm(width), linear(width, 4 * width), linear(4 * width, width)

    def forward(self, x):
        batch, tokens, width = x.shape
        heads = lambda part: part.view(batch, tokens, width // HEAD_WIDTH, HEAD_WIDTH).transpose(1, 2)
        q, k, v = (heads(part) for part in self.qkv(self.norm1(x)).split(width, -1))
        later = torch.ones(tokens, tokens, dtype=torch.bool).triu(1)
        weights = (q @ k.transpose(-1, -2) / math.sqrt(HEAD_WIDTH)).masked_fill(later, -math.inf).softmax(-1)
        x = x + self.out((weights @ v).transpose(1, 2).reshape(batch, tokens, width))
        return x + self.dense2(F.gelu(self.dense1(self.norm2(x))))


class Gpt(nn.Module):
    def __init__(self, context, width, blocks):
        super().__init__()
        self.token, self.position = nn.Embedding(VOCABULARY, width), nn.Embedding(context, width)
        self.blocks = nn.ModuleList(Block(width) for _ in range(blocks))
        self.norm, self.head = nn.LayerNorm(width), nn.Linear(width, VOCABULARY, bias=False)

    def forward(self, tokens):
        x = self.token(tokens) + self.position.weight
        for block in self.blocks:
            x = block(x)
        return self.head(self.norm(x))

    def named(self):
        """The tensors in the order and under the names of the lab, each with the order in which the lab has its axes."""
        norm = lambda name, module: [(f"{name}.scale", module.weight, None), (f"{name}.bias", module.bias, None)]
        dense = lambda name, module: [(f"{name}.weight", module.weight, (1, 0))]
        yield from [("embedding.token", self.token.weight, None), ("embedding.position", self.position.weight, None)]
        for i, block in enumerate(self.blocks):
            yield from norm(f"block{i}.norm1", block.norm1)
            yield from dense(f"block{i}.attention.qkv", block.qkv)
            yield from dense(f"block{i}.attention.out", block.out)
            yield from norm(f"block{i}.norm2", block.norm2)
            yield from dense(f"block{i}.mlp.dense1", block.dense1)
            yield from dense(f"block{i}.mlp.dense2", block.dense2)
        yield from norm("norm", self.norm)
        yield from dense("head", self.head)


class EvoResNet(nn.Module):
    def __init__(self):
        super().__init__()
        self.tensors = {}
        self.unit("stem.conv", "stem.norm", 3, 16, 3)
        for name, before, width in self.blocks():
            self.unit(f"{name}.conv1", f"{name}.norm1", before, width, 3)
            self.unit(f"{name}.conv2", f"{name}.norm2", width, width, 3)
            if before != width:
                self.unit(f"{name}.shortcut.conv", f"{name}.shortcut.norm", before, width, 1)
        self.add("head.weight", (1, 0), 10, 64)
        self.add("head.bias", None, 10)

    def blocks(self):
        widths = [16] * 4 + [32] * 3 + [64] * 3
        return [(f"stage{i // 3 + 1}.block{i % 3}", widths[i], widths[i + 1]) for i in range(9)]

    def add(self, name, axes, *shape):
        self.tensors[name] = (torch.zeros(shape, dtype=torch.float64, requires_grad=True), axes)

    def unit(self, conv, norm, before, width, kernel):
        self.add(f"{conv}.weight", (2, 3, 1, 0), width, before, kernel, kernel)
        self.add(f"{norm}.scale", None, width)
        self.add(f"{norm}.bias", None, width)

    def through(self, x, conv, norm, stride=1):
        weight, scale, bias = (self.tensors[name][0] for name in (f"{conv}.weight", f"{norm}.scale", f"{norm}.bias"))
        x = F.conv2d(x, weight, stride=stride, padding=weight.shape[-1] // 2)
        variance = x.reshape(len(x), 8, -1).var(-1, correction=0).repeat_interleave(len(scale) // 8, 1)
        return F.hardswish(x) * ((variance + 1e-5).rsqrt() * scale)[..., None, None] + bias[:, None, None]

    def forward(self, x):
        x = self.through(x, "stem.conv", "stem.norm")
        for name, before, width in self.blocks():
            inner = self.through(x, f"{name}.conv1", f"{name}.norm1", width // before)
            skipped = x if before == width else self.through(x, f"{name}.shortcut.conv", f"{name}.shortcut.norm", 2)
            x = self.through(inner, f"{name}.conv2", f"{name}.norm2") + skipped
        return F.linear(x.mean((2, 3)), self.tensors["head.weight"][0], self.tensors["head.bias"][0])

    def named(self):
        return [(name, tensor, axes) for name, (tensor, axes) in self.tensors.items()]


def random_bytes(first, count):
    return torch.from_numpy((hashes(first, count) & 255).astype(np.int64))


def reference(model, inputs, positions, classes):
    as_in_lab = lambda tensor, axes: tensor.permute(axes) if axes else tensor
    places, offset = [], 0
    with torch.no_grad():
        for name, tensor, axes in model.named():
            values = noise(offset, tensor.numel())
            if name.endswith(".scale"):
                values = 1 + values / 2
            if name.endswith(".weight"):
                values = values / math.sqrt(tensor[0].numel())
            view = as_in_lab(tensor, axes)
            view.copy_(torch.from_numpy(values.astype(np.float32).astype(np.float64)).view(view.shape))
            places.append((name, tensor, axes, offset))
            offset += tensor.numel()
    loss = F.cross_entropy(model(inputs).view(-1, classes), random_bytes(LABELS, len(inputs) * positions) % classes)
    loss.backward()
    gradients = {}
    for name, tensor, axes, offset in places:
        gradient = as_in_lab(tensor.grad, axes).reshape(-1).numpy()
        gradients[name] = [float(f"{value:.8g}") for value in (np.linalg.norm(gradient), gradient @ noise(offset, len(gradient)))]
    return {"batch": len(inputs), "loss": float(f"{loss.item():.10g}"), "gradients": gradients}


def gpt_reference(batch, context, width, blocks):
    return reference(Gpt(context, width, blocks).double(), random_bytes(TOKENS, batch * context).view(batch, context), context, VOCABULARY)


def speed(batch, seconds, context, width, blocks):
    torch.set_num_threads(1)
    model = Gpt(context, width, blocks)
    optimizer = torch.optim.SGD(model.parameters(), 0.01, momentum=0.9)
    tokens, labels = torch.randint(VOCABULARY, (2, batch, context))

    def step():
        optimizer.zero_grad()
        F.cross_entropy(model(tokens).view(-1, VOCABULARY), labels.view(-1)).backward()
        optimizer.step()

    for _ in range(3):
        step()
    start, steps = time.time(), 0
    while time.time() - start < seconds:
        step()
        steps += 1
    return steps * batch / (time.time() - start)


sizes = {"gpt-tiny": (64, 96, 3), "gpt-small": (256, 256, 6)}
if len(sys.argv) > 1:
    model, batch, seconds = sys.argv[1:]
    print(f"{speed(int(batch), float(seconds), *sizes[model]):.0f}")
else:
    cases = {name: gpt_reference(batch, *sizes[name]) for name, batch in [("gpt-tiny", 2), ("gpt-small", 1)]}
    images = random_bytes(TOKENS, 2 * 32 * 32 * 3).view(2, 32, 32, 3).permute(0, 3, 1, 2).double() / 16 - 8
    cases["resnet20-evonorm"] = reference(EvoResNet(), images, 1, 10)
    pathlib.Path(__file__).with_name("pytorch-reference.fixture.json").write_text(json.dumps(cases, indent=2) + "\n")
