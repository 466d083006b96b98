# GT-DSUM with and without gradient tracking, on a graph that mixes slowly, and with two classes for each worker.
base:
  dataset: cifar10
  trainImages: 50000
  testImages: 10000
  model: cnn
  workers: 8
  topology: ring
  partition: classes
  classesPerWorker: 2
  algorithm: gt-dsum
  algorithm.localSteps: 1
  epochs: 30
  evaluateEvery: 1950
  evaluateBetweenRounds: false
  evaluateAveraged: always
  ownModelTests: 0
  backend: int16
axes:
  algorithm.trackingStrength: [1, 0]
  seed: [1, 2, 3]
tune: { learningRate: [0.005, 0.01, 0.02] }
trialLength: 0.25
