//! Black-box tests of the ledger: they apply commands and inspect the resulting state.

mod accounts;
mod baskets;
mod chain;
mod cluster_version;
mod customers;
mod day;
mod escrow;
mod fixtures;
mod golden;
mod goods;
mod ingest;
mod limits;
mod membership;
mod offline;
mod publish;
mod reference;
mod replicas;
mod returns;
mod samples;
mod signing;
mod takeover;
mod tentative;
mod voids;
