# Held-out trials of ResNet20 in the setting of GMC's Table 2 (docs/results.md), for two epochs and
# with a strongly skewed seed: what a longer freeze of BatchNorm and the compression cost.
version: 11
base:
  recipe: cifar10-resnet20
  backend: int16
  workers: 8
  steps: 400
  batchSize: 24
  compressor: low-rank
  learningRate: 0.014
  algorithm.beta: 0.8
  freezeBatchNorm: 0.5
  heldOutImages: 5000
  evaluateEvery: 0
  ownModelTests: 10
  seed: 210
rows:
  - { name: as before }
  - { name: longer freeze, freezeBatchNorm: 0.8 }
  - { name: uncompressed, freezeBatchNorm: 0.8, compressUpdates: false }
