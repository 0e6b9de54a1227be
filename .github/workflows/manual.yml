name: Manual

on:
  push:
    branches: [main]
  pull_request:
    paths: ["node/docs/**"]
  workflow_call:

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: taiki-e/install-action@v2
        with:
          tool: mdbook
      - run: mdbook build node/docs
      - uses: actions/upload-artifact@v4
        with:
          name: manual
          path: target/manual
