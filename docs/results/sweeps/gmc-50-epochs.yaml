# GMC, DGC and the uncompressed baseline with one learning rate. docs/results.md explains the ratio and the seed.
base:
  dataset: cifar10
  trainImages: 50000
  testImages: 10000
  model: resnet20-gn
  workers: 8
  alpha: 0.1
  batchSize: 16
  learningRate: 0.1
  schedule: cosine
  epochs: 50
  compressor: sampled-top-k
  compressor.ratio: 0.0009765625
  evaluateEvery: 3900
  evaluateBetweenRounds: false
  ownModelTests: 250
  backend: int16
  # The paper has none of what the recipe of ResNet20 adds.
  whitening: false
  identityInit: false
  labelSmoothing: 0
  clipNorm: 0
  weightDecay: 0.0001
  cropPadding: 4
  paddingMode: black
  horizontalFlip: random
axes:
  algorithm: [gmc, { id: dgc, masking: false }, dmsgd]
  seed: [2]
