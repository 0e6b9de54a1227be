//! What must hold in a store: while it sells ([`Monitor`]), once everything works again
//! ([`unsettled`] says when that is), and in the books it then keeps ([`check`]).

mod accused;
mod books;
mod carried;
mod conflicts;
mod copied;
mod credit;
mod gone;
mod history;
mod linear;
mod liveness;
mod logs;
mod money;
mod monitor;
mod names;
mod published;
mod receipts;
mod stamps;
mod voters;

pub use books::{Discrepancies, check};
pub use copied::Copied;
pub use credit::Earned;
pub use gone::Gone;
pub use history::{Admission, ChangeAnswer, History, PriceProposal, Publishing};
pub use liveness::working;
pub use monitor::{Monitor, unsettled};
pub use names::Check;
pub use voters::off_plan;
