//! A lane's simulated card terminal, which persists across lane restarts. Requests are idempotent: each has an
//! id, is executed once, and gets the same response when repeated.
//!
//! A terminal reaches the acquirer through its lane's WAN. Without it, the terminal approves and stores payments,
//! accepts reversals and declines refunds. It forwards the stored payments by itself, whether or not its lane runs.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use devices::nexo::{AcquirerResult, TerminalPreferences, payment_id};
use futures::future::{BoxFuture, ready};
use lane::{CardTerminal, DeliveryState};
use model::{
    CardApproval, CardOperation, CardRequest, CardResponse, CardTransaction, DeclineCause,
};
use parking_lot::Mutex;
use providers::PeerId;
use tokio::time::sleep;

use crate::accounts::Accounts;
use crate::head_office::SimHeadOffice;
use crate::random::SimRng;
use crate::store::{LaneSlot, Store};
use crate::timeline::Timeline;

/// The fraction of payments that are declined.
const DECLINED_PERMILLE: u64 = 60;
/// The fraction of stored payments that the acquirer declines when they are forwarded.
const DECLINED_LATER_PERMILLE: u64 = 20;
/// The fraction of approvals over the store's limit that the terminal refuses to reverse.
const IRREVERSIBLE_PERMILLE: u64 = 100;
/// The reason for declining a refund during an outage.
pub const NO_ACQUIRER: &str = "the acquirer cannot be reached";
const NO_FUNDS: &str = "insufficient funds";
/// The fraction of responses that are lost between the terminal and the lane.
const LOST_PERMILLE: u64 = 60;
/// How long a customer takes to present a card, in milliseconds.
const RESPONSE_MS: (u64, u64) = (100, 3_000);

/// A store's terminals, by lane name.
pub type Terminals = Mutex<BTreeMap<String, Arc<SimTerminal>>>;

pub struct SimTerminal {
    /// The acquirer can be reached whenever `location` has a WAN connection.
    office: Arc<SimHeadOffice>,
    location: PeerId,
    /// Whether the terminal declines cards, refuses reversals and loses responses at random.
    is_faulty: bool,
    /// The offline approvals that have not been forwarded, by transaction, with the results that they will get.
    stored: Mutex<BTreeMap<String, AcquirerResult>>,
    all: Weak<Terminals>,
    name: String,
    rng: SimRng,
    timeline: Arc<Timeline>,
    accounts: Arc<Accounts>,
    /// Responses by transaction.
    responses: Mutex<BTreeMap<String, CardResponse>>,
}

impl SimTerminal {
    pub fn new(store: &Store, slot: &LaneSlot) -> SimTerminal {
        let name = format!("terminal-of-{}", slot.label());
        SimTerminal {
            rng: store.rng.fork(&name),
            name,
            timeline: store.timeline.clone(),
            accounts: store.accounts.clone(),
            responses: Mutex::default(),
            stored: Mutex::default(),
            office: store.office.clone(),
            location: slot.location.clone(),
            // A replay has only the faults that were recorded.
            is_faulty: store.scenario.recorded.is_none(),
            all: Arc::downgrade(&store.terminals),
        }
    }

    fn respond(
        &self,
        request: &CardRequest,
        delivery: DeliveryState,
    ) -> BoxFuture<'static, CardResponse> {
        let id = transaction_id(&self.name, request);
        let mut responses = self.responses.lock();
        if let Some(response) = responses.get(&id) {
            return Box::pin(ready(response.clone()));
        }
        let mut rng = self.rng.fork(&request.number.to_string());
        let response = match delivery {
            DeliveryState::OnHold => {
                return Box::pin(ready(decline("the terminal never received the request")));
            }
            DeliveryState::MaybeSent if request.operation.reversed().is_none() => {
                decline("the terminal never received the request")
            }
            DeliveryState::MaybeSent | DeliveryState::NotSent | DeliveryState::Owed => {
                self.execute(request, &mut rng)
            }
        };
        responses.insert(id, response.clone());

