# Turns a tag into a draft release. node/docs/releasing.md describes the settings and the remaining steps.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  # A binary that is built on Debian 12 also runs on Debian 13.
  binary:
    runs-on: ubuntu-latest
    container: rust:1.100-bookworm
    env:
      LANEMESH_RELEASE_KEYS: ${{ vars.LANEMESH_RELEASE_KEYS }}
      LANEMESH_RELEASE_URL: ${{ vars.LANEMESH_RELEASE_URL }}
      DEBEMAIL: ${{ vars.DEBEMAIL }}
    steps:
      - uses: actions/checkout@v4
      - name: Check the settings and the tag
        run: |
          : "${LANEMESH_RELEASE_KEYS:?}" "${LANEMESH_RELEASE_URL:?}" "${DEBEMAIL:?}"
          grep -Fx "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - run: git config --global --add safe.directory "$PWD"
      - run: node/debian/build && strip target/dist/lanemesh
      - uses: actions/upload-artifact@v4
        with:
          name: binary
          path: target/dist/lanemesh

  image:
    needs: binary
    runs-on: ubuntu-latest
    container:
      image: debian:bookworm
      options: --privileged
    env:
      DEBEMAIL: ${{ vars.DEBEMAIL }}
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          name: binary
      - run: |
          apt-get update
          apt-get install -y cpio dpkg-dev grub-common grub-pc-bin lintian mmdebstrap mtools squashfs-tools xorriso
      - run: chmod +x lanemesh && node/debian/image ./lanemesh dist
      - run: lintian --fail-on error dist/*.deb
      - uses: actions/upload-artifact@v4
        with:
          name: dist
          path: dist

  manual:
    uses: ./.github/workflows/manual.yml

  publish:
    needs: [image, manual]
    runs-on: ubuntu-latest
    environment: release
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
      - run: sudo apt-get update && sudo apt-get install -y minisign
      - run: tar -czf "dist/lanemesh-manual-${GITHUB_REF_NAME#v}.tar.gz" manual
      - name: Build head office's container from the same binary
        run: |
          version=${GITHUB_REF_NAME#v}
          install -D -t built/src/target/dist binary/lanemesh
          docker build -f node/deploy/Containerfile --build-context build=built -t "lanemesh-hq:$version" node/deploy
          docker save "lanemesh-hq:$version" | gzip >"dist/lanemesh-hq-$version.tar.gz"
      - name: Sign, and check that registers trust the key
        env:
          SECRET_KEY: ${{ secrets.MINISIGN_SECRET_KEY }}
          PUBLIC_KEYS: ${{ vars.LANEMESH_RELEASE_KEYS }}
        run: |
          key=$(mktemp)
          trap 'rm "$key"' EXIT
          echo "$SECRET_KEY" >"$key"
          node/debian/sign release "$key" dist built/src/target/dist/lanemesh

          cd dist
          sha256sum lanemesh* >SHA256SUMS
          minisign -S -s "$key" -m SHA256SUMS
          minisign -V -P "${PUBLIC_KEYS%% *}" -m SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file CHANGELOG.md dist/*
        env:
          GH_TOKEN: ${{ github.token }}
