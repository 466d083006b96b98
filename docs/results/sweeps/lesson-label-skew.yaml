# The lesson "Label skew and its cure" with eight workers, as earlier links have it, but with tuned learning rates.
defaults: 6
base:
  trainImages: 4000
  testImages: 500
  steps: 150
  model: cnn-tiny
  topology: ring
  workers: 8
  batchSize: 16
  evaluateEvery: 0
  schedule: linear
  augment: false
  backend: simd
axes:
  algorithm: [{ id: d-sum, localSteps: 1 }, qg-gutm]
  alpha: [100, 0.1]
  seed: 42-46
tune: { learningRate: [0.01, 0.02, 0.04] }
trialLength: 1
