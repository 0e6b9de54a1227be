//! Tests of the checkout window that need no display.

#[path = "../../examples/support/mod.rs"]
mod support;
mod update;
mod window;
