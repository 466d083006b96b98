# The runs of the lesson "Compression and error feedback".
# The lesson takes the seed with the median difference between GMC and DGC without masking.
base:
  model: cnn-tiny
  workers: 4
  trainImages: 4000
  testImages: 500
  batchSize: 8
  steps: 300
  evaluateEvery: 30
  evaluateBetweenRounds: false
  augment: false
  alpha: 0.1
  backend: simd
  compressor: { id: top-k, ratio: 0.01 }
axes:
  algorithm: [dmsgd, gmc, { id: dgc, masking: false }, { id: dgc, masking: true }]
  seed: 42-46
tune: { learningRate: [0.0075, 0.015, 0.03, 0.06] }
trialLength: 1
