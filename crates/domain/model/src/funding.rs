//! Funding: the payments that paid for a receipt, and the part of the receipt that can still be returned.
//!
//! A receipt's funding is a list of [`Fund`]s that adds up to the value of the lines that it sold. A return takes
//! a [`Portion`] out of that one receipt and brings the matching funds into the open sale. There, each fund is
//! either refunded or moves to the new receipt, so no refund ever depends on an earlier receipt.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use catalog::{CustomerId, TenderKind};
use money::{Money, apportion};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    CardTenderRef, CardTransaction, Line, LineTotal, Receipt, ReceiptId, Tender, is_default,
};

/// The origin of some value. It decides how the value is refunded and which items it may pay for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum FundOrigin {
    /// Cash in any currency, or a check.
    Cash,
    Card(Box<CardCharge>),
    StandaloneCard,
    Ebt,
    /// One of the store's custom tenders.
    Custom {
        kind: TenderKind,
    },
    /// `store` is the mark of the store that holds the balance, as in the next two variants.
    Account {
        store: String,
        customer: CustomerId,
    },
    GiftCard {
        store: String,
    },
    /// `points` is the number of points that paid the fund's amount.
    Points {
        store: String,
        customer: CustomerId,
        points: i64,
    },
    StoreCredit,
    Voucher,
    /// Value that is only ever refunded as store credit: a return with a gift receipt, or the part of an
    /// exchange without a receipt that could not have been refunded in cash.
    CreditOnly,
    /// A return without a receipt. `cash` marks the part that is within the store's limit for cash.
    NoReceipt {
        cash: bool,
    },
    BottleReturn,
}

/// The card charge that a refund refers to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CardCharge {
    /// The charge's tender. The receipt number includes its store mark.
    pub source: CardTenderRef,
    pub terminal: String,
    pub transaction: CardTransaction,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_four: Option<String>,
}

/// An amount of value from one origin.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Fund {
    pub origin: FundOrigin,
    /// The amount in minor units.
    pub minor: i64,
    /// The line that this fund paid for, if the origin may only pay for certain items or the line cannot be
    /// returned. The other lines share the funds without a line.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line: Option<u32>,
    /// The position of the receipt's own tender that this fund comes from, counting from 1, if the cashier has stated
    /// its kind. Correcting that tender changes this fund, and no other.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tender: Option<u32>,
    /// Whether a cashier could have made this value up. The mark stays with the value when its origin changes, as
    /// it does in an exchange or with a gift receipt.
    #[serde(default, skip_serializing_if = "is_default")]
    pub is_unverified: bool,
}

impl Fund {
    pub fn new(origin: FundOrigin, minor: i64) -> Fund {
        let is_claimed = matches!(
            origin,
            FundOrigin::BottleReturn | FundOrigin::NoReceipt { .. }
        );
        Fund {
            is_unverified: is_claimed || !origin.kind().properties().is_verifiable,
            origin,
            minor,
            line: None,
            tender: None,
        }
    }

    /// Returns `minor` of this fund, of which `left_minor` remained. Successive parts add up to exactly the
    /// points that were spent.
    pub fn part(&self, left_minor: i64, minor: i64) -> Fund {
        let mut origin = self.origin.clone();
        if let FundOrigin::Points { points, .. } = &mut origin {
            let up_to = |minor| proportion(*points, minor, self.minor);
            *points = up_to(left_minor).saturating_sub(up_to(left_minor.saturating_sub(minor)));
        }
        Fund {
            is_unverified: self.is_unverified,
            ..Fund::new(origin, minor)
        }
    }

    /// Removes up to `minor` from this fund and returns it, for use on the same receipt.
    pub fn split_off(&mut self, minor: i64) -> Fund {
        let minor = minor.min(self.minor).max(0);
        let left = self.minor - minor;
        let part = self.part(self.minor, minor);
        let rest = self.part(left, left);
        self.origin = rest.origin;
        self.minor = left;

        Fund {
            tender: self.tender,
            ..part
        }
    }

