//! Follows customers' money through receipts, returns and refunds (guarantee P11).
//!
//! Tenders enter receipts, pass through returned items and leave as refunds. A history is correct if some
//! allocation of its tenders explains every purchase and refund without breaking a tender's rules. The check
//! accepts any such allocation, so it does not depend on the order in which a register draws on tenders.
//!
//! The input is plain data: the items and tenders printed on receipts, and the card terminals' own log. The
//! check never reads a receipt's funding or postings. All amounts are in cents.

mod allocation;
mod observe;
mod simplex;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use itertools::{Itertools, chain};

use crate::scenario::Cents;
pub use observe::RecordedRisks;

/// The kind of a tender, which determines what it may pay for and how it is refunded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::Display)]
#[strum(serialize_all = "lowercase")]
pub enum TracedKind {
    Cash,
    Card,
    #[strum(to_string = "EBT")]
    Ebt,
    #[strum(to_string = "gift card")]
    GiftCard,
    #[strum(to_string = "store credit")]
    StoreCredit,
    Voucher,
    Account,
    Points,
    /// A standalone terminal or a custom tender.
    #[strum(to_string = "tender")]
    Other,
}

/// A payment, or a refund if the amount is negative.
#[derive(Clone, Debug)]
pub struct TracedTender {
    pub kind: TracedKind,
    /// The card transaction, the bearer code or the customer, if the kind has one.
    pub reference: String,
    pub minor: i64,
}

/// The restricted tenders that may pay for an item.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Eligibility {
    EbtAndVouchers,
    Vouchers,
    Neither,
}

/// A line that a customer bought.
#[derive(Clone, Debug)]
pub struct TracedLine {
    pub number: u32,
    pub item: String,
    pub eligibility: Eligibility,
    /// The quantity in thousandths.
    pub milli: i64,
    /// The price paid, including tax and bottle deposit.
    pub minor: i64,
    /// The gift card or account that the line pays into. Only a void takes such a line back.
    pub loads: Option<(TracedKind, String)>,
}

/// A quantity that a customer returned with a receipt.
#[derive(Clone, Debug)]
pub struct TracedReturn {
    pub receipt: String,
    pub line: u32,
    pub milli: i64,
    /// The value that the store gave for it.
    pub minor: i64,
    pub has_gift_receipt: bool,
}

/// A receipt as its customer saw it.
#[derive(Clone, Debug, Default)]
pub struct TracedSale {
    /// The receipt's number, which is unique across stores.
    pub id: String,
    pub store: String,
    pub bought: Vec<TracedLine>,
    pub returned: Vec<TracedReturn>,
    /// The value of the items returned without a receipt.
    pub unreceipted_minor: i64,
    pub bottles_minor: i64,
    /// The tenders. Cash is net of change and rounding.
    pub tenders: Vec<TracedTender>,
    /// The tips, surcharges and cash back that cards paid on top of their tenders.
    pub card_extras_minor: i64,
    pub is_void: bool,
    /// Whether a manager allowed a refund to any tender.
    pub is_overridden: bool,
    /// Whether the store recorded the risk that this sale's items are refunded twice.
    pub has_refund_risk: bool,
    /// Whether the store recorded any risk for this sale.
    pub has_risk: bool,
}

/// The transactions that card terminals carried out.
#[derive(Clone, Debug, Default)]
pub struct TerminalLog {
    by_id: BTreeMap<String, TerminalTransaction>,
    /// The charges that were reversed.
    reversed: BTreeSet<String>,
    /// The offline approvals that the acquirer declined. Neither they nor their refunds move money.
    pub declined: BTreeSet<String>,
}

#[derive(Clone, Debug)]
struct TerminalTransaction {
    /// Negative for a refund or a reversal.
    minor: i64,
    /// The charge that this transaction pays back.
    charge: Option<String>,
}

impl TerminalLog {
    pub fn record_charge(&mut self, id: &str, minor: i64) {
        let charge = None;
        self.by_id
            .insert(id.to_owned(), TerminalTransaction { minor, charge });
    }

    /// Records a refund or a reversal of `charge`. `minor` is positive.
    pub fn record_refund(&mut self, id: &str, charge: &str, minor: i64) {
        let minor = -minor;
        let charge = Some(charge.to_owned());
        self.by_id
            .insert(id.to_owned(), TerminalTransaction { minor, charge });
    }

