# Tests and builds the lab, and publishes it with CIFAR-10 at https://OWNER.github.io/REPOSITORY/ (docs/guides/hosting.md).
# Pages must be turned on by hand, because a workflow's own token may not do that.
name: Publish

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

concurrency: pages

jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 100
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm test -- --quick
      - run: npm run build
      - id: cached
        uses: actions/cache/restore@v6
        with:
          path: public/datasets/cifar10
          key: cifar10-${{ hashFiles('src/engine/data/sets/cifar-formats.ts', 'src/engine/data/sets/cifar.ts', 'src/engine/data/prepare.ts', 'src/engine/data/manifest.ts', 'src/cli/datasets/store.ts') }}
      # Does nothing if the cache had it. If no mirror answers, the official host takes up to an hour.
      - id: cifar
        name: Prepare CIFAR-10
        run: npm run -s lab -- datasets cifar10
        timeout-minutes: 70
        continue-on-error: true
      - if: steps.cifar.outcome == 'success' && steps.cached.outputs.cache-hit != 'true'
        uses: actions/cache/save@v6
        with:
          path: public/datasets/cifar10
          key: ${{ steps.cached.outputs.cache-primary-key }}
      # The build leaves out downloaded data sets.
      - if: steps.cifar.outcome == 'success'
        name: Add CIFAR-10 to the site
        run: mkdir -p dist/datasets && cp -R public/datasets/cifar10 dist/datasets/
      - if: steps.cifar.outcome != 'success'
        name: Warn that CIFAR-10 is missing
        run: echo "::warning::CIFAR-10 could not be prepared, so the site is published without it. Run this workflow again later."
      - uses: actions/upload-pages-artifact@v5
        with:
          path: dist

  # A job of its own, so that no package of the build ever runs with the right to publish.
  publish:
    needs: build
    runs-on: ubuntu-latest
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.pages.outputs.page_url }}
    steps:
      - id: pages
        uses: actions/deploy-pages@v5
