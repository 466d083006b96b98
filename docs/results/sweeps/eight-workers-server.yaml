# Held-out trials of ResNet20 through a parameter server, in the setting of eight-workers-short.yaml.
# Both codecs take at most a quarter of the traffic in GMC's Table 2 (docs/results.md).
version: 11
base:
  recipe: cifar10-resnet20
  backend: int16
  workers: 8
  steps: 400
  batchSize: 24
  algorithm: { id: d-muon, beta: 0.8 }
  aggregation: server
  compressDownlink: true
  learningRate: 0.014
  freezeBatchNorm: 0.5
  heldOutImages: 5000
  evaluateEvery: 0
  ownModelTests: 10
  seed: 210
rows:
  - name: signs of the largest 10 %
    compressor: { id: chunk-top-k, ratio: 0.1, chunkSize: 4096 }
    valueBits: 1
  - { name: 2 bits, compressor: identity, valueBits: 2 }
