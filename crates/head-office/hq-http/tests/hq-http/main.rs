//! End-to-end tests of head office with a real server, database and sockets.

mod access;
mod backups;
mod card_results;
mod copies;
mod customers;
mod enrollment;
mod feeds;
mod floods;
mod forgeries;
mod forks;
mod health;
mod identities;
mod journals;
mod layers;
mod link;
mod malformed;
mod office;
mod outages;
mod postgres;
mod publications;
mod receipts;
mod roles;
mod server;
mod sharing;
mod signatures;
mod stock;
mod test_store;
mod witness;

/// The system allocator would take a fifth of these tests' time.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
