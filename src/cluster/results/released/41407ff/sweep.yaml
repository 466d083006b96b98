base:
  workers: 2
  steps: 4
  evaluateEvery: 2
  trainImages: 100
  testImages: 10
  batchSize: 4
  backend: simd
axes:
  algorithm: [d-sum, gmc]
  seed: [1, 2]
