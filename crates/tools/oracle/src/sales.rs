//! Sales, returns and voids.

use crate::{About, At, Bookkeeper, Figure, share};

const MILLION: i64 = 1_000_000;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tax {
    pub name: String,
    pub millionths: i64,
    pub is_included: bool,
}

impl Tax {
    /// Returns the tax that is added to a price, or included in it.
    fn on(&self, price: i64) -> i64 {
        let included = if self.is_included { self.millionths } else { 0 };
        share(price, self.millionths, MILLION + included)
    }
}

/// The sold line that a line brings back.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Origin {
    pub receipt: String,
    /// Lines are numbered from 1.
    pub line: u32,
    pub is_restocked: bool,
}

/// Some units of an item that crossed the counter. Amounts are positive, also for a return.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Line {
    pub item: String,
    pub department: String,
    pub milli: i64,
    /// The price of all units before discounts, as on the shelf.
    pub price: i64,
    pub discount: i64,
    pub tax: Tax,
    pub tax_amount: i64,
    /// The part of the discounted price that bears no tax, for example because EBT paid for it.
    pub exempt: i64,
    pub returned: Option<Origin>,
}

impl Line {
    /// Works out the tax on this line.
    #[must_use]
    pub fn taxed(self) -> Line {
        Line {
            tax_amount: self.tax.on(self.price - self.discount - self.exempt),
            ..self
        }
    }

    /// Returns the price before discounts, without tax.
    fn gross(&self) -> i64 {
        if !self.tax.is_included {
            return self.price;
        }

        // Rounding must not make the discount negative, or larger than it was with tax.
        let gross = self.price - self.tax.on(self.price);
        gross.clamp(self.net(), self.net() + self.discount)
    }

    fn included_tax(&self) -> i64 {
        i64::from(self.tax.is_included) * self.tax_amount
    }

    pub(crate) fn net(&self) -> i64 {
        self.price - self.discount - self.included_tax()
    }

    /// Returns the amount that the customer pays or gets back.
    pub fn paid(&self) -> i64 {
        self.net() + self.tax_amount
    }
}

/// Money that changed hands, less change. A refund is negative.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Payment {
    /// The kind of tender, such as `cash`, `card`, `ebt` or `gift-card`.
    pub kind: String,
    pub amount: i64,
    pub tip: i64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Receipt {
    pub number: String,
    pub lines: Vec<Line>,
    /// The amount loaded onto gift cards.
    pub gift_cards: i64,
    pub payments: Vec<Payment>,
    pub is_void: bool,
}

/// The part of a sold line that the customer still has.
#[derive(Clone, Debug)]
pub(crate) struct Kept {
    line: Line,
    /// The notes of the stock that it took.
    stock: Vec<usize>,
}

impl Bookkeeper {
    /// Notes a sale, a return, an exchange or a void.
    pub fn receipt(&mut self, at: &At, receipt: &Receipt) {
        let first_note = self.notes.len();

        for (number, line) in (1..).zip(&receipt.lines) {
            if let Some(origin) = &line.returned {
                self.take_back(at, line, origin, receipt.is_void);
                continue;
            }

            let gross = line.gross();
            let amounts = [
                (Figure::Gross, gross),
                (Figure::Discounts, gross - line.net()),
            ];
            self.note_line(at, line, 1, &amounts);

            let kept = Kept {
                line: line.clone(),
                stock: self.sell_stock(at, line),
            };
            self.kept.insert((receipt.number.clone(), number), kept);
        }

        for payment in &receipt.payments {
            let about = About {
                tender: payment.kind.clone(),
                ..About::default()
            };
            let amounts = [
                (Figure::Tendered, payment.amount),
                (Figure::Total, payment.amount),
                (Figure::Tips, payment.tip),
            ];
            self.note(at, about, &amounts);

            if payment.kind == "cash" {
                self.move_cash(at, payment.amount, &[]);
            }
        }

        let has_returns = receipt.lines.iter().any(|line| line.returned.is_some());
        let amounts = [
            (Figure::Receipts, 1),
            (Figure::Refunds, i64::from(has_returns && !receipt.is_void)),
            (Figure::VoidedReceipts, i64::from(receipt.is_void)),
            (Figure::GiftCardsSold, receipt.gift_cards),
        ];
        self.note(at, About::default(), &amounts);

        for note in &mut self.notes[first_note..] {
            note.about.receipt.clone_from(&receipt.number);
        }
    }

    /// Returns the quantity of a sold line that has not been returned.
    pub fn kept_milli(&self, receipt: &str, line: u32) -> i64 {
        let kept = self.kept.get(&(receipt.to_owned(), line));
        kept.map_or(0, |kept| kept.line.milli)
    }

    /// Works out the refund for some units: their share of what is left of the line. The discounted price is
    /// rounded up and the other amounts down.
    pub fn refund(&self, origin: Origin, milli: i64) -> Line {
        let left = &self.kept[&(origin.receipt.clone(), origin.line)].line;
        let part = |amount: i64| amount * milli / left.milli;

        let price = part(left.price);
        let discounted = ((left.price - left.discount) * milli + left.milli - 1) / left.milli;
        let discounted = discounted.min(price);
        let is_exempt = left.exempt == left.price - left.discount;
        Line {
            milli,
            price,
            discount: price - discounted,
            tax_amount: part(left.tax_amount),
            exempt: if is_exempt {
                discounted
            } else {
                part(left.exempt)
            },
            returned: Some(origin),
            ..left.clone()
        }
    }

    fn take_back(&mut self, at: &At, line: &Line, origin: &Origin, is_void: bool) {
        let figure = if is_void {
            Figure::Voids
        } else {
            Figure::Returns
        };
        self.note_line(at, line, -1, &[(figure, line.net())]);

        let kept = self.kept.get_mut(&(origin.receipt.clone(), origin.line));
        let kept = kept.expect("only sold lines come back");
        let stock = kept.stock.clone();

        kept.line.milli -= line.milli;
        kept.line.price -= line.price;
        kept.line.discount -= line.discount;
        kept.line.tax_amount -= line.tax_amount;
        kept.line.exempt -= line.exempt;

        self.return_stock(at, line, &stock);
    }

    fn note_line(&mut self, at: &At, line: &Line, sign: i64, more: &[(Figure, i64)]) {
        let about = About {
            item: line.item.clone(),
            department: line.department.clone(),
            tax: line.tax.name.clone(),
            ..About::default()
        };
        let amounts = [
            (Figure::Quantity, line.milli),
            (Figure::Net, line.net()),
            (Figure::Taxable, line.net() - line.exempt),
            (Figure::Exempt, line.exempt),
            (Figure::Tax, line.tax_amount),
            (Figure::NetDiscounts, line.gross() - line.net()),
        ];

        let signed = amounts.map(|(figure, amount)| (figure, amount * sign));
        self.note(at, about, &[&signed, more].concat());
    }
}
