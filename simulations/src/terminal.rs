//! A lane's simulated card terminal, which persists across lane restarts. Requests are idempotent: each has a
//! number, is executed once, and gets the same response when repeated.
//!
//! Without the acquirer, a terminal stores the card of a payment for a later charge, and declines refunds. It
//! still accepts reversals, which real terminals queue.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Duration;

use devices::nexo::TerminalPreferences;
use futures::future::{BoxFuture, ready};
use lane::{CardTerminal, DeliveryState};
use model::{
    CardApproval, CardOperation, CardRequest, CardResponse, CardTransaction, OfflineCardPayment,
};
use tokio::time::sleep;

use crate::accounts::Accounts;
use crate::random::SimRng;
use crate::timeline::Timeline;

/// The fraction of payments that are declined.
const DECLINED_PERMILLE: u64 = 60;
/// The fraction of stored cards that the acquirer declines when they are charged.
const DECLINED_LATER_PERMILLE: u64 = 20;
/// The start of the reason for every decline that is due to an outage, whether by the terminal or by the lane.
pub const NO_ACQUIRER: &str = "the acquirer cannot be reached";
/// The fraction of responses that are lost between the terminal and the lane.
const LOST_PERMILLE: u64 = 60;
/// How long a customer takes to present a card, in milliseconds.
const RESPONSE_MS: (u64, u64) = (100, 3_000);

/// A store's terminals, by lane name.
pub type Terminals = Mutex<BTreeMap<String, Arc<SimTerminal>>>;

pub struct SimTerminal {
    reaches_acquirer: Box<dyn Fn() -> bool + Send + Sync>,
    /// The outcomes of charging stored cards, by request number.
    late_charges: Mutex<BTreeMap<u64, CardResponse>>,
    all: Weak<Terminals>,
    name: String,
    rng: SimRng,
    timeline: Arc<Timeline>,
    accounts: Arc<Accounts>,
    /// Responses by request number.
    responses: Mutex<BTreeMap<u64, CardResponse>>,
}

impl SimTerminal {
    pub fn new(
        lane_name: &str,
        rng: &SimRng,
        timeline: Arc<Timeline>,
        accounts: Arc<Accounts>,
        all: Weak<Terminals>,
        reaches_acquirer: Box<dyn Fn() -> bool + Send + Sync>,
    ) -> SimTerminal {
        let name = format!("terminal-of-{lane_name}");
        SimTerminal {
            rng: rng.fork(&name),
            name,
            timeline,
            accounts,
            responses: Mutex::default(),
            late_charges: Mutex::default(),
            reaches_acquirer,
            all,
        }
    }

