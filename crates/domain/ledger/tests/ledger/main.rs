//! Black-box tests of the ledger: they apply commands and inspect the resulting state.

mod accounts;
mod baskets;
mod chain;
mod change_log;
mod change_sets;
mod cluster_version;
mod customers;
mod day;
mod directory;
mod epochs;
mod escrow;
mod forgeries;
mod golden;
mod goods;
mod ingest;
mod limits;
mod membership;
mod mutations;
mod offline;
mod opening_balances;
mod postings;
mod publish;
mod quarantine;
mod reference;
mod replicas;
mod returns;
mod salvage;
mod samples;
mod sealing;
mod stock;
mod takeover;
mod tentative;
mod two_stores;
mod voids;
mod witness;

use testkit::journals as fixtures;
