# The comparison of the tutorial, as the dashboard runs it.
base:
  dataset: cifar10
  model: cnn-tiny
  workers: 4
  alpha: 0.1
  evaluateBetweenRounds: true
axes:
  algorithm: [d-sum, qg-gutm]
  seed: 42-46
