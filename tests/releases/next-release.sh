#!/bin/sh
# Builds a second release, which adds a setting and a migration, and updates a selling store to it.
# `next-release.patch` is also the model for such a change.
set -eu
cd "$(dirname "$0")/../.."
work=$PWD/target/next-release

rm -rf "$work/source"
git -c safe.directory="*" clone --quiet . "$work/source"
(
  cd "$work/source"
  git apply tests/releases/next-release.patch
  cargo build --target-dir "$work"
)

LANEMESH_NEXT_RELEASE=$work/debug/lanemesh cargo test --test end-to-end -- --ignored --nocapture a_store_updates