    /// Whether a receipt's fund keeps its origin when a gift is returned. Most become store credit, because somebody
    /// else paid. That would lift the restrictions of a tender that may only pay for certain items.
    pub fn survives_gift(&self) -> bool {
        match self.origin {
            FundOrigin::Ebt => !failpoints::is("gift-receipt-converts-ebt"),
            FundOrigin::Voucher => true,
            FundOrigin::Custom { .. } | FundOrigin::GiftCard { .. } => self.line.is_some(),
            _ => false,
        }
    }

    /// Adds this fund to a list, merging it with an entry that differs only in its amount.
    pub fn add_to(self, funds: &mut Vec<Fund>) {
        if self.minor == 0 {
            return;
        }
        let is_alike = |known: &&mut Fund| {
            (known.line, known.tender, known.is_unverified)
                == (self.line, self.tender, self.is_unverified)
        };
        for known in funds.iter_mut().filter(is_alike) {
            match (&mut known.origin, &self.origin) {
                (
                    FundOrigin::Points {
                        store,
                        customer,
                        points,
                    },
                    FundOrigin::Points {
                        store: other_store,
                        customer: other,
                        points: more,
                    },
                ) if store == other_store && customer == other => {
                    *points = points.saturating_add(*more);
                }
                (known, origin) if known == origin => {}
                _ => continue,
            }
            known.minor = known.minor.saturating_add(self.minor);
            return;
        }
        funds.push(self);
    }
}

/// Returns `part / whole` of `amount`, rounded toward zero. `part` is clamped to `0..=whole`.
pub fn proportion(amount: i64, part: i64, whole: i64) -> i64 {
    let whole = whole.max(1);
    let share = i128::from(amount) * i128::from(part.clamp(0, whole)) / i128::from(whole);
    i64::try_from(share).unwrap_or(amount)
}

/// Some units of one receipt, with their amounts, points and funding.
///
/// Portions add and subtract in any order, and may be negative. Equal portions have equal representations.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Portion {
    /// Ordered by line number.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub lines: Vec<LinePortion>,
    /// Pairs of an index into [`Receipt::funding`] and an amount in minor units, ordered by index.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub funds: Vec<(u32, i64)>,
}

/// Some units of one line.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct LinePortion {
    pub line: u32,
    /// The quantity in thousandths.
    pub milli: i64,
    /// Minor units, in the order of [`LineTotal::amounts_mut`] on the receipt. Trailing zeros are omitted.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub amounts: Vec<i64>,
    /// The number of units at each price in [`LineTotal::units`]. Trailing zeros are omitted.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub units: Vec<i64>,
    /// The loyalty points that the units earned.
    #[serde(skip_serializing_if = "is_default")]
    pub points: i64,
}

impl Portion {
    pub fn is_empty(&self) -> bool {
        self.lines.is_empty() && self.funds.is_empty()
    }

    pub fn line(&self, number: u32) -> Option<&LinePortion> {
        self.lines.iter().find(|own| own.line == number)
    }

    /// Returns the quantity of a line, in thousandths.
    pub fn milli(&self, line: u32) -> i64 {
        self.line(line).map_or(0, |own| own.milli)
    }

    /// Returns the amount of the fund with this index, in minor units.
    pub fn fund_minor(&self, index: u32) -> i64 {
        let found = self.funds.iter().find(|(own, _)| *own == index);
        found.map_or(0, |(_, minor)| *minor)
    }

    /// Returns the sum of all funds, in minor units.
    pub fn value_minor(&self) -> i64 {
        let amounts = self.funds.iter().map(|(_, minor)| *minor);
        amounts.fold(0, i64::saturating_add)
    }

    /// Whether more of some fund was subtracted than the portion had.
    pub fn is_overdrawn(&self) -> bool {
        self.funds.iter().any(|(_, minor)| *minor < 0)
    }

    pub fn points(&self) -> i64 {
        let points = self.lines.iter().map(|own| own.points);
        points.fold(0, i64::saturating_add)
    }

    pub fn add(&mut self, other: &Portion) {
        self.combine(other, i64::saturating_add);
    }

    pub fn subtract(&mut self, other: &Portion) {
        self.combine(other, i64::saturating_sub);
    }

