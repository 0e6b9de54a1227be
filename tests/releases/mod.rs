//! Tests of P16: updates cannot strand a store, and every release opens the data of all earlier ones.

mod compatibility;
mod updates;
