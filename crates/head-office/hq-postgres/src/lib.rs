//! The PostgreSQL engine for head office.
//!
//! Each database worker owns one [`PostgresConnection`]. Any number of processes can share a database.
//!
//! Invariants: a lost connection is replaced only between transactions, a commit is reported only if it
//! happened, and no error or log message contains the database's URL, which may hold a password.

mod address;
mod bulk;
mod connection;
mod values;

use hq::sql::SqlConnection;
use hq::{HqConnections, Result};

pub use address::PostgresAddress;
pub use connection::PostgresConnection;

const LOOKUPS: usize = 2;
const READERS: usize = HqConnections::READERS_MIN + 1;
const WRITERS: usize = 2;
/// With two connections for uploads, one group is being prepared while the other commits.
const UPLOADERS: usize = 2;

/// Opens the connections of one head office process. It blocks, so it must not run on an async runtime.
pub fn connect(url: &str) -> Result<HqConnections> {
    let address = PostgresAddress::parse(url)?;
    let open = |count: usize| -> Result<Vec<Box<dyn SqlConnection>>> {
        let open_one = |_| Ok(Box::new(PostgresConnection::open(&address)?) as _);
        (0..count).map(open_one).collect()
    };
    Ok(HqConnections {
        lookups: open(LOOKUPS)?,
        readers: open(READERS)?,
        writers: open(WRITERS)?,
        uploaders: open(UPLOADERS)?,
    })
}
