//! Tests of the checkout window that need no display.

#[path = "../../examples/pictures/scenes.rs"]
mod scenes;
#[path = "../../examples/support/mod.rs"]
mod support;
mod update;
mod window;

/// The system allocator would take a fifth of these tests' time.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
