"""Compares the lab's predictions with those of transformers and peft, on the published base and on one rounded to 8 bits as the lab's is.

    npm run -s lab -- predict model.safetensors --json IMAGE... | python docs/compare/peft_check.py ADAPTER_FOLDER
"""
import json
import pathlib
import sys

import torch

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).parents[2] / "examples"))
from peft_predict import Classifier

classifier = Classifier(sys.argv[1])
lines = [json.loads(line) for line in sys.stdin]
expected = torch.tensor([[line["probabilities"][name] for name in classifier.names] for line in lines])


def compare(base):
    found = torch.stack([classifier.probabilities(line["file"]) for line in lines])
    same, off = (found.argmax(1) == expected.argmax(1)).sum(), (found - expected).abs().amax(1)
    print(f"{base}: {same} of {len(lines)} predictions are the same; probabilities differ by {off.mean():.2g} on average, {off.max():.2g} at most")
    return off.max()


compare("published base")
for name, weight in classifier.model.state_dict().items():
    if name.endswith("weight") and weight.dim() > 1 and "lora_" not in name and "classifier" not in name:
        matrix = weight.view(len(weight), -1)
        factors = matrix.abs().amax(1, keepdim=True) / 127
        matrix.copy_((matrix / factors).round() * factors)
sys.exit(int(compare("8-bit base") > 0.01))
