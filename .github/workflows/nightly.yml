# A fresh seed can expose a bug that has nothing to do with the commit under test, so the gate runs fixed
# seeds and this workflow searches for new failures.
name: Nightly

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  fresh-seeds:
    runs-on: ubuntu-latest
    container: rust:1.100-bookworm
    steps:
      - uses: actions/checkout@v4
      - run: cargo run --release -p simulations -- sweep --scenario all --twice --seeds fresh --within 60min
      - run: cargo run --release -p simulations -- sweep --scenario bit-rot --seeds 200

  generated-runs:
    runs-on: ubuntu-latest
    container: rust:1.100-bookworm
    steps:
      - uses: actions/checkout@v4
      - run: cargo run --release -p simulations -- sweep --scenario swarm --keep-going --verbose --seeds fresh --within 60min

  long-scenarios:
    runs-on: ubuntu-latest
    container: rust:1.100-bookworm
    steps:
      - uses: actions/checkout@v4
      - run: cargo run --profile dist -p simulations -- run --scenario black-friday --seed "$(date +%s)"
      - run: cargo run --profile dist -p simulations -- run --scenario quiet-week --seed "$(date +%s)"

  next-release:
    runs-on: ubuntu-latest
    container: rust:1.100-bookworm
    steps:
      - uses: actions/checkout@v4
      - run: apt-get update && apt-get install -y minisign
      - run: tests/releases/next-release.sh

  injected-bugs:
    runs-on: ubuntu-latest
    container: rust:1.100-bookworm
    steps:
      - uses: actions/checkout@v4
      - run: cargo run --release -p simulations --features failpoints -- mutants
      - run: |
          first=$(date +%s)
          LANEMESH_SEEDS=$first..$((first + 100000)) cargo test --release -p simulations --features failpoints every_refund -- --ignored

  # The gate checks links between files. This job also checks links to other sites.
  links:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: lycheeverse/lychee-action@v2
        with:
          args: --exclude-loopback --exclude example.com './**/*.md'
