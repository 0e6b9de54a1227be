//! Reduces the register's decisions to what a replay needs: the kind of resource, its value and the outcome.
//!
//! A request that needs several resources is recorded as one: a refund, or else its tender, or else a coupon.

use catalog::ResourceKind;
use model::{
    CardEvent, CardOperation, CardResponse, Cart, CartCommand, CartEvent, CartPhase, Command,
    Event, ItemCommand, Refusal, SaleEvent, TenderCommand, UnavailablePromotion, UnavailableReason,
};
use money::Money;
use recording::{FlightEvent, FlightOutcome, FlightRequest};
use sale::StoreQueries;

use super::FlightRecorder;

/// Tells a retry from the next customer's request. It is never written.
#[derive(Default, PartialEq)]
pub struct FlightRequestKey {
    kind: Option<ResourceKind>,
    cart: Option<model::CartId>,
    /// The command, if there is no cart yet, as when a sale is resumed.
    command: Option<Command>,
}

impl FlightRequestKey {
    fn new(kind: Option<ResourceKind>, cart: Option<&Cart>, command: &Command) -> Self {
        FlightRequestKey {
            kind,
            cart: cart.map(|cart| cart.id),
            command: cart.is_none().then(|| command.without_approvals().clone()),
        }
    }
}

/// Logs a refusal if it was caused by an outage. Resource names show only the last digits of a card or code.
pub fn log_refusal(refusal: &Refusal) {
    if let Some((what, reason)) = outage_reason(refusal) {
        tracing::warn!("refused {what}: {reason}");
    }
}

/// Returns what was refused and why, if an outage was the cause.
pub fn outage_reason(refusal: &Refusal) -> Option<(&str, &'static str)> {
    Some(match refusal {
        Refusal::Offline { what } => (&**what, "the settings forbid it while offline"),
        Refusal::RiskNeeded { what, .. } => (&**what, "it needs a manager while offline"),
        Refusal::RiskLimit { what, .. } | Refusal::LanesMissing { what, .. } => {
            (&**what, "it exceeds the offline risk limit")
        }
        Refusal::NotConfirmed { what } => (&**what, "the store did not confirm it"),
        // The name can contain whatever was typed, so it is not logged.
        Refusal::CannotCheck { .. } => ("an unknown number", "this lane may be behind"),
        Refusal::CustomersNotSynced => ("an unknown customer", "this lane may be behind"),
        Refusal::OtherStoreUnreachable { what } | Refusal::OtherStoreRiskNeeded { what, .. } => {
            (&**what, "another store did not confirm it")
        }
        Refusal::CouponUnconfirmed { .. } => ("a coupon", "head office did not confirm it"),
        Refusal::HeadOfficeUnreachable { .. } => ("a return", "head office is unreachable"),
        _ => return None,
    })
}

fn kind_of(command: &Command, cart: Option<&Cart>) -> Option<ResourceKind> {
    match command.without_approvals() {
        // The only scan that an outage refuses is that of a suspend ticket.
        Command::Item(ItemCommand::Scan { .. })
        | Command::Cart(CartCommand::Resume { .. } | CartCommand::TakeOver { .. }) => {
            Some(ResourceKind::Sale)
        }
        Command::Tender(_) if refund_minor(cart) > 0 => Some(ResourceKind::Refund),
        Command::Tender(TenderCommand::Tender { with, .. }) => {
            let resource = with.kind().properties().resource;
            resource.or_else(|| coupon_in(cart?))
        }
        Command::Tender(_) => coupon_in(cart?),
        _ => None,
    }
}

fn coupon_in(cart: &Cart) -> Option<ResourceKind> {
    let has_coupon = cart
        .terms
        .coupons
        .iter()
        .any(|it| it.single_use_id().is_some());
    (has_coupon && cart.phase == CartPhase::Selling).then_some(ResourceKind::Coupon)
}

/// Returns the value of the returns that the next tender has to reserve.
fn refund_minor(cart: Option<&Cart>) -> i64 {
    let lines = cart
        .filter(|cart| cart.phase == CartPhase::Selling)
        .into_iter()
        .flat_map(Cart::live_lines);
    let returns = lines.filter(|line| line.receipted_return().is_some());
    returns.fold(0, |sum, line| sum.saturating_add(line.refund_minor()))
}

/// Estimates what a refused tender would have paid.
fn tender_minor(
    command: &Command,
    cart: &Cart,
    total: Money,
    queries: &dyn StoreQueries,
) -> Option<i64> {
    let Command::Tender(TenderCommand::Tender { with, amount, .. }) = command.without_approvals()
    else {
        return None;
    };
    if let Some(amount) = amount {
        return Some(Money::parse(amount, total.currency()).ok()?.minor());
    }
    let due = total
        .minor()
        .saturating_sub(cart.amount_paid().map_or(0, Money::minor));
    let balance = with
        .stored_value()
        .map(|resource| queries.unspent_units(&resource));
    Some(due.min(balance.unwrap_or(due)))
}

