"""Logits and gradients of LoRA by transformers and peft, with the base rounded to 8 bits: python lora.fixture.py > lora.fixture.json

lora.test.ts makes the same images and adapters. Of each gradient, the file has its norm and its product with a fixed vector.
"""
import json
import re

import torch
from peft import LoraConfig, get_peft_model
from torch.nn import functional as F
from transformers import AutoModel

CASES = [
    dict(loraRank=4, loraAlpha=4, loraTargets="query,value", loraBlocks=12, inputSize=98),
    dict(loraRank=3, loraAlpha=6, loraTargets="key,fc1", loraBlocks=2, inputSize=42),
]


def wave(shape, name):
    k = torch.arange(shape[0] * shape[1], dtype=torch.float64)
    return (0.05 * torch.sin(k * k * 0.37 + sum(name.encode()))).float().view(shape)


def outcome(case):
    model = AutoModel.from_pretrained("facebook/dinov2-small", revision="ed25f3a31f01632728cabb09d1542f84ab7b0056").eval()
    for name, weight in model.state_dict().items():
        if name.endswith("weight") and weight.dim() > 1:
            matrix = weight.view(len(weight), -1)
            factors = matrix.abs().amax(1, keepdim=True) / 127
            matrix.copy_((matrix / factors).round() * factors)
    model.embeddings.position_embeddings.data = model.embeddings.interpolate_pos_encoding(torch.zeros(1, 50, 384), 98, 98).data
    # Versions of transformers name these layers differently.
    known = {"query": "query", "q_proj": "query", "key": "key", "k_proj": "key", "value": "value", "v_proj": "value", "fc1": "fc1"}
    names = {}
    for name, _ in model.named_modules():
        target, block = known.get(name.split(".")[-1]), re.search(r"\d+", name)
        if target in case["loraTargets"].split(",") and int(block[0]) >= 12 - case["loraBlocks"]:
            names[name] = f"{block[0]}.{target}"
    get_peft_model(model, LoraConfig(r=case["loraRank"], lora_alpha=case["loraAlpha"], target_modules=list(names)))
    tensors = {f"{own}.{factor}.weight": model.get_parameter(f"{name}.{factor}.default.weight") for name, own in names.items() for factor in ("lora_A", "lora_B")}
    tensors["head.weight"] = torch.zeros(10, 384, requires_grad=True)
    for name, tensor in tensors.items():
        tensor.data.copy_(wave(tensor.T.shape, name).T)

    n, c, y, x = torch.meshgrid(*map(torch.arange, (2, 3, 32, 32)), indexing="ij")
    images = ((x - 20) * (x - 20) + (2 + n) * y * y) * (c + 1) // 32 % 256 / 255
    mean, std = torch.tensor([[0.485, 0.456, 0.406], [0.229, 0.224, 0.225]]).view(2, 3, 1, 1)
    logits = model(F.interpolate((images - mean) / std, case["inputSize"], mode="bicubic")).pooler_output @ tensors["head.weight"].T
    F.cross_entropy(logits, torch.tensor([3, 7])).backward()
    text = lambda values: " ".join(f"{value:.6g}" for value in values)
    gradients = {name: text([t.grad.norm(), (t.grad.T * wave(t.T.shape, "")).sum()]) for name, t in tensors.items()}
    return dict(settings=case, logits=text(logits.flatten()), gradients=gradients)


print(json.dumps([outcome(case) for case in CASES], indent=2))
