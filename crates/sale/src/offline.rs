//! Offline card payments, accepted while the acquirer cannot be reached.
//!
//! The terminal has read the card but could not have the amount approved. Within the store's limits
//! ([`catalog::OfflineCards`]) the sale is paid all the same: the store takes the risk, and the terminal, which
//! keeps the card's data, charges it later ([`Event::CardCharged`]). The payment records the terminal's
//! address, so that any lane can have it charged if this one is gone. The number of the request ensures that
//! the card is charged only once, whoever asks and however often.

use catalog::OfflineCards;
use money::Money;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::card::worded;
use crate::decide::Decision;
use crate::{
    CardAnswer, CardApproval, CardAsk, CardPaid, CardSource, CardWork, Cards, Cart, Context, Event,
    LocalTime, Receipt, Refusal, Register, Rights, Tender, rights,
};

/// How long before a person is told that a card could not be charged yet.
const TOLD_AFTER_MS: u64 = 24 * 3_600_000;

/// A card payment on a receipt whose card has not been charged yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CardStored {
    pub of: CardSource,
    pub card: CardPaid,
    /// Since when.
    pub at: LocalTime,
    /// Whether a person was told that it takes long.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub told: bool,
}

impl Receipt {
    /// Its card payments that have not been charged yet.
    pub fn cards_stored(&self) -> impl Iterator<Item = CardStored> {
        (1..)
            .zip(&self.tenders)
            .filter_map(|(tender, paid)| match paid {
                Tender::Card { card, .. } if card.approval.charge_at.is_some() => {
                    Some(CardStored {
                        of: CardSource {
                            receipt: self.id.clone(),
                            tender,
                        },
                        card: card.as_ref().clone(),
                        at: self.priced_at,
                        told: false,
                    })
                }
                _ => None,
            })
    }
}

/// The number and total of this lane's payments that have not been charged yet, including the open sale.
fn waiting(register: &Register) -> (u32, i64) {
    let cart = register.cart.iter().flat_map(|cart| &cart.tenders);
    let here = cart.filter_map(|tender| match tender {
        Tender::Card { card, .. } if card.approval.charge_at.is_some() => Some(&card.approval),
        _ => None,
    });
    let stored = register.cards.stored.values();
    let stored = stored.map(|stored| &stored.card.approval);
    stored.chain(here).fold((0, 0), |(count, sum), approval| {
        let sum = approval.amount.minor().saturating_add(sum);
        (count + 1, sum)
    })
}

/// Decides whether to accept a card that the terminal read without reaching the acquirer.
pub(crate) fn take(
    register: &Register,
    ask: &CardAsk,
    approval: Box<CardApproval>,
    ctx: &Context<'_>,
) -> CardAnswer {
    let settings = ctx.reference.settings();
    match may_take(register, ask, &approval, &settings.offline_cards) {
        Ok(()) => CardAnswer::Approved { approval },
        Err(why) => CardAnswer::Declined {
            reason: format!("the acquirer cannot be reached{why}"),
        },
    }
}

fn may_take(
    register: &Register,
    ask: &CardAsk,
    approval: &CardApproval,
    limits: &OfflineCards,
) -> Result<(), String> {
    let CardWork::Pay { amount, tip } = &ask.work else {
        return Err(String::new());
    };
    let asked = tip.map_or(*amount, |tip| *amount + tip);
    let brand = approval.brand.as_deref().unwrap_or_default();
    let floor = limits.floor_minor(brand);
    // Without a transaction id the terminal cannot be asked to charge the card later.
    if floor == 0 || approval.amount != asked || approval.transaction.id.is_empty() {
        return Err(String::new());
    }
    if asked.minor() > floor {
        let floor = Money::from_minor(floor, asked.currency());
        return Err(format!(": without it {brand} pays no more than {floor}"));
    }
    let (payments, sum) = waiting(register);
    let sum = Money::from_minor(sum.saturating_add(asked.minor()), asked.currency());
    // Lanes share the sum through `within_rights`. This check also stops a lane that is cut off from exceeding it alone.
    match payments < limits.payments_max && sum.minor() <= limits.sum_max(sum.currency()) {
        true => Ok(()),
        false => Err(": this lane has taken as much without it as it may".to_owned()),
    }
}

