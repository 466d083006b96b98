"""What the four programs beside this file have in common: the shards, network and first weights of a run of the lab, and a client's work.

scripts/bench/rivals.mts writes the task into the folder that TASK names, and starts the programs.
"""
import json
import os
import time
from functools import cache
from pathlib import Path

import numpy as np
import torch
from torch import nn
from torch.nn import functional as F

FOLDER = Path(os.environ["TASK"])
CORES = int(os.environ["CORES"])
_task = json.loads((FOLDER / "task.json").read_text())
config = _task["config"]
CLIENTS, PER_ROUND, ROUNDS = config["clients"], config["clientsPerRound"], config["rounds"]
SIZES = _task["sizes"]
_ends = []


def _layers():
    if config["model"] == "cnn-dropout":
        convolutions = [nn.Conv2d(3, 32, 3), nn.ReLU(), nn.Conv2d(32, 64, 3), nn.MaxPool2d(2), nn.ReLU(), nn.Dropout(0.25)]
        return convolutions, [nn.Linear(64 * 14 * 14, 128), nn.ReLU(), nn.Dropout(0.5), nn.Linear(128, 10)]
    convolutions = [nn.Conv2d(3, 6, 5), nn.MaxPool2d(2), nn.ReLU(), nn.Conv2d(6, 16, 5), nn.MaxPool2d(2), nn.ReLU()]
    return convolutions, [nn.Linear(16 * 5 * 5, 120), nn.ReLU(), nn.Linear(120, 84), nn.ReLU(), nn.Linear(84, 10)]


class Network(nn.Module):
    """Keeps channels last, as the lab does. On a processor, that is also PyTorch's faster layout."""

    def __init__(self):
        super().__init__()
        self.convolutions, self.dense = (nn.Sequential(*layers) for layers in _layers())

    def forward(self, images):
        return self.dense(self.convolutions(images.permute(0, 3, 1, 2)).permute(0, 2, 3, 1).flatten(1))


def first_network():
    network, values = Network(), np.fromfile(FOLDER / "initial.f32", np.float32)
    for target, source in zip(network.parameters(), _task["parameters"], strict=True):
        value = torch.tensor(values[source["offset"] :][: source["size"]].reshape(source["shape"]))
        target.data.copy_(value.permute({4: (3, 2, 0, 1), 2: (1, 0), 1: (0,)}[value.dim()]))
    return network


@cache
def own_network():
    """One network for each process, so that no client pays for making one."""
    return Network()


def examples(name):
    """The images and labels of a client, by its number, or those for the "test". They stay on disk until they are needed, which saves memory."""
    pixels = torch.from_numpy(np.fromfile(FOLDER / f"images-{name}.u8", np.uint8))
    mean, std = (255 * torch.tensor(_task[key]).repeat(32 * 32) for key in ("mean", "std"))
    images = pixels.view(-1, len(mean)).float().sub_(mean).div_(std).view(-1, 32, 32, 3)
    return images, torch.from_numpy(np.fromfile(FOLDER / f"labels-{name}.u8", np.uint8)).long()


def optimizer(parameters, lr=config["learningRate"]):
    return torch.optim.SGD(parameters, lr, momentum=config["optimizer"].get("beta1", 0), weight_decay=config["weightDecay"], fused=True)


def learn(network, client):
    """Goes through a client's images once, and returns their number."""
    images, labels = examples(client)
    steps = optimizer(network.train().parameters())
    for batch in torch.randperm(len(labels)).split(config["batchSize"]):
        steps.zero_grad()
        F.cross_entropy(network(images[batch]), labels[batch]).backward()
        steps.step()
    return len(labels)


def end_round():
    _ends.append(time.perf_counter())


@torch.no_grad()
def report(network):
    """Prints when each round ended, and the accuracy after the last."""
    images, labels = examples("test")
    guesses = torch.cat([network.eval()(batch).argmax(1) for batch in images.split(100)])
    print(json.dumps({"ends": _ends, "accuracy": (guesses == labels).float().mean().item()}), flush=True)
