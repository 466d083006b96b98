"""Rows of two pictures by PyTorch, with the matrices rounded to 8 bits: python photo-rows.fixture.py > photo-rows.fixture.json

Needs torch and transformers. backbone.test.ts makes the same pictures.
"""
import json

import torch
from transformers import AutoModel

model = AutoModel.from_pretrained("facebook/dinov2-small", revision="ed25f3a31f01632728cabb09d1542f84ab7b0056").eval()
for name, weight in model.state_dict().items():
    if name.endswith("weight") and weight.dim() > 1:
        matrix = weight.view(len(weight), -1)
        factors = matrix.abs().amax(1, keepdim=True) / 127
        matrix.copy_((matrix / factors).round() * factors)
mean = torch.tensor([0.485, 0.456, 0.406]).view(1, 3, 1, 1)
std = torch.tensor([0.229, 0.224, 0.225]).view(1, 3, 1, 1)

rows = {}
for side in (98, 32):
    c, y, x = torch.meshgrid(torch.arange(3), torch.arange(side), torch.arange(side), indexing="ij")
    picture = (((x - 20) * (x - 20) + 2 * y * y) * (c + 1) // side % 256).float()[None]
    scaled = torch.nn.functional.interpolate(picture, 98, mode="bicubic").round().clamp(0, 255)
    with torch.no_grad():
        row = model((scaled / 255 - mean) / std).pooler_output[0]
    rows[side] = " ".join(f"{value:.3f}" for value in row / row.square().mean().sqrt())
print(json.dumps(rows, indent=2))
