# Held-out trials for the start page's runs on CIFAR-100 (docs/cifar10.md). The first row of each
# group has settings that follow those of CIFAR-10, and the others change one of them.
base:
  backend: int16
  schedule: linear
  heldOutImages: 2500
  evaluateEvery: 0
  ownModelTests: 10
  seed: 7
rows:
  - { name: ResNet20 short, recipe: cifar100-resnet20, epochs: 0.7, batchSize: 32, learningRate: 0.018, freezeBatchNorm: 0.5 }
  - { name: ResNet20 short with a late freeze, recipe: cifar100-resnet20, epochs: 0.7, batchSize: 32, learningRate: 0.018, freezeBatchNorm: 0.2 }
  - { name: ResNet20 short with a higher rate, recipe: cifar100-resnet20, epochs: 0.7, batchSize: 32, learningRate: 0.03, freezeBatchNorm: 0.5 }
  - { name: ResNet20 short with a lower rate, recipe: cifar100-resnet20, epochs: 0.7, batchSize: 32, learningRate: 0.011, freezeBatchNorm: 0.5 }
  - { name: ResNet20, recipe: cifar100-resnet20, epochs: 2, batchSize: 64, learningRate: 0.015, freezeBatchNorm: 0.75 }
  - { name: ResNet20 with a late freeze, recipe: cifar100-resnet20, epochs: 2, batchSize: 64, learningRate: 0.015, freezeBatchNorm: 0.3 }
  - { name: ViT short, recipe: cifar100-vit, epochs: 0.4, batchSize: 64, learningRate: 0.008 }
  - { name: ViT short with a higher rate, recipe: cifar100-vit, epochs: 0.4, batchSize: 64, learningRate: 0.014 }
