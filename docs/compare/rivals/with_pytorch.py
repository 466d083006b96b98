"""Federated averaging in plain PyTorch: one client after the other, each on all cores."""
import random

import task
import torch

torch.set_num_threads(task.CORES)
common, local = task.first_network(), task.Network()
for _ in range(task.ROUNDS):
    sums, images = [torch.zeros_like(weight) for weight in common.parameters()], 0
    for client in random.sample(range(task.CLIENTS), task.PER_ROUND):
        local.load_state_dict(common.state_dict())
        count = task.learn(local, client)
        images += count
        for total, weight in zip(sums, local.parameters()):
            total.add_(weight.data, alpha=count)
    for total, weight in zip(sums, common.parameters()):
        weight.data.copy_(total / images)
    task.end_round()
task.report(common)
