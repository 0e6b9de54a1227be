//! The rows for a receipt. Its totals come from the same [`Tally`] as a Z report's.

use std::collections::{BTreeMap, BTreeSet};

use ledger::ReceiptHash;
use model::{Event, LaneId, Line, LineTotal, Receipt, SaleEvent, Tally, Tender};
use money::{Money, Rate};

use super::Derived;
use crate::db::key_text;
use crate::origin::Origin;
use crate::rollup::{Kind, Measures};
use crate::{ReceiptClass, params};

/// A property by which receipts can be found. The value is its prefix in the `tags` column.
#[derive(Clone, Copy)]
#[repr(u8)]
pub(crate) enum Tag {
    Card = b'c',
    Department = b'd',
    Hour = b'h',
    Lane = b'l',
    Promotion = b'p',
    Tender = b't',
}

impl Tag {
    pub fn line(self, value: &str) -> String {
        format!("{}{}\n", char::from(self as u8), key_text(value))
    }
}

fn lane_number(receipt: &str) -> &str {
    receipt.split('-').next().unwrap_or_default()
}

/// Returns the totals that the whole of a receipt counts toward.
pub(crate) fn receipt_groups(origin: &Origin, number: &str) -> [(Kind, String); 4] {
    [
        (Kind::Store, String::new()),
        (Kind::Hour, origin.at.format_hour()),
        (Kind::Lane, lane_number(number).to_owned()),
        (Kind::Cashier, origin.author.clone()),
    ]
}

fn line_measures(line: &Line, total: &LineTotal) -> Measures {
    let price = total
        .extended
        .minor()
        .saturating_sub(total.discount.minor());
    let included = total.tax.minor() - total.added_tax(&line.tax).minor();
    let mut sum = Measures {
        net: price.saturating_sub(included),
        included,
        tax: total.tax.minor(),
        ..Measures::default()
    };
    // A package with a price label counts as the quantity that it contains.
    let each = line
        .detail
        .package_quantity
        .map_or(1000, |held| held.milli());
    let milli = line.quantity.milli().saturating_mul(each) / 1000;
    if line.detail.returned.is_none() {
        sum.quantity = milli;
        sum.discounts = total.discount.minor();
    } else if !line.is_bottle_return() {
        sum.quantity = -milli;
        sum.returned = price.saturating_neg();
    }
    sum
}

fn classify(receipt: &Receipt) -> ReceiptClass {
    let is_refund = |line: &Line| line.detail.returned.is_some() && !line.is_bottle_return();
    if receipt.detail.voids.is_some() {
        ReceiptClass::Void
    } else if receipt.lines.iter().any(is_refund) {
        ReceiptClass::Refund
    } else {
        ReceiptClass::Sale
    }
}

fn tags(receipt: &Receipt) -> String {
    let mut tags = BTreeSet::from([
        "\n".to_owned(),
        Tag::Lane.line(lane_number(&receipt.id)),
        Tag::Hour.line(&receipt.priced_at.format_hour()),
    ]);
    tags.extend(
        receipt
            .lines
            .iter()
            .map(|line| Tag::Department.line(&line.department.0)),
    );
    tags.extend(
        receipt
            .totals
            .applied_promotions()
            .map(|id| Tag::Promotion.line(id)),
    );
    for tender in &receipt.tenders {
        tags.insert(Tag::Tender.line(tender.kind()));
        if let Tender::Card { card, .. } = tender {
            tags.extend(
                card.approval
                    .last_four
                    .iter()
                    .map(|digits| Tag::Card.line(digits)),
            );
        }
    }
    String::from_iter(tags)
}

impl Derived {
    /// Adds a receipt, or the payments of a sale that was suspended, resumed or taken over.
    pub(super) fn add_sale_event(&mut self, origin: &Origin, event: &Event) {
        let Some(currency) = event.posting_currency() else {
            return;
        };
        let mut tally = Tally::default();
        tally.add(event);
        for (kind, sum) in &tally.tenders {
            let more = Measures {
                quantity: sum.count as i64,
                total: sum.amount,
                ..Measures::default()
            };
            self.rollup
                .add(origin.day, Some(currency), Kind::Tender, kind, more);
        }
        if let Event::Sale(SaleEvent::Completed { receipt, .. }) = event {
            self.add_receipt(&origin.by(&receipt.cashier.0), receipt, &tally);
        }
    }

    fn add_total(&mut self, receipt: &Receipt, kind: Kind, id: &str, more: Measures) {
        self.rollup
            .add(receipt.day, Some(receipt.change.currency()), kind, id, more);
    }