    pub fn merge(&mut self, other: TerminalLog) {
        self.by_id.extend(other.by_id);
        self.reversed.extend(other.reversed);
        self.declined.extend(other.declined);
    }

    /// Checks that a total equals the charges minus the refunds, which is what the bank pays the store.
    pub fn compare(&self, what: &str, minor: i64) -> TrailVerdict {
        let net: i64 = self
            .by_id
            .iter()
            .filter(|(id, _)| !self.declined.contains(self.charge_of(id)))
            .map(|(_, transaction)| transaction.minor)
            .sum();
        if net == minor {
            return Ok(());
        }
        Err(format!(
            "the terminals took {net} cents, but {what} add up to {minor}"
        ))
    }

    /// Returns the charge that a transaction pays back, or the transaction itself if it is a charge.
    fn charge_of<'a>(&'a self, id: &'a str) -> &'a str {
        let charge = self.by_id.get(id).and_then(|found| found.charge.as_deref());
        charge.unwrap_or(id)
    }
}

/// Everything that customers paid and received.
#[derive(Clone, Debug, Default)]
pub struct MoneyTrail {
    /// The receipts, each after those that it returns items from.
    pub sales: Vec<TracedSale>,
    pub terminals: TerminalLog,
    /// The most that one sale may refund in cash for items without a receipt.
    pub unreceipted_cash_max_minor: i64,
}

/// The result of a check. An error explains the fault in business terms.
pub type TrailVerdict = Result<(), String>;

impl MoneyTrail {
    /// Checks that every refund is explained by what was paid.
    pub fn check(&self) -> TrailVerdict {
        let groups = self.related_sales()?;
        for sales in &groups {
            (self.check_group(sales)).map_err(|fault| self.shrink(sales.clone(), fault))?;
        }
        self.check_cards(&groups)
    }

    fn check_group(&self, sales: &[&TracedSale]) -> TrailVerdict {
        check_totals(sales)?;
        check_lines(sales)?;
        allocation::check(self, sales)
    }

    /// Describes a fault with only the sales that are needed to show it.
    fn shrink(&self, mut sales: Vec<&TracedSale>, mut fault: String) -> String {
        for place in (0..sales.len()).rev() {
            let mut fewer = sales.clone();
            let removed = fewer.remove(place);
            let mut returns = fewer.iter().flat_map(|sale| &sale.returned);
            if !returns.any(|returned| returned.receipt == removed.id)
                && let Err(simpler) = self.check_group(&fewer)
            {
                sales = fewer;
                fault = simpler;
            }
        }
        with_history(&fault, &sales)
    }

    /// Groups the sales that are connected by returns. No money flows between groups.
    fn related_sales(&self) -> Result<Vec<Vec<&TracedSale>>, String> {
        let mut places: BTreeMap<&str, usize> = BTreeMap::new();
        let mut parents = Vec::from_iter(0..self.sales.len());
        let root = |parents: &[usize], mut place: usize| {
            while parents[place] != place {
                place = parents[place];
            }
            place
        };
        for (place, sale) in self.sales.iter().enumerate() {
            for returned in &sale.returned {
                let sold = places.get(returned.receipt.as_str());
                let sold = sold.ok_or_else(|| format!("no customer has the receipt in: {sale}"))?;
                let sold = root(&parents, *sold);
                parents[sold] = place;
            }
            places.insert(&sale.id, place);
        }
        let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (place, sale) in self.sales.iter().enumerate() {
            groups.entry(root(&parents, place)).or_default().push(sale);
        }
        Ok(groups.into_values().collect())
    }

    /// Checks that the terminals paid no card more than they charged it.
    fn check_cards(&self, groups: &[Vec<&TracedSale>]) -> TrailVerdict {
        let mut left: BTreeMap<&str, i64> = BTreeMap::new();
        for (id, transaction) in &self.terminals.by_id {
            *left.entry(self.terminals.charge_of(id)).or_default() += transaction.minor;
        }
        for (charge, minor) in left.into_iter().filter(|(_, minor)| *minor < 0) {
            let has_charge =
                |sale: &&TracedSale| sale.tenders.iter().any(|paid| paid.reference == charge);
            let sales = groups.iter().find(|sales| sales.iter().any(has_charge));
            let sales = sales.cloned().unwrap_or_default();
            if !sales.iter().any(|sale| sale.has_refund_risk) {
                let over = Cents(-minor);
                let fault = format!("card {charge} was refunded {over} more than it was charged");
                return Err(with_history(&fault, &sales));
            }
        }
        Ok(())
    }

