# What differential privacy costs on Shapes-10 (docs/guides/privacy.md).
base:
  workers: 8
  algorithm: dmsgd
  steps: 75
  schedule: cosine
  augment: false
  alpha: 1
  testImages: 300
  evaluateEvery: 0
  ownModelTests: 1
  repeatableNoise: true
axes:
  privacy: [none, dp, secure-aggregation-and-dp]
  seed: [1]
tune:
  learningRate: [0.03, 0.06]
  privacy.dpClipNorm: [3, 10, 30]
