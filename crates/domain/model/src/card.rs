//! Card payments: requests to the terminal, its responses, and offline payments.

use std::collections::BTreeMap;

use catalog::{EmployeeId, code_contains_card_data};
use money::Money;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    BearerCode, BusinessDay, CartId, InheritedCardRequest, LocalTime, Receipt, ReceiptId, Tender,
    truncate_text,
};

/// The maximum number of deferred card requests that the lane keeps retrying. Older requests are left to
/// manual review.
pub const DEFERRED_CARDS_MAX: usize = 100;

/// The maximum number of lines in a card slip, and the maximum length of each line. Real slips stay well
/// below these limits.
const SLIP_LINES_MAX: usize = 60;
const SLIP_CHARS_MAX: usize = 60;

/// The terminal's identifier for a transaction.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CardTransaction {
    pub id: String,
    /// The timestamp in the terminal's own format.
    pub time: String,
}

/// A reference to a card tender on a receipt.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
pub struct CardTenderRef {
    pub receipt: ReceiptId,
    /// The 1-based position among the receipt's tenders.
    pub tender: u32,
}

/// An operation for the card terminal to perform. All amounts are positive.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum CardOperation {
    /// Charge `amount` plus the tip to a card.
    Pay {
        amount: Money,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        tip: Option<Money>,
    },
    /// Refund an earlier payment by reference. The card is only presented if the terminal requires it.
    Refund {
        amount: Money,
        /// The tip and surcharge to refund.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        tip: Option<Money>,
        /// The original tender, if it is on a receipt.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        source: Option<CardTenderRef>,
        /// The charge's 1-based position among the open sale's tenders, if this refund pays back a
        /// prepayment that could not be reversed.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        tender: Option<u32>,
        original: CardTransaction,
        /// The terminal that made the original charge, if it differs from this one.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        charged_at: Option<String>,
        /// The last four digits of the card that paid.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        last_four: Option<String>,
    },
    /// Reverse a whole charge.
    Reverse {
        amount: Money,
        original: CardTransaction,
        /// The charge's 1-based position among the open sale's tenders. `None` if the lane only learned of
        /// the charge after deferring its request.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        tender: Option<u32>,
        /// The original tender, if this reversal is part of voiding a receipt.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        source: Option<CardTenderRef>,
    },
    /// Reverse an offline approval that exceeds the store's limit. If the terminal refuses, `card` pays
    /// `amount` toward the open sale after all.
    Reject {
        amount: Money,
        card: Box<CardPayment>,
        /// The message for the cashier once the approval is reversed.
        reason: String,
    },
}

impl CardOperation {
    pub fn amount(&self) -> Money {
        match self {
            CardOperation::Pay { amount, .. }
            | CardOperation::Refund { amount, .. }
            | CardOperation::Reverse { amount, .. } => *amount,
            CardOperation::Reject { card, .. } => card.approval.amount,
        }
    }

    /// Returns the charge that a refund or reversal pays back.
    pub fn original(&self) -> Option<&CardTransaction> {
        match self {
            CardOperation::Refund { original, .. } | CardOperation::Reverse { original, .. } => {
                Some(original)
            }
            CardOperation::Pay { .. } | CardOperation::Reject { .. } => None,
        }
    }

    /// Whether this is a refund or a reversal. Once deferred, it counts as made, and the lane completes it.
    pub fn pays_back(&self) -> bool {
        self.original().is_some()
    }

    /// Returns the tender on an earlier receipt that this operation pays back.
    pub fn source(&self) -> Option<&CardTenderRef> {
        match self {
            CardOperation::Refund { source, .. } | CardOperation::Reverse { source, .. } => {
                source.as_ref()
            }
            CardOperation::Pay { .. } | CardOperation::Reject { .. } => None,
        }
    }

    /// Returns the amount that moves on the card, which includes any tip that the request names.
    pub fn total(&self) -> Money {
        match self {
            CardOperation::Pay {
                amount,
                tip: Some(tip),
            }
            | CardOperation::Refund {
                amount,
                tip: Some(tip),
                ..
            } => *amount + *tip,
            _ => self.amount(),
        }
    }

