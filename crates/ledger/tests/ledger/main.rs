//! The rules of the store's books, from outside: commands in, state out.

mod accounts;
mod baskets;
mod chain;
mod cluster_version;
mod customers;
mod day;
mod escrow;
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
mod shop;
mod signing;
mod take_over;
mod tentative;
mod voids;
