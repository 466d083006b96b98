# GMC, DGC and the uncompressed baseline with one learning rate. docs/results.md explains the ratio and the seed.
defaults: 1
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
  ownModelTests: 250
  backend: int16
axes:
  algorithm: [gmc, { id: dgc, masking: false }, dmsgd]
  seed: [2]
