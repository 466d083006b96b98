# A held-out trial of the start page's full run with low-rank trackers. With larger batches, they
# send half of the recipe's bytes.
version: 11
base:
  recipe: cifar10-resnet20
  backend: int16
  workers: 4
  heldOutImages: 5000
  evaluateEvery: 0
  ownModelTests: 50
  seed: 7
rows:
  - { name: low rank, compressor: low-rank, batchSize: 80, learningRate: 0.016 }
  - { name: the recipe }
