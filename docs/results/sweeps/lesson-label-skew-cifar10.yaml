# The runs of the lesson "Label skew and its cure".
# The lesson takes the seed with the median gain of QG-GUTm over D-SUM at alpha 0.1.
base:
  dataset: cifar10
  trainImages: 20000
  testImages: 1000
  ownModelTests: 500
  steps: 500
  model: cnn-tiny
  topology: ring
  workers: 8
  batchSize: 16
  evaluateEvery: 0
  evaluateBetweenRounds: false
  schedule: linear
  augment: false
  backend: simd
axes:
  algorithm: [{ id: d-sum, localSteps: 1 }, qg-gutm]
  alpha: [100, 0.1]
  seed: 42-46
tune: { learningRate: [0.01, 0.02, 0.04] }
trialLength: 1