    /// Whether this is a reversal that no cashier will ask for again, so that the lane must retry it until it has reached
    /// the terminal.
    pub fn is_unattended(&self) -> bool {
        matches!(
            self,
            CardOperation::Reject { .. }
                | CardOperation::Reverse {
                    tender: None,
                    source: None,
                    ..
                }
        )
    }

    /// Returns the transaction that this operation reverses in full.
    pub fn reversed(&self) -> Option<&CardTransaction> {
        match self {
            CardOperation::Pay { .. } | CardOperation::Refund { .. } => None,
            CardOperation::Reverse { original, .. } => Some(original),
            CardOperation::Reject { card, .. } => Some(&card.approval.transaction),
        }
    }
}

/// A request to the card terminal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CardRequest {
    /// The request's sequence number on this lane, starting at 1. Never reused.
    pub number: u64,
    /// The merchant reference, which is unique across a chain. The acquirer's webhooks and reports carry it.
    pub reference: String,
    pub cart: CartId,
    /// The terminal's name.
    pub terminal: String,
    /// The address at which other lanes can reach the terminal.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub route: Option<String>,
    /// Set if another lane made the original request. The terminal is then asked for the outcome instead of
    /// repeating the operation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inherited: Option<InheritedCardRequest>,
    /// The provider's id for the payment, if it issues one in advance. See [`crate::CardEvent::CardIntentCreated`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub intent: Option<String>,
    pub operation: CardOperation,
    pub by: EmployeeId,
    pub at: LocalTime,
}

impl CardRequest {
    /// Returns the payment that results from this request's approval.
    pub fn to_payment(&self, approval: CardApproval) -> CardPayment {
        CardPayment {
            number: self.number,
            reference: self.reference.clone(),
            terminal: self.terminal.clone(),
            route: self.route.clone(),
            approval,
            refund_of: None,
            over_limit: false,
        }
    }

    /// Returns the meaning of `response` to the cashier. The successful reversal of an approval over the limit is
    /// a declined payment, and its failure is an approved one.
    pub fn outcome(&self, response: &CardResponse) -> CardResponse {
        match (&self.operation, response) {
            (CardOperation::Reject { reason, .. }, CardResponse::Approved { .. }) => {
                let reason = reason.clone();
                CardResponse::Declined {
                    reason,
                    cause: DeclineCause::Other,
                }
            }
            (CardOperation::Reject { card, .. }, CardResponse::Declined { .. }) => {
                let approval = Box::new(card.approval.clone());
                CardResponse::Approved { approval }
            }
            _ => response.clone(),
        }
    }
}

/// The details of a transaction that the terminal approved.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CardApproval {
    /// The total amount charged or refunded, including the tip and cash back.
    pub amount: Money,
    /// The cash that the cardholder asked for at the terminal, which the cashier hands over.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cash_back: Option<Money>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tip: Option<Money>,
    pub transaction: CardTransaction,
    pub brand: Option<String>,
    /// The last four digits of the card's number.
    pub last_four: Option<String>,
    /// The acquirer's token for the card.
    pub token: Option<String>,
    pub approval_code: Option<String>,
    /// Whether the terminal approved the transaction without the acquirer. The terminal forwards it later by
    /// itself, and the acquirer may then decline it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub offline: bool,
    /// The store's copy of the terminal's slip, line by line.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub slip: Vec<String>,
    /// The customer's copy, line by line.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub customer_slip: Vec<String>,
    /// Whether the cardholder must sign the store's copy.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub signature: bool,
}

impl CardApproval {
    /// Returns an online approval without any details of the card.
    pub fn new(amount: Money, transaction: CardTransaction) -> CardApproval {
        CardApproval {
            amount,
            cash_back: None,
            tip: None,
            transaction,
            brand: None,
            last_four: None,
            token: None,
            approval_code: None,
            offline: false,
            slip: Vec::new(),
            customer_slip: Vec::new(),
            signature: false,
        }
    }

