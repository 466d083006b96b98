# Four methods that may each upload 1 MB for a worker. Each tunes its learning rate on held-out images.
base:
  dataset: cifar10
  model: cnn-tiny
  workers: 4
  alpha: 0.1
  batchSize: 8
  schedule: linear
  trainImages: 10000
  testImages: 1000
  splitLocalTests: true
  ownModelTests: 250
  megabytes: 1
  targetAccuracy: 0.3
rows:
  - { name: "D-SUM, 4 bits", algorithm: d-sum, valueBits: 4 }
  - { name: "GT-DSUM, 4 bits", algorithm: gt-dsum, valueBits: 4 }
  - { name: "GMC, top 2 %", algorithm: gmc, compressor: { id: top-k, ratio: 0.02 } }
  - { name: "My GT-Muon, 2 bits", rule: gt-muon-variant.txt, valueBits: 2 }
axes: { seed: 1-3 }
tune: { learningRate: [0.01, 0.02, 0.04] }
trialLength: 0.5
