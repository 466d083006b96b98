# Tunes the papers' algorithms for the demo, in which they take three times GT-Muon's 48 steps.
base:
  recipe: demo
  steps: 144
  heldOutImages: 400
  evaluateEvery: 0
  ownModelTests: 1
axes:
  algorithm: [d-sum, gt-dsum, pr-sgd-m, gmc, gmc-plus]
  seed: [42]
tune: { learningRate: [0.04, 0.08, 0.16] }
