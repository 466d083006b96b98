# Tests and builds the lab, and publishes it at https://OWNER.github.io/REPOSITORY/ (docs/hosting.md).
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
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 24
          cache: npm
      - run: npm run test:quick
      - run: npm run build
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
