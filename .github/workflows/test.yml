# Runs `npm test` for every push and pull request, on Linux and on Windows.
# All other tests run once, and a Mac trains the two main models on its virtual GPU.
name: Test

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, windows-latest]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm test

  full:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        group: [checks, node, browser, e2e]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      # Without CIFAR-10, its tests would be skipped, so a failed download fails the job.
      - if: matrix.group == 'node' || matrix.group == 'e2e'
        run: node scripts/lab.mjs datasets cifar10
        timeout-minutes: 20
      - if: matrix.group == 'node'
        run: cargo install naga-cli --locked --debug
      - run: npm run test:full -- --only ${{ matrix.group }}

  virtual-gpu:
    runs-on: macos-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      # This forces the large and the small kernels, with the recipes' batch sizes.
      - run: npx vitest run --project browser wgsl/hardware
        env:
          TABSWARM_REAL_GPU: 1
      # These train a small network, ResNet20 and the ViT on Metal, and compare them with the CPU.
      - run: npx playwright test main-job-webgpu --grep "on wgsl as on the CPU"
        env:
          TABSWARM_REAL_GPU: 1