    /// Returns the balance that the receipts leave on each gift card, store credit and account. A debt is
    /// negative.
    pub fn balances(&self) -> BTreeMap<(TracedKind, &str), i64> {
        let mut balances = BTreeMap::new();
        for sale in &self.sales {
            for (key, minor) in self.balance_changes(sale) {
                *balances.entry(key).or_default() += minor;
            }
        }
        balances
    }

    /// Returns a sale's changes to balances. A voucher's balance is the negated number of its uses.
    fn balance_changes<'a>(&'a self, sale: &'a TracedSale) -> Vec<((TracedKind, &'a str), i64)> {
        use TracedKind::{Account, GiftCard, StoreCredit, Voucher};
        let tenders = sale.tenders.iter().filter_map(|tender| {
            let key = (tender.kind, tender.reference.as_str());
            match tender.kind {
                GiftCard | StoreCredit | Account => Some((key, -tender.minor)),
                Voucher => Some((key, -tender.minor.signum())),
                _ => None,
            }
        });
        let voided = if sale.is_void {
            sale.returned.as_slice()
        } else {
            &[]
        };
        let voided = voided.iter().filter_map(|returned| {
            let sold = self.sales.iter().find(|sold| sold.id == returned.receipt)?;
            Some((sold.line(returned.line)?, -returned.minor))
        });
        let lines = sale.bought.iter().map(|line| (line, line.minor));
        let loads = lines.chain(voided).filter_map(|(line, minor)| {
            let (kind, reference) = line.loads.as_ref()?;
            Some(((*kind, reference.as_str()), minor))
        });
        tenders.chain(loads).collect()
    }

    /// Checks that no balance was overspent without a recorded risk, that each voucher paid once, and that
    /// no two receipts issued the same store credit. The credit limit is the total for all stores.
    pub fn check_balances(&self, credit_limit_minor: i64) -> TrailVerdict {
        let mut issued = BTreeSet::new();
        for sale in self.sales.iter().filter(|sale| !sale.is_void) {
            let credits = sale
                .tenders
                .iter()
                .filter(|it| it.kind == TracedKind::StoreCredit && it.minor < 0);
            for number in BTreeSet::from_iter(credits.map(|credit| &credit.reference)) {
                if !issued.insert(number) {
                    return Err(format!("store credit {number} was issued again on {sale}"));
                }
            }
        }
        for (key @ (kind, reference), balance) in self.balances() {
            let least = match kind {
                TracedKind::Account => -credit_limit_minor,
                TracedKind::Voucher => -1,
                _ => 0,
            };
            if balance >= least {
                continue;
            }
            let changes_it = |sale: &&TracedSale| {
                let changes = self.balance_changes(sale);
                changes.iter().any(|(changed, _)| *changed == key)
            };
            let sales = Vec::from_iter(self.sales.iter().filter(changes_it));
            if !sales.iter().any(|sale| sale.has_risk) {
                let fault = format!("{kind} {reference} paid for more than it was good for");
                return Err(with_history(&fault, &sales));
            }
        }
        Ok(())
    }

    /// Checks that the terminals moved exactly the money on the receipts. This holds once every deposit has
    /// become a receipt or was paid back.
    pub fn check_terminal_total(&self) -> TrailVerdict {
        let tenders = self.sales.iter().flat_map(|sale| &sale.tenders);
        let cards = tenders.filter(|tender| tender.kind == TracedKind::Card);
        let extras = self.sales.iter().map(|sale| sale.card_extras_minor);
        let printed: i64 = cards.map(|tender| tender.minor).chain(extras).sum();
        self.terminals
            .compare("the card payments on the receipts", printed)
    }

    /// Appends all receipts to the description of a fault.
    pub fn with_history(&self, fault: &str) -> String {
        with_history(fault, &Vec::from_iter(&self.sales))
    }

    /// Returns the lines that can still be returned, each with its sale's index and the remaining quantity in
    /// thousandths.
    pub fn unreturned(&self) -> Vec<(usize, &TracedLine, i64)> {
        let mut unreturned = Vec::new();
        for (place, sale) in self.sales.iter().enumerate().filter(|(_, it)| !it.is_void) {
            for line in sale.bought.iter().filter(|line| line.loads.is_none()) {
                let returns = self.sales[place..]
                    .iter()
                    .flat_map(|later| &later.returned)
                    .filter(|it| it.line == line.number && it.receipt == sale.id);
                let left = line.milli - returns.map(|returned| returned.milli).sum::<i64>();
                unreturned.extend((left > 0).then_some((place, line, left)));
            }
        }
        unreturned
    }
}