    /// Removes anything that looks like a card number and truncates long text.
    pub fn sanitized(mut self) -> CardApproval {
        let clean = |text: &mut Option<String>| {
            text.take_if(|text| code_contains_card_data(text));
            *text = text.as_deref().map(truncate_text);
        };
        clean(&mut self.brand);
        clean(&mut self.token);
        clean(&mut self.approval_code);
        self.tip = self.tip.filter(|tip| tip.minor() > 0 && *tip < self.amount);

        // Never pay out cash that the card was not charged for.
        let charged = self
            .amount
            .minor()
            .saturating_sub(self.tip.map_or(0, Money::minor));
        self.cash_back = self
            .cash_back
            .filter(|cash| (1..=charged).contains(&cash.minor()));
        self.last_four = self
            .last_four
            .filter(|digits| digits.len() == 4 && digits.bytes().all(|b| b.is_ascii_digit()));
        for slip in [&mut self.slip, &mut self.customer_slip] {
            slip.truncate(SLIP_LINES_MAX);
            slip.retain(|line| !code_contains_card_data(line));
            for line in slip {
                *line = line.chars().take(SLIP_CHARS_MAX).collect();
            }
        }
        self.transaction.id = escape_transaction_id(&self.transaction.id);
        if catalog::contains_card_data(&self.transaction.time) {
            self.transaction.time.clear();
        }
        self.transaction.time = truncate_text(&self.transaction.time);
        self
    }
}

/// The separator inserted into a transaction id that looks like a card number. No terminal uses this
/// character in its ids.
const ID_SEPARATOR: char = '~';

/// Converts a transaction id to its stored form. If the id happens to look like a card number, a separator is
/// inserted into it.
pub(crate) fn escape_transaction_id(id: &str) -> String {
    let mut id = truncate_text(id);
    if code_contains_card_data(&id) && id.is_ascii() {
        id.insert(id.len() / 2, ID_SEPARATOR);
    }
    id
}

impl CardTransaction {
    /// Returns the transaction id in the terminal's original form.
    pub fn original_id(&self) -> String {
        self.id.replace(ID_SEPARATOR, "")
    }
}

/// The outcome of a card request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum CardResponse {
    /// The operation succeeded.
    Approved { approval: Box<CardApproval> },
    /// The operation definitely failed.
    Declined {
        reason: String,
        #[serde(default, skip_serializing_if = "crate::is_default")]
        cause: DeclineCause,
    },
    /// The terminal did not report the outcome, so the operation may have succeeded.
    Unknown { reason: String },
}

/// The reason that an operation failed, as far as it decides what to do next.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum DeclineCause {
    /// The card was refused, so another card may work.
    Issuer,
    /// The terminal or its provider cannot be reached, so a standalone terminal may work.
    Unreachable,
    /// The terminal or the store failed to take the card.
    #[default]
    Other,
}

/// A card payment, or a refund if the tender's amount is negative.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CardPayment {
    /// The request's sequence number on the lane.
    pub number: u64,
    /// See [`CardRequest::reference`].
    pub reference: String,
    pub terminal: String,
    /// See [`CardRequest::route`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub route: Option<String>,
    /// The terminal's approval. Its amount includes the tip, whereas the tender's amount does not.
    pub approval: CardApproval,
    /// The tender that was refunded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refund_of: Option<CardTenderRef>,
    /// Whether this offline approval exceeded the store's limit, and stands because it could not be reversed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub over_limit: bool,
}

impl CardPayment {
    /// Returns the tip that the cardholder added to the amount due.
    pub fn tip(&self) -> Option<Money> {
        self.approval.tip
    }
}

/// Returns the text with which all of a store's merchant references begin.
pub fn merchant_reference_prefix(store: crate::StoreId) -> String {
    format!("S{}-", store.short())
}

/// A card request that is in flight or was deferred for manual review.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PendingCardRequest {
    pub request: CardRequest,
    /// The reason the outcome is unknown, if the terminal could not report it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unknown_reason: Option<String>,
    /// Whether the cashier has asked to cancel the request.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub canceled: bool,
    /// The lanes that were switched off when the request was deferred, each with the next sequence number of its journal.
    /// Such a lane cannot know of the request until it starts again, which extends its journal.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lanes_off: Vec<(crate::LaneId, u64)>,
}