impl FlightRecorder {
    /// Records a refusal if an outage caused it. `total` is that of the cart.
    pub fn record_refusal(
        &self,
        command: &Command,
        refusal: &Refusal,
        cart: Option<&Cart>,
        total: Option<Money>,
        queries: &dyn StoreQueries,
    ) {
        if outage_reason(refusal).is_none() {
            return;
        }

        let kind = match refusal {
            Refusal::OtherStoreRiskNeeded { .. }
            | Refusal::OtherStoreUnreachable { .. }
            | Refusal::CannotCheck { .. }
            | Refusal::CustomersNotSynced
            | Refusal::HeadOfficeUnreachable { .. } => None,
            _ => kind_of(command, cart),
        };

        let estimate = match (kind, cart.zip(total)) {
            (Some(ResourceKind::Refund), _) => refund_minor(cart),
            (Some(ResourceKind::Coupon), _) | (_, None) => 1,
            (_, Some((cart, total))) => tender_minor(command, cart, total, queries).unwrap_or(1),
        };

        let (outcome, minor) = match refusal {
            Refusal::RiskNeeded { amount, .. } | Refusal::OtherStoreRiskNeeded { amount, .. } => {
                (FlightOutcome::NeedsManager, amount.minor())
            }
            Refusal::RiskLimit { left, .. } | Refusal::LanesMissing { left, .. } => (
                FlightOutcome::Refused,
                estimate.max(left.minor().saturating_add(1)),
            ),
            _ => (FlightOutcome::Refused, estimate),
        };

        self.record_request(FlightRequestKey::new(kind, cart, command), minor, outcome);
    }

    /// Records a lookup that this lane could not answer. A tender that then fails too counts as its retry.
    pub fn record_refused_lookup(&self, cart: Option<&Cart>) {
        let key = FlightRequestKey {
            cart: cart.map(|cart| cart.id),
            ..FlightRequestKey::default()
        };
        self.record_request(key, 0, FlightOutcome::Refused);
    }

    /// Records a command if it spent a limited resource. `cart` is from before the command.
    pub fn record_success(&self, command: &Command, events: &[Event], cart: Option<&Cart>) {
        let held = events.iter().find_map(|event| match event {
            Event::Cart(CartEvent::ReservationsHeld { drawn, risk, .. }) => {
                Some((drawn, risk, kind_of(command, cart)?))
            }
            _ => None,
        });
        let Some((drawn, risk, kind)) = held else {
            return;
        };

        let key = FlightRequestKey::new(Some(kind), cart, command);
        let mut risked = risk
            .iter()
            .flat_map(|risk| &risk.taken)
            .filter(|it| it.reservation.resource.kind() == kind)
            .peekable();

        if risked.peek().is_some() {
            let is_approved = risk.as_ref().is_some_and(|risk| risk.by.is_some());
            let outcome = if is_approved {
                FlightOutcome::Approved
            } else {
                FlightOutcome::Risked
            };
            let minor = risked.map(|it| it.worth_minor).fold(0, i64::saturating_add);
            self.record_request(key, minor, outcome);
        } else if drawn
            .iter()
            .any(|it| it.reservation.resource.kind() == kind)
        {
            let minor = events.iter().find_map(|event| match (kind, event) {
                (ResourceKind::Refund, _) => Some(refund_minor(cart)),
                (ResourceKind::Coupon, _) => None,
                (_, Event::Cart(CartEvent::Tendered { tender, .. })) => {
                    Some(tender.amount().minor())
                }
                (_, Event::Sale(SaleEvent::Resumed { open, .. })) => {
                    open.amount_paid().map(Money::minor)
                }
                _ => None,
            });
            self.record_request(key, minor.unwrap_or(0), FlightOutcome::Granted);
        }
    }

    /// Records the offline card approvals that the lane accepted, and those that it reversed because of the limit.
    pub fn record_offline_cards(&self, events: &[Event]) {
        for event in events {
            let (amount, outcome) = match event {
                Event::Cart(CartEvent::Tendered { tender, .. }) if tender.is_approved_offline() => {
                    (tender.amount(), FlightOutcome::Risked)
                }
                Event::Card(CardEvent::CardResponded {
                    request,
                    response: CardResponse::Approved { .. },
                    ..
                }) if matches!(request.operation, CardOperation::Reject { .. }) => {
                    (request.operation.amount(), FlightOutcome::Refused)
                }
                _ => continue,
            };

            let key = FlightRequestKey {
                kind: Some(ResourceKind::OfflineCards),
                ..FlightRequestKey::default()
            };
            self.record_request(key, amount.minor(), outcome);
        }
    }

    /// Records a completed sale, and whether it missed an offer because the lane was offline.
    pub fn record_sale(&self, events: &[Event], unavailable: &[UnavailablePromotion]) {
        if events.iter().any(|event| event.receipt().is_some()) {
            if unavailable
                .iter()
                .any(|offer| offer.reason == UnavailableReason::Offline)
            {
                let key = FlightRequestKey {
                    kind: Some(ResourceKind::Offer),
                    ..FlightRequestKey::default()
                };
                self.record_request(key, 0, FlightOutcome::Refused);
            }
            *self.refused.lock() = None;
            self.record(FlightEvent::Sale);
        }
    }

    fn record_request(&self, key: FlightRequestKey, minor: i64, outcome: FlightOutcome) {
        let kind = key.kind;
        let request = Some(key);
        let mut refused = self.refused.lock();
        let retry = *refused == request;
        *refused = if outcome.is_refusal() { request } else { None };
        let minor = u32::try_from(minor.max(0)).unwrap_or(u32::MAX);
        self.record(FlightEvent::Request(FlightRequest {
            kind,
            minor,
            outcome,
            retry,
        }));
    }
}