    fn add_receipt(&mut self, origin: &Origin, receipt: &Receipt, tally: &Tally) {
        let lines = self.add_lines(origin, receipt);
        let sales = tally.sales();
        let mut sum = Measures {
            quantity: lines.quantity,
            net: sales.net.saturating_sub(tally.tax_included),
            discounts: sales.discounts,
            returned: sales.returns.amount.saturating_add(sales.voids.amount),
            included: tally.tax_included,
            tax: tally.tax_added.saturating_add(tally.tax_included),
            ..Measures::default()
        };
        // As in the books, any amount that the lines do not explain has no department.
        let mut rest = lines.map(i64::saturating_neg);
        rest.add(&sum);
        if rest != Measures::default() {
            self.add_total(receipt, Kind::Department, "", rest);
            self.add_total(receipt, Kind::Item, "", rest);
        }
        sum.receipts = 1;
        sum.total = tally.receipts.amount;
        for (kind, id) in receipt_groups(origin, &receipt.id) {
            self.add_total(receipt, kind, &id, sum);
        }
        self.add_taxes(receipt);
        self.add_promotions(origin, receipt);
        self.name(origin, Kind::Cashier, &origin.author, &receipt.cashier_name);
        if !receipt.voids_duplicate() {
            let action = match classify(receipt) {
                ReceiptClass::Sale => "sale",
                ReceiptClass::Refund => "refund",
                ReceiptClass::Void => "voided-receipt",
            };
            let id = format!("{action} {}", origin.author);
            self.add_total(receipt, Kind::Action, &id, Measures { quantity: 1, ..sum });
        }
    }

    /// Adds the row by which a receipt is found. `lane` printed it.
    pub(super) fn list_receipt(
        &mut self,
        origin: &Origin,
        lane: LaneId,
        receipt: &Receipt,
        is_salvaged: bool,
    ) {
        let origin = origin.by(&receipt.cashier.0);
        self.name(
            &origin,
            Kind::Lane,
            &lane.to_string(),
            lane_number(&receipt.id),
        );
        self.receipts.push(origin.row(params![
            key_text(&receipt.id),
            classify(receipt),
            receipt.customer.as_ref().map(|id| &id.0),
            receipt.lines.len(),
            receipt.change.currency(),
            receipt.totals.total.minor(),
            tags(receipt),
            receipt.detail.voids.as_ref().map(|voids| key_text(&voids.receipt)),
            ReceiptHash::of(lane, receipt).0,
            is_salvaged,
        ]));
    }

    /// Adds the lines that count as sales, and returns their sum.
    fn add_lines(&mut self, origin: &Origin, receipt: &Receipt) -> Measures {
        let totals =
            BTreeMap::from_iter(receipt.totals.lines.iter().map(|total| (total.line, total)));
        let mut sum = Measures::default();
        let mut seen = BTreeSet::new();
        for line in &receipt.lines {
            let total = match totals.get(&line.number) {
                Some(total) if line.balance_posting().is_none() => total,
                _ => {
                    self.add_sold_stock(origin, receipt, line, None);
                    continue;
                }
            };
            let more = line_measures(line, total);
            sum.add(&more);
            for (kind, id) in [
                (Kind::Item, &line.item.0),
                (Kind::Department, &line.department.0),
            ] {
                let receipts = i64::from(seen.insert((kind, id)));
                self.add_total(receipt, kind, id, Measures { receipts, ..more });
            }
            for part in &total.promotions {
                let more = Measures {
                    net: more.net,
                    discounts: part.amount.minor(),
                    ..Measures::default()
                };
                self.add_total(receipt, Kind::Promotion, &part.promotion, more);
            }
            if !line.is_bottle_return() {
                self.name(origin, Kind::Item, &line.item.0, &line.description);
            }
            self.add_sold_stock(origin, receipt, line, Some(more.net));
        }
        sum
    }

    fn add_taxes(&mut self, receipt: &Receipt) {
        for tax in &receipt.totals.taxes {
            let mut add = |kind, name: &str, rate: Rate, taxable: Money, amount: Money| {
                let id = format!("{} {} {name}", rate.millionths(), tax.exempt);
                let more = Measures {
                    net: taxable.minor(),
                    tax: amount.minor(),
                    ..Measures::default()
                };
                self.add_total(receipt, kind, &id, more);
            };
            add(Kind::Tax, &tax.name, tax.rate, tax.taxable, tax.amount);
            if tax.parts.is_empty() {
                add(
                    Kind::Authority,
                    &tax.name,
                    tax.rate,
                    tax.taxable,
                    tax.amount,
                );
            }
            for part in &tax.parts {
                add(
                    Kind::Authority,
                    &part.name,
                    part.rate,
                    part.taxable,
                    part.amount,
                );
            }
        }
    }

    fn add_promotions(&mut self, origin: &Origin, receipt: &Receipt) {
        let mut uses = BTreeMap::from_iter(receipt.totals.redemptions());
        let discounts = receipt
            .totals
            .promotions
            .iter()
            .map(|one| (&one.promotion, &one.name, one.amount.minor()));
        let points = receipt
            .totals
            .points
            .iter()
            .map(|one| (&one.promotion, &one.name, one.points));
        for (id, name, benefit) in discounts.chain(points) {
            self.name(origin, Kind::Promotion, id, name);
            if benefit > 0 {
                uses.entry(id).or_insert(1);
            }
        }
        for (id, times) in uses {
            let more = Measures {
                receipts: 1,
                quantity: times.into(),
                ..Measures::default()
            };
            self.add_total(receipt, Kind::Promotion, id, more);
        }
    }
}
