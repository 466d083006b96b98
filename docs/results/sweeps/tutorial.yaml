# The comparison of the tutorial, as the dashboard runs it.
base:
  dataset: cifar10
  model: cnn-tiny
  workers: 4
  alpha: 0.1
  trainImages: 10000
  testImages: 500
axes:
  algorithm: [d-sum, qg-gutm]
  seed: 42-46
