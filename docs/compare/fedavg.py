"""FedAvg in plain PyTorch, on the shards, batches and first weights of a run of the lab.

npx tsx scripts/tools/compare-fedavg.mts FOLDER
python3 docs/compare/fedavg.py FOLDER
"""
import json
import sys
from pathlib import Path

import numpy as np
import torch
from torch import nn
from torch.nn import functional as F

folder = Path(sys.argv[1])
case = json.loads((folder / "task.json").read_text())
config = case["config"]
height, width, channels = case["imageShape"]


def images(name):
    pixels = np.fromfile(folder / name, np.uint8).reshape(-1, height, width, channels) / 255
    return torch.tensor((pixels - case["mean"]) / case["std"], dtype=torch.float32).permute(0, 3, 1, 2).contiguous()


def labels(name):
    return torch.tensor(np.fromfile(folder / name, np.uint8).astype(np.int64))


class Net(nn.Module):
    """Three stages of convolution, GroupNorm, ReLU and pooling, then a dense layer."""

    def __init__(self):
        super().__init__()
        sizes = [channels, 16, 16, 16]
        self.convs = nn.ModuleList(nn.Conv2d(a, b, 3, padding=1, bias=False) for a, b in zip(sizes, sizes[1:]))
        self.norms = nn.ModuleList(nn.GroupNorm(4, size) for size in sizes[1:])
        self.head = nn.Linear(16 * (height // 8) * (width // 8), case["classes"])

    def forward(self, x):
        for conv, norm in zip(self.convs, self.norms):
            x = F.max_pool2d(F.relu(norm(conv(x))), 2)
        # The lab keeps channels last, also when it flattens.
        return self.head(x.permute(0, 2, 3, 1).flatten(1))


def first_weights():
    values = np.fromfile(folder / "initial.f32", np.float32)
    net = Net()
    targets = [p for conv, norm in zip(net.convs, net.norms) for p in (conv.weight, norm.weight, norm.bias)]
    for target, source in zip(targets + [net.head.weight, net.head.bias], case["parameters"]):
        value = torch.tensor(values[source["offset"] : source["offset"] + source["size"]].reshape(source["shape"]))
        order = {4: (3, 2, 0, 1), 2: (1, 0), 1: (0,)}[value.dim()]
        target.data.copy_(value.permute(order))
    return net.state_dict()


workers = range(config["workers"])
shards = [(images(f"images-{i}.u8"), labels(f"labels-{i}.u8")) for i in workers]
orders = [np.fromfile(folder / f"order-{i}.u32", np.uint32).astype(np.int64).reshape(config["steps"], -1) for i in workers]
test_images, test_labels = images("images-test.u8"), labels("labels-test.u8")
local_steps = config["algorithm"]["localSteps"]
expected = dict(json.loads((folder / "accuracies.json").read_text()))
net, common = Net(), first_weights()

print("step   lab      PyTorch")
for start in range(0, config["steps"], local_steps):
    trained = []
    for (x, y), order in zip(shards, orders):
        net.load_state_dict(common)
        sgd = torch.optim.SGD(net.parameters(), lr=config["learningRate"], weight_decay=config["weightDecay"])
        for batch in order[start : start + local_steps]:
            sgd.zero_grad()
            F.cross_entropy(net(x[batch]), y[batch]).backward()
            sgd.step()
        trained.append({name: value.clone() for name, value in net.state_dict().items()})
    common = {name: torch.stack([one[name] for one in trained]).mean(0) for name in common}
    step = start + local_steps
    if step in expected:
        net.load_state_dict(common)
        with torch.no_grad():
            accuracy = (net(test_images).argmax(1) == test_labels).float().mean().item()
        print(f"{step:4}   {100 * expected[step]:4.1f} %   {100 * accuracy:4.1f} %")
