# Held-out trials of the published ResNet20, which has GroupNorm and no whitening layer, in the
# setting of eight-workers-short.yaml.
version: 11
base:
  recipe: cifar10-resnet20
  model: resnet20-gn
  whitening: false
  identityInit: false
  backend: int16
  workers: 8
  steps: 400
  batchSize: 24
  compressor: low-rank
  algorithm.beta: 0.8
  heldOutImages: 5000
  evaluateEvery: 0
  ownModelTests: 10
  seed: 210
axes:
  learningRate: [0.007, 0.014]