/// The register's state for card payments.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct CardState {
    /// The number of the last request.
    pub last_number: u64,
    /// The request that the open sale is waiting for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_flight: Option<Box<PendingCardRequest>>,
    /// Deferred requests from earlier sales, keyed by request number. Their outcome is still unknown.
    #[schemars(extend("maxProperties" = DEFERRED_CARDS_MAX))]
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub deferred: BTreeMap<u64, PendingCardRequest>,

    /// Whether this lane's terminal gave its last approval of the day without reaching the bank.
    #[serde(skip_serializing_if = "crate::is_default")]
    pub is_offline: bool,
    /// The last response, for display.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_response: Option<CardResponse>,
}

impl CardState {
    /// Returns the request with this number if its outcome is still unknown.
    pub fn pending_request(&self, number: u64) -> Option<&PendingCardRequest> {
        let open = self.in_flight.as_deref();
        let open = open.filter(|open| open.request.number == number);
        open.or_else(|| self.deferred.get(&number))
    }

    pub fn defer_request(&mut self, open: PendingCardRequest) {
        self.deferred.insert(open.request.number, open);
        while self.deferred.len() > DEFERRED_CARDS_MAX {
            self.deferred.pop_first();
        }
    }

    pub fn record_response(&mut self, number: u64, response: &CardResponse) {
        let in_flight = self.in_flight.as_deref_mut();
        let in_flight = in_flight.filter(|open| open.request.number == number);
        if let Some(open) = &in_flight {
            self.last_response = Some(open.request.outcome(response));
            if let (CardOperation::Pay { .. }, CardResponse::Approved { approval }) =
                (&open.request.operation, response)
            {
                self.is_offline = approval.offline;
            }
        }

        match (response, in_flight) {
            (CardResponse::Unknown { reason }, Some(open)) => {
                open.unknown_reason = Some(reason.clone())
            }
            (CardResponse::Unknown { .. }, None) => {}
            (_, Some(_)) => self.in_flight = None,
            (_, None) => drop(self.deferred.remove(&number)),
        }
    }
}

/// An offline card payment that appears on a receipt but has not been charged yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OfflineCardPayment {
    pub source: CardTenderRef,
    pub card: CardPayment,
    /// The time of the sale.
    pub at: LocalTime,
    pub day: BusinessDay,
}

impl OfflineCardPayment {
    /// Returns a change in the amounts of this payment that are lost and no longer pending, both in minor units.
    pub fn write_off(&self, lost_minor: i64, resolved_minor: i64) -> crate::CardWriteOff {
        crate::CardWriteOff {
            reference: self.card.reference.clone(),
            terminal: self.card.terminal.clone(),
            paid_on: self.day,
            amount: Money::from_minor(lost_minor, self.card.approval.amount.currency()),
            resolved_minor,
        }
    }
}

impl Receipt {
    /// Returns the amounts that the card tender with this 1-based position has loaded onto gift cards, in minor units.
    pub fn gift_card_loads(&self, tender: u32) -> Vec<(BearerCode, i64)> {
        let mut funds = self.funding();
        funds.retain(|fund| {
            fund.origin.charge().is_some_and(|charge| {
                charge.source.tender == tender && *charge.source.receipt == *self.full_code()
            })
        });

        let loads = funds.into_iter().filter_map(|fund| {
            let line = self
                .lines
                .iter()
                .find(|line| Some(line.number) == fund.line)?;
            Some((line.detail.gift_card.clone()?, fund.minor))
        });
        loads.collect()
    }

    /// Returns this receipt's card payments that were approved offline.
    pub fn offline_card_payments(&self) -> impl Iterator<Item = OfflineCardPayment> {
        let tenders = (1..).zip(&self.tenders);
        let offline = tenders.filter(|(_, paid)| paid.is_approved_offline());
        offline.filter_map(|(tender, paid)| {
            Some(OfflineCardPayment {
                source: CardTenderRef {
                    receipt: self.id.clone(),
                    tender,
                },
                card: paid.card()?.clone(),
                at: self.priced_at,
                day: self.day,
            })
        })
    }
}

impl Tender {
    /// Whether the store knows that this tender is worth its amount.
    pub fn is_verified(&self) -> bool {
        self.kind().properties().is_verifiable && !self.is_approved_offline()
    }

    /// Whether this is a card payment, not a refund, that the terminal approved without the acquirer.
    pub fn is_approved_offline(&self) -> bool {
        !self.amount().is_negative() && self.card().is_some_and(|card| card.approval.offline)
    }
}