    fn combine(&mut self, other: &Portion, op: fn(i64, i64) -> i64) {
        let combine_all = |own: &mut Vec<i64>, other: &[i64]| {
            own.resize(own.len().max(other.len()), 0);
            for (own, other) in own.iter_mut().zip(other) {
                *own = op(*own, *other);
            }
            while own.pop_if(|last| *last == 0).is_some() {}
        };
        let mut lines = BTreeMap::from_iter(self.lines.drain(..).map(|own| (own.line, own)));
        for other in &other.lines {
            let own = lines.entry(other.line).or_default();
            own.line = other.line;
            own.milli = op(own.milli, other.milli);
            own.points = op(own.points, other.points);
            combine_all(&mut own.amounts, &other.amounts);
            combine_all(&mut own.units, &other.units);
        }
        self.lines.extend(lines.into_values().filter(|own| {
            own.milli != 0 || own.points != 0 || !own.amounts.is_empty() || !own.units.is_empty()
        }));
        let mut funds = BTreeMap::from_iter(self.funds.drain(..));
        for (index, minor) in &other.funds {
            let own = funds.entry(*index).or_default();
            *own = op(*own, *minor);
        }
        self.funds
            .extend(funds.into_iter().filter(|(_, minor)| *minor != 0));
    }
}

/// The value of a return line, and its origins.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ReturnFunding {
    /// The part of the original receipt that the line takes. Empty for a return without a receipt.
    #[serde(skip_serializing_if = "Portion::is_empty")]
    pub taken: Portion,
    /// The funds that the line brings into the sale. They add up to its refund.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub funds: Vec<Fund>,
}

impl LineTotal {
    /// Returns every amount that is divided among the line's units, in a fixed order.
    pub fn amounts_mut(&mut self) -> Vec<&mut Money> {
        let mut all = vec![
            &mut self.extended,
            &mut self.tax,
            &mut self.discount,
            &mut self.deposit,
        ];
        all.extend(self.promotions.iter_mut().map(|off| &mut off.amount));
        for part in &mut self.tax_detail.parts {
            all.extend([&mut part.taxable, &mut part.amount]);
        }
        all.extend(&mut self.tax_detail.ebt_paid);
        for tax in &mut self.tax_detail.split {
            all.extend([&mut tax.taxable, &mut tax.amount]);
            all.extend(
                (tax.parts.iter_mut()).flat_map(|part| [&mut part.taxable, &mut part.amount]),
            );
        }
        all
    }

    /// Returns the amount paid for `line` in minor units, including its deposit and added tax.
    pub fn value_minor(&self, line: &Line) -> i64 {
        let parts = [self.extended, self.deposit, self.added_tax(&line.tax)];
        let sum = parts.map(Money::minor).into_iter();
        sum.fold(0, i64::saturating_add)
            .saturating_sub(self.discount.minor())
    }
}

impl Receipt {
    /// Returns the funds that paid for the lines that this receipt sold. Most receipts do not store them,
    /// because they equal [`Receipt::payments`].
    pub fn funding(&self) -> Vec<Fund> {
        match &self.detail.funding {
            Some(funds) => funds.clone(),
            None => self.payments(),
        }
    }

    /// Returns the receipt's own payments after change. Refunds are not included.
    pub fn payments(&self) -> Vec<Fund> {
        if self.totals.total.minor() <= 0 {
            return Vec::new();
        }
        let mut funds = Vec::new();
        let mut cash = self.change.minor().saturating_neg();
        for (number, tender) in (1..).zip(&self.tenders) {
            let minor = tender.amount().minor();
            let is_unverified = !tender.is_verified();
            match self.origin(number, tender) {
                FundOrigin::Cash if !is_unverified => cash = cash.saturating_add(minor),
                origin => funds.push(Fund {
                    is_unverified,
                    tender: Tender::stated(&tender.kind(), tender.amount()).map(|_| number),
                    ..Fund::new(origin, minor.max(0))
                }),
            }
        }
        // Change beyond the cash tendered came from overpaying with the last tender.
        for fund in funds.iter_mut().rev() {
            cash = cash.saturating_add(fund.split_off(cash.saturating_neg()).minor);
        }
        let mut merged = Vec::new();
        for fund in funds {
            fund.add_to(&mut merged);
        }

        // Change and rounding belong to the last cash payment.
        let mut cash = Fund::new(FundOrigin::Cash, cash.max(0));
        let mut handed = Vec::from_iter((1..).zip(&self.tenders));
        handed.retain(|(_, tender)| tender.is_cash());
        let last = handed.pop();
        for (number, tender) in handed {
            cash.tender = Some(number);
            cash.split_off(tender.amount().minor()).add_to(&mut merged);
        }
        cash.tender = last.map(|(number, _)| number);
        cash.add_to(&mut merged);

        merged
    }