    fn respond(
        &self,
        request: &CardRequest,
        delivery: DeliveryState,
    ) -> BoxFuture<'static, CardResponse> {
        let mut responses = self
            .responses
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        if let Some(response) = responses.get(&request.number) {
            return Box::pin(ready(response.clone()));
        }
        let mut rng = self.rng.fork(&request.number.to_string());
        let response = match delivery {
            DeliveryState::NotSent => self.execute(request, &mut rng),
            DeliveryState::MaybeSent => CardResponse::Declined {
                reason: "the terminal never received the request".to_owned(),
            },
        };
        responses.insert(request.number, response.clone());
        SimTerminal::deliver(response, &mut rng)
    }

    /// Delays a response, and sometimes loses it.
    fn deliver(response: CardResponse, rng: &mut SimRng) -> BoxFuture<'static, CardResponse> {
        let takes = Duration::from_millis(rng.between(RESPONSE_MS.0, RESPONSE_MS.1));
        let is_lost = rng.chance_permille(LOST_PERMILLE);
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

    /// Charges a card that this terminal stored, unless it has done so before.
    fn charge_stored_card(&self, stored: &OfflineCardPayment, rng: &mut SimRng) -> CardResponse {
        if !(self.reaches_acquirer)() {
            return CardResponse::Unknown {
                reason: NO_ACQUIRER.to_owned(),
            };
        }
        let mut charges = self
            .late_charges
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        let response = charges.entry(stored.card.number).or_insert_with(|| {
            let approval = Box::new(CardApproval {
                offline: false,
                charge_at: None,
                ..stored.card.approval.clone()
            });
            let id = &approval.transaction.id;
            let amount = approval.amount;
            let is_bad = self.accounts.with_charges(|it| it.bad_cards.contains(id));
            if rng.chance_permille(DECLINED_LATER_PERMILLE) || is_bad {
                self.accounts.with_charges(|charges| {
                    charges.record_late_decline(id, amount.minor(), &stored.source.receipt)
                });
                return CardResponse::Declined {
                    reason: "insufficient funds".to_owned(),
                };
            }
            let minor = amount.minor() - approval.tip.map_or(0, money::Money::minor);
            (self.accounts).record_charge(id, minor, &self.name, self.timeline.elapsed_ms());
            (self.accounts).record_approval(&CardOperation::Pay { amount, tip: None }, &approval);
            CardResponse::Approved { approval }
        });
        response.clone()
    }

    /// Returns the terminal at a route, unless the simulation has ended.
    fn find(&self, route: Option<&String>) -> Option<Arc<SimTerminal>> {
        let all = self.all.upgrade()?;
        let all = all.lock().unwrap_or_else(PoisonError::into_inner);
        let there = all.values().find(|other| Some(&other.name) == route);
        Some(there.expect("the route names a known terminal").clone())
    }

    /// Executes a request that has not been seen before.
    fn execute(&self, request: &CardRequest, rng: &mut SimRng) -> CardResponse {
        let transaction = CardTransaction {
            id: format!("{}/{}", self.name, request.number),
            time: self.timeline.elapsed_ms().to_string(),
        };
        match &request.operation {
            CardOperation::Pay { .. } if !(self.reaches_acquirer)() => {
                let approval = Box::new(CardApproval {
                    offline: true,
                    charge_at: Some(self.name.clone()),
                    ..approve(request, transaction)
                });
                return CardResponse::Approved { approval };
            }
            CardOperation::Refund { .. } if !(self.reaches_acquirer)() => {
                return CardResponse::Declined {
                    reason: NO_ACQUIRER.to_owned(),
                };
            }
            CardOperation::Pay { .. } if rng.chance_permille(DECLINED_PERMILLE) => {
                return CardResponse::Declined {
                    reason: "insufficient funds".to_owned(),
                };
            }
            CardOperation::Pay { amount, .. } | CardOperation::Refund { amount, .. } => {
                let at_ms = self.timeline.elapsed_ms();
                (self.accounts).record_charge(&transaction.id, amount.minor(), &self.name, at_ms);
            }
            CardOperation::Reverse { original, .. }
                if !original
                    .id
                    .starts_with(request.route.as_ref().unwrap_or(&self.name)) =>
            {
                return CardResponse::Declined {
                    reason: "another terminal made this charge".to_owned(),
                };
            }
            CardOperation::Reverse { original, .. } => self.accounts.record_reversal(&original.id),
        }
        let approval = Box::new(approve(request, transaction));
        (self.accounts).record_approval(&request.operation, &approval);
        CardResponse::Approved { approval }
    }
}

/// Returns the approval of a request's full amount.
pub fn approve(request: &CardRequest, transaction: CardTransaction) -> CardApproval {
    let amount = request.operation.amount();
    let tip = match &request.operation {
        CardOperation::Pay { tip, .. } | CardOperation::Refund { tip, .. } => *tip,
        CardOperation::Reverse { .. } => None,
    };
    CardApproval {
        tip,
        ..approval_of(tip.map_or(amount, |tip| amount + tip), transaction)
    }
}

pub fn approval_of(amount: money::Money, transaction: CardTransaction) -> CardApproval {
    CardApproval {
        amount,
        tip: None,
        transaction,
        brand: Some("visa".to_owned()),
        last_four: Some("1234".to_owned()),
        token: None,
        approval_code: None,
        offline: false,
        charge_at: None,
        slip: Vec::new(),
        customer_slip: Vec::new(),
        signature: false,
        cash_back: None,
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
            return there.respond(
                &CardRequest {
                    number: first.number,
                    ..request.clone()
                },
                delivery,
            );
        }
        self.respond(request, delivery)
    }

    fn show_text(&self, _rows: Vec<String>) -> BoxFuture<'static, bool> {
        Box::pin(ready(false))
    }

    fn charge_offline(&self, stored: &OfflineCardPayment) -> BoxFuture<'static, CardResponse> {
        let mut rng = self
            .rng
            .fork(&format!("charge at {}", self.timeline.elapsed_ms()));
        let there = self.find(stored.card.approval.charge_at.as_ref());
        let response = there
            .as_deref()
            .unwrap_or(self)
            .charge_stored_card(stored, &mut rng);
        SimTerminal::deliver(response, &mut rng)
    }

    /// Does nothing. Simulated customers respond quickly, so a request never needs to be canceled.
    fn abort_request(&self, _number: u64) {}
}