/// Checks that the value that entered each sale equals the value that left it.
fn check_totals(sales: &[&TracedSale]) -> TrailVerdict {
    for sale in sales {
        let tenders = sale.tenders.iter().map(|tender| tender.minor);
        let returns = sale.returned.iter().map(|returned| returned.minor);
        let given = tenders.chain(returns).sum::<i64>();
        let given = given + sale.unreceipted_minor + sale.bottles_minor;
        let received: i64 = sale.bought.iter().map(|line| line.minor).sum();
        if given != received {
            let off = Cents((given - received).abs());
            return Err(format!(
                "the tenders of receipt {} are off by {off}",
                sale.id
            ));
        }
    }
    Ok(())
}

/// Checks that no unit is refunded twice, and that a line's units together refund exactly its price.
fn check_lines(sales: &[&TracedSale]) -> TrailVerdict {
    let mut lines: BTreeMap<(&str, u32), (i64, i64, bool)> = BTreeMap::new();
    for sale in sales {
        for returned in &sale.returned {
            let key = (returned.receipt.as_str(), returned.line);
            let (milli, minor, has_risk) = lines.entry(key).or_default();
            if sale.has_refund_risk {
                *has_risk = true;
            } else {
                *milli += returned.milli;
                *minor += returned.minor;
            }
        }
    }
    for ((receipt, number), (milli, minor, has_risk)) in lines {
        let sold = sales.iter().find(|sale| sale.id == receipt);
        let Some(line) = sold.and_then(|sale| sale.line(number)) else {
            return Err(format!("receipt {receipt} did not sell a line {number}"));
        };
        let what = || format!("line {number} ({}) of receipt {receipt}", line.item);
        if milli > line.milli {
            return Err(format!(
                "{} was refunded twice, and nobody accepted that risk",
                what()
            ));
        }
        if minor > line.minor || (milli == line.milli && minor != line.minor && !has_risk) {
            let paid = Cents(line.minor);
            let refunded = Cents(minor);
            return Err(format!("{} cost {paid}, but refunded {refunded}", what()));
        }
    }
    Ok(())
}

fn with_history(fault: &str, sales: &[&TracedSale]) -> String {
    let history = sales.iter().map(|sale| format!("\n    {sale}"));
    format!("{fault}{}", String::from_iter(history))
}

impl TracedSale {
    fn line(&self, number: u32) -> Option<&TracedLine> {
        self.bought.iter().find(|line| line.number == number)
    }
}

impl fmt::Display for TracedTender {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let verb = if self.minor < 0 { "refunds" } else { "takes" };
        write!(f, "{verb} {} by {}", Cents(self.minor.abs()), self.kind)?;
        match self.reference.as_str() {
            "" => Ok(()),
            reference => write!(f, " {reference}"),
        }
    }
}

impl fmt::Display for TracedSale {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let returns = self.returned.iter().map(|returned| {
            let TracedReturn { receipt, line, .. } = returned;
            let units = returned.milli as f64 / 1000.0;
            let value = Cents(returned.minor);
            let gift = if returned.has_gift_receipt {
                "gift "
            } else {
                ""
            };
            format!("takes back {units} of line {line} of {gift}receipt {receipt} for {value}")
        });
        let others = [
            (self.unreceipted_minor, "items without a receipt"),
            (self.bottles_minor, "bottles"),
        ];
        let others = others
            .into_iter()
            .filter(|(minor, _)| *minor > 0)
            .map(|(minor, what)| format!("takes back {what} for {}", Cents(minor)));
        let lines = self.bought.iter().map(|line| {
            let units = line.milli as f64 / 1000.0;
            let price = Cents(line.minor);
            format!(
                "sells {units} {} (line {}) for {price}",
                line.item, line.number
            )
        });
        let notes = [
            (self.is_void, "is a void"),
            (self.is_overridden, "may refund to any tender"),
            (self.has_risk, "has a recorded risk"),
        ];
        let notes = notes
            .into_iter()
            .filter(|(applies, _)| *applies)
            .map(|(_, note)| note.to_owned());
        let tenders = self.tenders.iter().map(TracedTender::to_string);
        let parts = chain!(returns, others, lines, tenders, notes).join(", ");
        write!(f, "receipt {} {parts}", self.id)
    }
}