    fn origin(&self, number: u32, tender: &Tender) -> FundOrigin {
        let store = || self.detail.store.clone();
        match tender {
            Tender::Cash { .. }
            | Tender::Rounding { .. }
            | Tender::ForeignCash { .. }
            | Tender::Check { .. } => FundOrigin::Cash,
            Tender::Card { card, .. } => FundOrigin::Card(Box::new(CardCharge {
                source: CardTenderRef {
                    receipt: self.full_code().into(),
                    tender: number,
                },
                terminal: card.terminal.clone(),
                transaction: card.approval.transaction.clone(),
                last_four: card.approval.last_four.clone(),
            })),
            Tender::StandaloneCard { .. } => FundOrigin::StandaloneCard,
            Tender::Ebt { .. } => FundOrigin::Ebt,
            Tender::Custom { kind, .. } => FundOrigin::Custom { kind: kind.clone() },
            Tender::Account { customer, .. } => FundOrigin::Account {
                store: store(),
                customer: customer.clone(),
            },
            Tender::GiftCard { .. } => FundOrigin::GiftCard { store: store() },
            Tender::Points {
                customer, points, ..
            } => FundOrigin::Points {
                store: store(),
                customer: customer.clone(),
                points: *points,
            },
            Tender::StoreCredit { .. } => FundOrigin::StoreCredit,
            Tender::Voucher { .. } => FundOrigin::Voucher,
        }
    }

    /// Returns the lines that this receipt sold, as opposed to returned, with their amounts.
    pub fn sold_lines(&self) -> impl Iterator<Item = (&Line, &LineTotal)> {
        let lines = self.lines.iter().zip(&self.totals.lines);
        lines.filter(|(line, _)| line.detail.returned.is_none())
    }

    /// Returns everything that this receipt sold, before any returns.
    pub fn whole_portion(&self) -> Portion {
        let lines = self.sold_lines().zip(self.points_by_line());
        let lines = lines.map(|((line, total), points)| LinePortion {
            line: line.number,
            milli: line.quantity.milli(),
            amounts: (total.clone().amounts_mut().iter())
                .map(|amount| amount.minor())
                .collect(),
            units: total.units.iter().map(|at| at.count.into()).collect(),
            points,
        });
        let funds = (0..).zip(self.funding().into_iter().map(|fund| fund.minor));
        let mut whole = Portion::default();
        whole.add(&Portion {
            lines: lines.collect(),
            funds: funds.collect(),
        });
        whole
    }

    /// Divides each promotion's points among the sold lines that earned them, by price. Gift cards and account
    /// payments earn none.
    fn points_by_line(&self) -> Vec<i64> {
        let sold = Vec::from_iter(self.sold_lines());
        let mut sums = vec![0_i64; sold.len()];
        for award in &self.totals.points {
            let (places, weights): (Vec<usize>, Vec<i64>) = (sold.iter().enumerate())
                .filter(|(_, (line, _))| {
                    !line.is_non_merchandise() || failpoints::is("gift-card-dilutes-points")
                })
                .filter(|(_, (line, _))| {
                    award.lines.is_empty() || award.lines.contains(&line.number)
                })
                .map(|(place, (_, total))| {
                    let net = total
                        .extended
                        .minor()
                        .saturating_sub(total.discount.minor());
                    (place, net.max(0))
                })
                .unzip();
            let points = Money::from_minor(award.points.max(0), self.change.currency());
            for (place, part) in places.into_iter().zip(apportion(points, &weights)) {
                sums[place] = sums[place].saturating_add(part.minor());
            }
        }
        sums
    }

    /// Returns the portions that this receipt's returns take from earlier receipts, by local receipt id.
    pub fn portions_taken(&self) -> BTreeMap<&ReceiptId, Portion> {
        portions_taken(&self.lines)
    }
}

