//! Generates a Rust type for each of the lane's messages. See `generate.rs`.

mod generate;

fn main() {
    generate::generate("texts/en.ftl");
}
