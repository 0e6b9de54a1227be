name: Package

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  debian:
    runs-on: ubuntu-latest
    container: rust:1.95-bookworm
    steps:
      - uses: actions/checkout@v4
      - run: node/debian/build
        env:
          DEBEMAIL: ${{ github.repository_owner }}@users.noreply.github.com
      - uses: actions/upload-artifact@v4
        with:
          name: debian-package
          path: target/*.deb
