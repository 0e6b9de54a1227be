//! The rows for a receipt. Its totals come from the same [`Tally`] as a Z report's.

use crate::rollup::NAME_SEPARATOR;
use std::collections::{BTreeMap, BTreeSet};

use catalog::TenderKind;
use ledger::ReceiptHash;
use model::{
    Account, BusinessDay, CardWriteOff, Event, Figures, ItemLine, LaneId, Line, Posting, Receipt,
    ReceiptTerm, Tally, TaxRows,
};
use money::{Currency, Money};

use super::Derived;
use crate::db::key_text;
use crate::origin::Origin;
use crate::rollup::{Kind, Measures};
use crate::{ReceiptClass, params};

/// A property by which receipts can be found. The value is its prefix in the `tags` column.
#[derive(Clone, Copy)]
#[repr(u8)]
pub(crate) enum Tag {
    Amount = b'a',
    Code = b'c',
    Department = b'd',
    Hour = b'h',
    Lane = b'l',
    Promotion = b'p',
    Tender = b't',
    /// This sorts last, so the rest of the column is the receipt's text.
    Text = b'w',
}

impl Tag {
    pub fn line(self, value: &str) -> String {
        format!("{}{}\n", char::from(self as u8), key_text(value))
    }

    pub fn line_of(term: &ReceiptTerm) -> String {
        match term {
            ReceiptTerm::Amount(minor) => Tag::Amount.line(&minor.to_string()),
            ReceiptTerm::Code(code) => Tag::Code.line(code),
            // The text is a single line, and is too long to be a key.
            ReceiptTerm::Text(text) => format!("{}{text}\n", char::from(Tag::Text as u8)),
        }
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

/// Returns the manual discounts on the items that a receipt sells. Like all discounts, they exclude tax.
fn manual_discounts_minor(receipt: &Receipt) -> i64 {
    let sold = receipt
        .item_lines()
        .filter(|item| item.line.detail.returned.is_none());

    let mut sum: i64 = 0;
    for Posting { to, amount, .. } in sold.flat_map(|item| item.postings()) {
        if matches!(to, Account::Discounts { promotion, .. } if model::is_manual_discount(&promotion))
        {
            sum = sum.saturating_add(amount);
        }
    }
    sum
}

fn line_measures(item: &ItemLine<'_>, postings: &[Posting]) -> Measures {
    let line = item.line;
    let mut sum = Measures {
        tax: item.tax_minor(),
        total: 0,
        ..Figures::of(postings).into()
    };
    // A package with a price label counts as the quantity that it contains.
    let each = line
        .detail
        .package_quantity
        .map_or(1000, |held| held.milli());
    let milli = line.quantity.milli().saturating_mul(each) / 1000;
    if line.detail.returned.is_none() {
        sum.quantity = milli;
    } else if !line.is_bottle_return() && !line.is_adjustment() {
        sum.quantity = -milli;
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
        tags.insert(Tag::Tender.line(&tender.kind().to_string()));
    }
    tags.extend(receipt.search_terms().iter().map(Tag::line_of));
    String::from_iter(tags)
}

impl Derived {
    /// Adds a receipt, or the payments of a sale that was suspended, resumed or taken over.
    pub(super) fn add_sale_event(&mut self, origin: &Origin, lane: &str, event: &Event) {
        let Some(currency) = event.posting_currency() else {
            return;
        };
        let mut tally = Tally::default();
        tally.add(event);
        self.add_tenders(origin, currency, event, &tally);

        if let Some(receipt) = event.receipt() {
            self.add_receipt(&origin.by(&receipt.cashier.0), receipt, &tally);
            for payment in receipt.offline_card_payments() {
                self.add_offline_cards(payment.day, "pending", payment.card.approval.amount);
            }
        } else if tally.sales.tips != 0 {
            // A tip on a suspended sale counts when it is paid, as on a Z report.
            let more = Measures::from(tally.sales);
            for (kind, id) in receipt_groups(origin, lane) {
                self.rollup.add(origin.day, Some(currency), kind, &id, more);
            }
        }
    }

    fn add_tenders(&mut self, origin: &Origin, currency: Currency, event: &Event, tally: &Tally) {
        let mut add = |kind: &TenderKind, more| {
            let id = kind.to_string();
            self.rollup
                .add(origin.day, Some(currency), Kind::Tender, &id, more);
        };
        for (kind, sum) in &tally.tenders {
            let more = Measures {
                quantity: sum.count as i64,
                total: sum.amount,
                gross: sum.amount,
                ..Measures::default()
            };
            add(kind, more);
        }

        // Tips, surcharges and cash back change what a tender receives without paying for the sale.
        for posting in event.postings().iter().flat_map(|dated| &dated.postings) {
            let debits = posting.debits();
            if debits
                .iter()
                .any(|(account, _)| account.class().holds_payments())
            {
                continue;
            }
            let tips = Figures::of(std::slice::from_ref(posting)).tips;
            for (account, gross) in debits {
                if let Some(kind) = account.class().tender_kind(&account.name()) {
                    let more = Measures {
                        gross,
                        tips,
                        ..Measures::default()
                    };
                    add(&kind, more);
                }
            }
        }
    }

    /// Adds the end of an offline payment to the day on which it was made.
    pub(super) fn add_write_off(&mut self, write_off: &CardWriteOff) {
        let CardWriteOff {
            paid_on,
            amount,
            resolved_minor,
            ..
        } = *write_off;
        let resolved = Money::from_minor(resolved_minor.saturating_neg(), amount.currency());
        self.add_offline_cards(paid_on, "pending", resolved);
        self.add_offline_cards(paid_on, "lost", amount);
    }

    fn add_offline_cards(&mut self, day: BusinessDay, state: &str, amount: Money) {
        let more = Measures {
            total: amount.minor(),
            ..Measures::default()
        };
        self.rollup.add(
            day,
            Some(amount.currency()),
            Kind::OfflineCards,
            state,
            more,
        );
    }

    pub(super) fn add_total(&mut self, receipt: &Receipt, kind: Kind, id: &str, more: Measures) {
        self.rollup
            .add(receipt.day, Some(receipt.change.currency()), kind, id, more);
    }

    fn add_receipt(&mut self, origin: &Origin, receipt: &Receipt, tally: &Tally) {
        let lines = self.add_lines(origin, receipt);
        let sum = Measures {
            quantity: lines.quantity,
            ..tally.sales.into()
        };

        // As in the books, any amount that the lines do not explain has no department.
        let mut rest = lines.map(i64::saturating_neg);
        rest.add(&Measures {
            receipts: 0,
            tips: 0,
            total: 0,
            ..sum
        });
        if rest != Measures::default() {
            self.add_total(receipt, Kind::Department, "", rest);
            self.add_total(receipt, Kind::Item, "", rest);
        }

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

            for (action, total) in [
                ("unverified", receipt.unverified_minor()),
                ("discounted", manual_discounts_minor(receipt)),
            ] {
                if total > 0 {
                    let id = format!("{action} {}", origin.author);
                    self.add_total(
                        receipt,
                        Kind::Action,
                        &id,
                        Measures {
                            total,
                            ..Measures::default()
                        },
                    );
                }
            }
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
        let items = BTreeMap::from_iter(receipt.item_lines().map(|item| (item.line.number, item)));
        let mut sum = Measures::default();
        let mut seen = BTreeSet::new();
        for line in &receipt.lines {
            let Some(item) = items.get(&line.number) else {
                self.add_sold_stock(origin, receipt, line, None);
                continue;
            };
            let postings = item.postings();
            let more = line_measures(item, &postings);
            sum.add(&more);
            for (kind, id) in [
                (Kind::Item, &line.item.0),
                (Kind::Department, &line.department.0),
            ] {
                let receipts = i64::from(seen.insert((kind, id)));
                self.add_total(receipt, kind, id, Measures { receipts, ..more });
            }
            for Posting { to, amount, .. } in &postings {
                if let Account::Discounts { promotion, .. } = to {
                    let more = Measures {
                        net: more.net,
                        discounts: *amount,
                        ..Measures::default()
                    };
                    self.add_total(
                        receipt,
                        Kind::Promotion,
                        &promotion_key(receipt, promotion),
                        more,
                    );
                }
            }
            if !line.is_bottle_return() {
                self.name(origin, Kind::Item, &line.item.0, &line.description);
            }
            self.add_sold_stock(origin, receipt, line, Some(more.net));
        }
        sum
    }

    fn add_taxes(&mut self, receipt: &Receipt) {
        let TaxRows { rates, authorities } = receipt.tax_rows();
        for (kind, rows) in [(Kind::Tax, rates), (Kind::Authority, authorities)] {
            for row in rows {
                let id = format!("{} {}", row.rate.millionths(), row.name);
                let more = Measures {
                    net: row.taxable,
                    exempt: row.exempt,
                    tax: row.tax,
                    ..Measures::default()
                };
                self.add_total(receipt, kind, &id, more);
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
            self.name(origin, Kind::Promotion, &promotion_key(receipt, id), name);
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
            self.add_total(receipt, Kind::Promotion, &promotion_key(receipt, id), more);
        }
    }
}

/// Returns a promotion's id. One that a person chose may mean different offers in different stores, and is followed
/// by the name.
fn promotion_key(receipt: &Receipt, id: &str) -> String {
    let totals = &receipt.totals;
    let of_lines = totals.lines.iter().flat_map(|it| &it.promotions);
    let discounts = totals
        .promotions
        .iter()
        .chain(of_lines)
        .map(|it| (&it.promotion, &it.name));
    let mut names = discounts.chain(totals.points.iter().map(|it| (&it.promotion, &it.name)));

    match names.find(|(of, _)| *of == id) {
        Some((_, name)) if !id.starts_with(catalog::PromotionRecord::GENERATED_ID_PREFIX) => {
            format!("{id}{NAME_SEPARATOR}{name}")
        }
        _ => id.to_owned(),
    }
}
