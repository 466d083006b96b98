"""Rounds of federated averaging with many clients in plain PyTorch, from the binary files of CIFAR-10. Prints the median of their seconds.

python3 docs/compare/clients.py FOLDER ROUNDS     such as cifar-10-batches-bin 9
"""
import os
import statistics
import sys
import time
from pathlib import Path

import numpy as np
import torch
from torch import nn
from torch.nn import functional as F

folder, rounds = Path(sys.argv[1]), int(sys.argv[2])
CLIENTS, PER_ROUND, BATCH, RATE = 1_000, 50, 10, 0.1
torch.set_num_threads(os.cpu_count())

records = np.concatenate([np.fromfile(folder / f"data_batch_{i}.bin", np.uint8).reshape(-1, 3073) for i in range(1, 6)])
images = (torch.tensor(records[:, 1:].reshape(-1, 3, 32, 32)) / 255 - 0.5) / 0.25
labels = torch.tensor(records[:, 0].astype(np.int64))
chance = np.random.default_rng(1)
shards = np.split(chance.permutation(len(labels)), CLIENTS)

convolutions = [nn.Conv2d(3, 32, 3), nn.ReLU(), nn.Conv2d(32, 64, 3), nn.ReLU(), nn.MaxPool2d(2), nn.Dropout(0.25)]
network = nn.Sequential(*convolutions, nn.Flatten(), nn.Linear(64 * 14 * 14, 128), nn.ReLU(), nn.Dropout(0.5), nn.Linear(128, 10))
weights = list(network.parameters())


def learn(shard):
    """Goes through a client's images once."""
    steps = torch.optim.SGD(weights, RATE)
    for batch in np.split(chance.permutation(shard), len(shard) // BATCH):
        steps.zero_grad()
        F.cross_entropy(network(images[batch]), labels[batch]).backward()
        steps.step()


seconds = []
for _ in range(rounds):
    start = time.perf_counter()
    common = [weight.detach().clone() for weight in weights]
    sums = [torch.zeros_like(weight) for weight in common]
    for client in chance.choice(CLIENTS, PER_ROUND, replace=False):
        with torch.no_grad():
            for weight, value in zip(weights, common):
                weight.copy_(value)
        learn(shards[client])
        with torch.no_grad():
            for total, weight in zip(sums, weights):
                total.add_(weight)
    with torch.no_grad():
        for weight, total in zip(weights, sums):
            weight.copy_(total / PER_ROUND)
    seconds.append(time.perf_counter() - start)
print(f"{statistics.median(seconds):.2f} s a round")
