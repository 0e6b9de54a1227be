//! A lane's simulated card terminal, which persists across lane restarts. Requests are idempotent: each has a
//! number, is executed once, and gets the same response when repeated.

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
/// The fraction of responses that are lost between the terminal and the lane.
const LOST_PERMILLE: u64 = 60;
/// How long a customer takes to present a card, in milliseconds.
const RESPONSE_MS: (u64, u64) = (100, 3_000);

/// A store's terminals, by lane name.
pub type Terminals = Mutex<BTreeMap<String, Arc<SimTerminal>>>;

pub struct SimTerminal {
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
    ) -> SimTerminal {
        let name = format!("terminal-of-{lane_name}");
        SimTerminal {
            rng: rng.fork(&name),
            name,
            timeline,
            accounts,
            responses: Mutex::default(),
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

    /// Executes a request that has not been seen before.
    fn execute(&self, request: &CardRequest, rng: &mut SimRng) -> CardResponse {
        let transaction = CardTransaction {
            id: format!("{}/{}", self.name, request.number),
            time: self.timeline.elapsed_ms().to_string(),
        };
        match &request.operation {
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
        amount: tip.map_or(amount, |tip| amount + tip),
        tip,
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
        if let Some((first, all)) = request.inherited.as_ref().zip(self.all.upgrade()) {
            let all = all.lock().unwrap_or_else(PoisonError::into_inner);
            let there = all
                .values()
                .find(|other| Some(&other.name) == request.route.as_ref())
                .expect("the route names a known terminal");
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

    /// Always declines. The simulated terminal is never offline, so it has no stored payments to charge.
    fn charge_offline(&self, _stored: &OfflineCardPayment) -> BoxFuture<'static, CardResponse> {
        Box::pin(ready(CardResponse::Declined {
            reason: "the terminal has no such stored payment".to_owned(),
        }))
    }

    /// Does nothing. Simulated customers respond quickly, so a request never needs to be canceled.
    fn abort_request(&self, _number: u64) {}
}
