# Held-out trials of ResNet20 in the setting of GMC's Table 2 (docs/results.md): eight workers at
# alpha 0.1, here for 20 epochs and by gossip with three neighbors.
version: 11
base:
  recipe: cifar10-resnet20
  backend: int16
  workers: 8
  epochs: 20
  compressor: low-rank
  algorithm.beta: 0.8
  freezeBatchNorm: 0.5
  heldOutImages: 5000
  evaluateEvery: 0
  ownModelTests: 50
  seed: 7
rows:
  - { name: 760 steps, batchSize: 148, learningRate: 0.02 }
  - { name: 1440 steps, batchSize: 78, learningRate: 0.016 }
axes:
  dataset: [cifar10, cifar100]
