# The lesson "Label skew and its cure" on the built-in images. With eight workers,
# a tuned D-SUM loses too little to skew for any cure to show.
# The lesson takes the seed with the median gain of QG-GUTm over D-SUM at alpha 0.1.
base:
  trainImages: 4000
  testImages: 500
  ownModelTests: 100
  steps: 150
  model: cnn-tiny
  topology: ring
  workers: 16
  batchSize: 8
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