/// The events of an accepted card with the right to that risk, or else those of a declined one. Nothing has been charged,
/// so unlike any other answer of a terminal this one can be turned down.
pub(crate) fn within_rights(
    register: &Register,
    ask: &CardAsk,
    events: Vec<Event>,
    ctx: &Context<'_>,
) -> Vec<Event> {
    let ctx = &Context {
        rights: Rights::today(register, ctx),
        ..*ctx
    };
    rights::gate(register, events, ctx).unwrap_or_else(|_| {
        let reason =
            "the acquirer cannot be reached: the store has taken as much without it as it may"
                .to_owned();
        vec![Event::CardAnswered {
            ask: Box::new(ask.clone()),
            answer: CardAnswer::Declined { reason },
            late: false,
            at: ctx.now,
        }]
    })
}

/// Refuses to suspend a sale with a card payment that has not been charged yet, because it counts towards this
/// lane's limits.
pub(crate) fn none_stored(cart: &Cart) -> Result<(), Refusal> {
    let mut tenders = (1..).zip(&cart.tenders);
    let stored = tenders.find(|(_, tender)| tender.is_charged_later());
    match stored {
        Some((number, _)) => Err(Refusal::CardPaid { number }),
        None => Ok(()),
    }
}

impl Tender {
    /// Whether it has a card payment that has not been charged yet.
    pub fn is_charged_later(&self) -> bool {
        matches!(self, Tender::Card { card, .. } if card.approval.charge_at.is_some())
    }
}

/// Decides on the outcome of an offline payment, of this lane or of one that cannot follow it up. `Ok` may be
/// empty if the outcome is already known.
pub fn card_charged(
    register: &Register,
    stored: &CardStored,
    answer: &CardAnswer,
    ctx: &Context<'_>,
) -> Decision {
    let own = register.cards.stored.get(&stored.card.number);
    let own = own.filter(|own| own.of == stored.of);
    let stored = own.unwrap_or(stored);
    let answer = match answer.clone() {
        CardAnswer::Approved { approval } => CardAnswer::Approved {
            approval: Box::new(approval.cleaned()),
        },
        CardAnswer::Declined { reason } => CardAnswer::Declined {
            reason: worded(&reason),
        },
        CardAnswer::Doubtful { reason } => {
            let since = ctx.now.unix_ms.saturating_sub(stored.at.unix_ms);
            if stored.told || since < TOLD_AFTER_MS {
                return Ok(Vec::new());
            }
            CardAnswer::Doubtful {
                reason: worded(&reason),
            }
        }
    };
    Ok(vec![Event::CardCharged {
        stored: Box::new(stored.clone()),
        answer,
        at: ctx.now,
    }])
}

impl Cards {
    /// Records the payments of a receipt that have not been charged yet.
    pub(crate) fn store(&mut self, receipt: &Receipt) {
        let stored = receipt.cards_stored();
        self.stored
            .extend(stored.map(|stored| (stored.card.number, stored)));
    }

    /// Records the outcome of one; payments of other lanes do not concern this register.
    pub(crate) fn charged(&mut self, of: &CardSource, answer: &CardAnswer) {
        match answer {
            CardAnswer::Doubtful { .. } => {
                let mut own = self.stored.values_mut();
                if let Some(own) = own.find(|own| own.of == *of) {
                    own.told = true;
                }
            }
            CardAnswer::Approved { .. } | CardAnswer::Declined { .. } => {
                self.stored.retain(|_, own| own.of != *of);
            }
        }
    }
}
