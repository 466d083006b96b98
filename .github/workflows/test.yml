# Runs `npm test` for every pull request, with the oldest and the newest Node that the lab is tested on, and all other tests once.
name: Test

on:
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        node: [20, 24]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: ${{ matrix.node }}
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
          node-version: 24
          cache: npm
      # Tests that lack CIFAR-10 or naga are skipped, and counted.
      - if: matrix.group == 'node' || matrix.group == 'e2e'
        run: npm run -s lab -- datasets cifar10
        timeout-minutes: 20
        continue-on-error: true
      - if: matrix.group == 'node'
        run: cargo install naga-cli --locked --debug
      - run: npm run test:full -- --only ${{ matrix.group }}
