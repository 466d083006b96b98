# Held-out trials of the ViT in the setting of GMC's Table 2 (docs/results.md), for half an epoch:
# low-rank trackers against those with 4 bits.
base:
  recipe: cifar10-vit
  dataset: cifar100
  backend: int16
  workers: 8
  steps: 80
  batchSize: 32
  learningRate: 0.008
  algorithm.beta: 0.8
  schedule: linear
  heldOutImages: 2500
  evaluateEvery: 0
  ownModelTests: 10
  seed: 210
rows:
  - { name: low rank, compressor: low-rank }
  - { name: 4 bits }