/// Returns the portions that these lines take from earlier receipts, by local receipt id.
pub fn portions_taken<'a>(
    lines: impl IntoIterator<Item = &'a Line>,
) -> BTreeMap<&'a ReceiptId, Portion> {
    let mut all: BTreeMap<&ReceiptId, Portion> = BTreeMap::new();
    for line in lines {
        let (Some(of), Some((receipt, number, milli))) =
            (&line.detail.returned, line.receipted_return())
        else {
            continue;
        };
        // The line's own number and quantity take precedence, so that no entry can return units for free.
        let mut taken = of.funding.taken.clone();
        taken.lines = vec![LinePortion {
            line: number,
            milli,
            ..taken.line(number).cloned().unwrap_or_default()
        }];
        all.entry(receipt).or_default().add(&taken);
    }
    all
}

impl FundOrigin {
    /// Returns the origin of a payment that the cashier states. See [`crate::Tender::stated`].
    pub(crate) fn of_stated(kind: &TenderKind) -> FundOrigin {
        match kind {
            TenderKind::Cash => FundOrigin::Cash,
            TenderKind::StandaloneCard => FundOrigin::StandaloneCard,
            kind => FundOrigin::Custom { kind: kind.clone() },
        }
    }

    /// Returns the charge, if this is a payment at a connected card terminal.
    pub fn charge(&self) -> Option<&CardCharge> {
        match self {
            FundOrigin::Card(charge) => Some(charge),
            _ => None,
        }
    }

    /// Returns the kind of tender whose properties apply to this origin.
    pub fn kind(&self) -> TenderKind {
        match self {
            Self::Cash | Self::BottleReturn | Self::NoReceipt { cash: true } => TenderKind::Cash,
            Self::StoreCredit | Self::CreditOnly | Self::NoReceipt { cash: false } => {
                TenderKind::StoreCredit
            }
            Self::Card(_) => TenderKind::Card,
            Self::StandaloneCard => TenderKind::StandaloneCard,
            Self::Ebt => TenderKind::Ebt,
            Self::Custom { kind } => kind.clone(),
            Self::Account { .. } => TenderKind::Account,
            Self::GiftCard { .. } => TenderKind::GiftCard,
            Self::Points { .. } => TenderKind::Points,
            Self::Voucher => TenderKind::Voucher,
        }
    }

    /// Whether this is a payment that the customer made, as opposed to value that the store granted.
    pub fn is_payment(&self) -> bool {
        !matches!(
            self,
            FundOrigin::CreditOnly | FundOrigin::NoReceipt { .. } | FundOrigin::BottleReturn
        )
    }

    /// Orders funds for spending: cash, then returns without a receipt, then the reverse of the refund order. The part
    /// of a return without a receipt that is not refundable in cash goes first, so that the rest stays refundable.
    pub fn spending_order(&self) -> (u8, Reverse<u8>) {
        let rank = match self {
            FundOrigin::Cash => 0,
            FundOrigin::BottleReturn => 1,
            FundOrigin::NoReceipt { cash } => 2 + u8::from(*cash),
            _ => 4,
        };
        (rank, Reverse(self.kind().properties().refund_order))
    }

    /// Returns the origin that a fund has once it has paid for an item.
    pub fn settled(self) -> FundOrigin {
        match self {
            FundOrigin::BottleReturn | FundOrigin::NoReceipt { cash: true } => FundOrigin::Cash,
            FundOrigin::NoReceipt { cash: false } => failpoints::instead(
                "exchange-lifts-cash-limit",
                FundOrigin::Cash,
                FundOrigin::CreditOnly,
            ),
            origin => origin,
        }
    }

    /// Returns the kind that refunds this origin in the store with this mark. A balance in another store's
    /// ledger is refunded as store credit.
    pub fn refund_kind(&self, mark: &str) -> TenderKind {
        match self {
            FundOrigin::Account { store, .. }
            | FundOrigin::GiftCard { store }
            | FundOrigin::Points { store, .. }
                if store != mark =>
            {
                TenderKind::StoreCredit
            }
            _ => self.kind().refund_kind(),
        }
    }

    /// Returns this origin's place in the refund order, in the store with this mark.
    pub fn refund_order(&self, mark: &str) -> u8 {
        self.refund_kind(mark).properties().refund_order
    }
}
