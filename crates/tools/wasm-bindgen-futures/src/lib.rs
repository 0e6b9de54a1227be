//! Intentionally empty. See `Cargo.toml`.
