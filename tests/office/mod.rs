//! Tests that use the back office over HTTP or in headless Chromium, against real lanes and a real head office.

mod access;
mod attention;
mod chain;
mod fixture;
#[cfg(target_os = "linux")]
mod floods;
mod front_ends;
mod invoices;
mod items;
mod labels;
#[cfg(target_os = "linux")]
mod lanes;
mod moving_in;
mod offers;
mod operators;
mod orders;
mod pages;
mod phones;
mod roles;
mod sales;
mod staff;
mod stock;

mod every_page;