        // Delay the response, and sometimes lose it.
        let takes = rng.millis(RESPONSE_MS);
        let is_lost = self.is_faulty && rng.chance_permille(LOST_PERMILLE);
        Box::pin(async move {
            sleep(takes).await;
            if is_lost {
                CardResponse::Unknown {
                    reason: "the connection to the terminal was lost".to_owned(),
                }
            } else {
                response
            }
        })
    }

    /// Forwards the stored payments if the acquirer is reachable, and returns its results.
    pub fn take_results(&self) -> Vec<AcquirerResult> {
        if !self.office.is_wan_up_at(&self.location) {
            return Vec::new();
        }

        let mut results = Vec::new();
        for (id, mut result) in std::mem::take(&mut *self.stored.lock()) {
            self.accounts.with_charges(|charges| {
                if charges.is_reversed(&id) {
                    return;
                }
                if charges.bad_cards.contains(&id) {
                    result.declined = Some(NO_FUNDS.to_owned());
                }
                charges.record_forwarded(
                    &id,
                    result.amount.minor(),
                    result.declined.is_some(),
                    self.timeline.elapsed_ms(),
                );
                results.push(result);
            });
        }
        results
    }

    /// Returns the terminal at a route, unless the simulation has ended.
    fn find(&self, route: Option<&String>) -> Option<Arc<SimTerminal>> {
        let all = self.all.upgrade()?;
        let all = all.lock();
        let there = all.values().find(|other| Some(&other.name) == route);
        Some(there.expect("the route names a known terminal").clone())
    }

    /// Executes a request that has not been seen before.
    fn execute(&self, request: &CardRequest, rng: &mut SimRng) -> CardResponse {
        let transaction = CardTransaction {
            id: transaction_id(&self.name, request),
            time: self.timeline.elapsed_ms().to_string(),
        };
        let mut approval = Box::new(approve(request, transaction));
        let id = approval.transaction.id.clone();
        let is_online = self.office.is_wan_up_at(&self.location);
        let record_charge = |amount: &money::Money| {
            self.accounts.with_charges(|it| {
                it.record_charge(&id, amount.minor(), &self.name, self.timeline.elapsed_ms())
            });
        };

        match &request.operation {
            CardOperation::Pay { amount, .. } if !is_online => {
                approval.offline = true;
                let is_declined = rng.chance_permille(DECLINED_LATER_PERMILLE);
                let result = AcquirerResult {
                    reference: request.reference.clone(),
                    psp_reference: format!("PSP{:X}", rng.between(1 << 48, 1 << 52)),
                    amount: approval.amount,
                    declined: is_declined.then(|| NO_FUNDS.to_owned()),
                };
                self.stored.lock().insert(id.clone(), result);
                self.accounts.with_charges(|it| it.record_stored(&id));
                record_charge(amount);
            }
            CardOperation::Pay { .. }
                if self.is_faulty && rng.chance_permille(DECLINED_PERMILLE) =>
            {
                return decline(NO_FUNDS);
            }
            CardOperation::Pay { amount, .. } => record_charge(amount),
            CardOperation::Refund { .. } if !is_online => return decline(NO_ACQUIRER),
            CardOperation::Refund {
                amount, original, ..
            } => {
                let minor = approval.amount.minor();
                self.accounts
                    .with_charges(|it| it.record_refund(tender_reference(original), minor));
                record_charge(amount);
            }
            CardOperation::Reject { card, .. }
                if self.is_faulty && rng.chance_permille(IRREVERSIBLE_PERMILLE) =>
            {
                let original = card.approval.transaction.id.clone();
                self.accounts
                    .with_charges(|it| it.irreversible.insert(original));
                return decline("the terminal does not allow it");
            }
            CardOperation::Reject { card, .. } => {
                self.accounts
                    .with_charges(|it| it.record_reversal(&card.approval.transaction.id));
            }
            CardOperation::Reverse { original, .. } => {
                if !original
                    .id
                    .starts_with(request.route.as_ref().unwrap_or(&self.name))
                {
                    return decline("another terminal made this charge");
                }
                self.accounts
                    .with_charges(|it| it.record_reversal(tender_reference(original)));
            }
        }

        self.accounts.record_approval(&request.operation, &approval);
        CardResponse::Approved { approval }
    }
}

/// Returns the id of the transaction that a request starts at a terminal. It ends with the request's number.
pub fn transaction_id(terminal: &str, request: &CardRequest) -> String {
    format!("{terminal}/{}/{}", payment_id(request), request.number)
}

fn decline(reason: &str) -> CardResponse {
    CardResponse::Declined {
        reason: reason.to_owned(),
        cause: DeclineCause::Issuer,
    }
}

/// Returns a transaction's id without the PSP reference that the acquirer adds to an offline payment.
pub fn tender_reference(transaction: &CardTransaction) -> &str {
    let parts = transaction.id.split_once(".PSP");
    parts.map_or(&transaction.id, |(tender, _)| tender)
}

/// Returns the approval of a request's full amount.
pub fn approve(request: &CardRequest, transaction: CardTransaction) -> CardApproval {
    let amount = request.operation.amount();
    let tip = match &request.operation {
        CardOperation::Pay { tip, .. } | CardOperation::Refund { tip, .. } => *tip,
        CardOperation::Reverse { .. } | CardOperation::Reject { .. } => None,
    };
    CardApproval {
        tip,
        brand: Some("visa".to_owned()),
        last_four: Some("1234".to_owned()),
        ..CardApproval::new(tip.map_or(amount, |tip| amount + tip), transaction)
    }
}

impl CardTerminal for SimTerminal {
    fn name(&self) -> &str {
        &self.name
    }

    fn route(&self) -> String {
        self.name.clone()
    }

    fn send_request(
        &self,
        request: &CardRequest,
        delivery: DeliveryState,
        _style: TerminalPreferences,
    ) -> BoxFuture<'static, CardResponse> {
        if let Some(first) = &request.inherited
            && let Some(there) = self.find(request.route.as_ref())
        {
            let request = CardRequest {
                number: first.number,
                ..request.clone()
            };
            self.accounts.with_charges(|it| {
                it.irreversible
                    .insert(transaction_id(&there.name, &request))
            });
            return there.respond(&request, delivery);
        }
        self.respond(request, delivery)
    }

    fn show_text(&self, _rows: Vec<String>) -> BoxFuture<'static, bool> {
        Box::pin(ready(false))
    }

    /// Does nothing. Simulated customers respond quickly, so a request never needs to be canceled.
    fn abort_request(&self, _request: &CardRequest) {}
}
