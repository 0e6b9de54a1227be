name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  gate:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    # The network tests create network namespaces, which needs a privileged container.
    container:
      image: rust:1.100-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
      - run: rustup component add clippy rustfmt
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - uses: taiki-e/install-action@nextest
      - run: .ci/run

  # The README's commands, with only Rust and a C compiler, and without the gate's build settings.
  readme:
    runs-on: ubuntu-latest
    container: rust:1.100-slim-bookworm
    steps:
      - uses: actions/checkout@v4
      - run: cargo run
      - run: cargo test --workspace

  # The gate builds without these features to save time, but packages enable them.
  package-features:
    runs-on: ubuntu-latest
    container: rust:1.100-bookworm
    steps:
      - uses: actions/checkout@v4
      - run: rustup component add clippy
      - run: cargo clippy --no-default-features --features accessibility,wayland -- -D warnings

  # Registers run Linux, but the demo and the simulator must also build on an engineer's laptop.
  laptops:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - run: rustup toolchain install 1.100 --profile minimal --no-self-update
      - run: cargo +1.100 build --locked -p node -p simulations
      - run: target/debug/simulations run --scenario split-in-two --seed 1
        shell: bash

  dependencies:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: EmbarkStudios/cargo-deny-action@v2
        with:
          command-arguments: --config .config/deny.toml

  spelling:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: crate-ci/typos@v1
        with:
          config: .config/typos.toml
