//! Recovers a store with one lane whose Raft log and state are lost.

use consensus::Consensus;
use storage::Journal;

use crate::base::error::LaneError;
use crate::base::identity::Identity;
use crate::rpc::address_book::AddressBook;
use crate::services::custody::Custody;

/// Makes a lane that has no peer, and nothing left but its journal, create its store again. Fails if the store
/// once had other lanes.
pub fn found_again_if_needed(
    identity: &mut Identity,
    journal: &Journal,
    consensus: &Consensus,
    address_book: &AddressBook,
    custody: &Custody,
) -> Result<(), LaneError> {
    if identity.founding || !consensus.started_blank() || !address_book.members().is_empty() {
        return Ok(());
    }
    if identity.number != 1 || !journal.heads().keys().eq([&identity.lane]) {
        return Err(LaneError::StateLost);
    }
    custody.forget_promises()?;
    identity.founding = true;
    Ok(identity.write(&custody.disk)?)
}
