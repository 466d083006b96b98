"""Classifies images with a LoRA adapter from `lab export --peft`. Needs torch, transformers, peft and pillow.

    python examples/peft_predict.py ADAPTER_FOLDER IMAGE...
"""
import json
import sys

import numpy as np
import torch
from peft import PeftModel
from PIL import Image, ImageOps
from safetensors import safe_open
from transformers import AutoModelForImageClassification

MEAN, STD = torch.tensor([[0.485, 0.456, 0.406], [0.229, 0.224, 0.225]]).view(2, 3, 1, 1)


class Classifier:
    def __init__(self, folder):
        about = safe_open(f"{folder}/adapter_model.safetensors", "pt").metadata()
        self.names, self.shape, self.size = (json.loads(about[key]) for key in ("classNames", "imageShape", "inputSize"))
        base = AutoModelForImageClassification.from_pretrained("facebook/dinov2-small", num_labels=len(self.names))
        if self.size != 98:
            # The lab keeps the position embeddings for 98 pixels only, and scales those.
            embeddings = base.dinov2.embeddings
            embeddings.position_embeddings.data = embeddings.interpolate_pos_encoding(torch.zeros(1, 50, 384), 98, 98).data
        self.model = PeftModel.from_pretrained(base, folder).eval()

    @torch.no_grad()
    def probabilities(self, path):
        height, width, channels = self.shape
        image = ImageOps.exif_transpose(Image.open(path)).convert("L" if channels == 1 else "RGB")
        pixels = torch.tensor(np.array(ImageOps.fit(image, (width, height)).convert("RGB"))).permute(2, 0, 1)[None] / 255
        scaled = torch.nn.functional.interpolate((pixels - MEAN) / STD, self.size, mode="bicubic")
        return self.model(pixel_values=scaled).logits[0].softmax(0)


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    classifier = Classifier(sys.argv[1])
    for path in sys.argv[2:]:
        probability, label = classifier.probabilities(path).max(0)
        print(f"{path}  {classifier.names[label]} {100 * probability:.1f} %")
