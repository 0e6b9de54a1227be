//! What customers bring, take and pay, which is what the screen and the records are judged by.

use anyhow::{Result, bail, ensure};
use model::{Line, Receipt, Terms};
use ui::state::Model;

/// Something that a customer puts on the counter. Its label is its name followed by its answer.
#[derive(Default)]
pub struct Article {
    pub name: &'static str,
    pub code: String,
    /// The weight, price, serial number or gift card number.
    pub answer: String,
    pub scanned_at_ms: u64,
    /// Whether the code followed other text in the input line, so that the register cannot name it.
    pub is_garbled: bool,
    pub was_refused: bool,
}

pub fn article(name: &'static str, code: String) -> Article {
    Article {
        name,
        code,
        ..Article::default()
    }
}

/// Returns the label of a line's [`Article`]. Only shirts are returned on purpose.
pub fn label(line: &Line) -> String {
    let detail = &line.detail;
    let answer = match line.item.0.as_str() {
        "SHIRT" if detail.returned.is_some() => return "RETURN".to_owned(),
        _ if detail.returned.is_some() => return "MISTAKE".to_owned(),
        "BANANAS" => line.quantity.to_string().replace(" kg", ""),
        "FLOWERS" => line.unit_price.to_string(),
        "GIFT" => detail.gift_card.iter().map(|card| card.expose()).collect(),
        _ => detail.marks.serial.clone().unwrap_or_default(),
    };
    format!("{}{answer}", line.item.0)
}

/// Returns a label for each unit and coupon in a sale.
fn labels(lines: &[Line], terms: &Terms) -> Vec<String> {
    let mut labels = vec!["COUPON".to_owned(); terms.coupons.len()];
    for line in lines.iter().filter(|line| !line.voided) {
        labels.extend((0..line.quantity.pieces().unwrap_or(1).abs()).map(|_| label(line)));
    }
    labels
}

pub fn take(labels: &mut Vec<String>, label: &str) -> bool {
    let index = labels.iter().position(|it| it == label);
    index.map(|index| labels.remove(index)).is_some()
}

/// A tender's kind and its amount in cents, which is negative for a refund.
pub type Payment = (String, i64);

/// The things and the money in the physical world, which the screen and the records are compared with.
#[derive(Default)]
pub struct World {
    pub counter: Vec<Article>,
    /// The articles that have been scanned, but not yet seen on the screen.
    pub scanned: Vec<Article>,
    pub bagged: Vec<String>,
    /// The articles that a second press has added or voided, as the label of its key said.
    pub added_twice: Vec<String>,
    pub voided_twice: usize,
    /// The payment that the customer holds out, and the balance that the screen showed for it.
    pub offer: Option<(Payment, i64)>,
    /// The money that has changed hands in this sale.
    pub paid: Vec<Payment>,
    pub card_total: i64,
    pub receipts: Vec<Receipt>,
    /// The barcodes of receipts with a shirt.
    pub returnable: Vec<String>,
    pub gift_cards: Vec<(String, i64)>,
}

impl World {
    /// Notes a scan, which closes a receipt that is only being looked at.
    pub fn close_receipt(&mut self) {
        for earlier in &mut self.scanned {
            earlier.was_refused |= earlier.name == "RETURN";
        }
    }

    /// Compares an idle sale screen with what has changed hands.
    pub fn check(&mut self, model: &Model) -> Result<()> {
        let last = model
            .view
            .as_ref()
            .unwrap()
            .register
            .last_receipt
            .as_deref();
        let receipt = last.filter(|it| self.receipts.last().is_none_or(|seen| seen.id != it.id));
        let cart = model.cart();

        // The customer keeps the money if the screen does not show the payment.
        let tenders = receipt
            .iter()
            .flat_map(|it| &it.tenders)
            .chain(cart.iter().flat_map(|it| &it.tenders));
        let mut recorded =
            Vec::from_iter(tenders.map(|it| (it.kind().to_string(), it.amount().minor())));
        recorded.retain(|(_, cents)| *cents != 0);
        let offer = self.offer.take();
        if let Some(((kind, cents), _)) = offer.clone().filter(|_| recorded != self.paid) {
            self.card_total += if kind == "card" { cents } else { 0 };
            self.gift_cards.pop_if(|_| kind == "gift-card");
            self.paid.push((kind, cents));
        }
        ensure!(
            recorded == self.paid,
            "{:?} was paid, not {recorded:?}",
            self.paid
        );

        let mut shown = cart.map_or(Vec::new(), |it| labels(&it.lines, &it.terms));
        shown.retain(|label| label != "MISTAKE");
        let sold = receipt.map_or(Vec::new(), |it| labels(&it.lines, &it.detail.terms));
        shown.extend(sold.clone());
        for label in std::mem::take(&mut self.bagged) {
            if take(&mut shown, &label) {
                self.bagged.push(label);
                continue;
            }
            ensure!(
                self.voided_twice > 0,
                "{label} is in the bag, but not in the sale"
            );
        }
        self.scanned.sort_by_key(|article| article.was_refused);
        for article in self.scanned.drain(..) {
            let label = format!("{}{}", article.name, article.answer);
            if take(&mut shown, &label) {
                self.bagged.push(label);
                continue;
            }
            ensure!(
                article.was_refused || self.voided_twice > 0,
                "{label} was neither sold nor refused"
            );
            if article.name != "SOAP" && self.paid.is_empty() {
                self.counter.push(article);
            }
        }
        for label in std::mem::take(&mut self.added_twice) {
            if take(&mut shown, &label) {
                self.bagged.push(label);
            }
        }
        self.voided_twice = 0;
        ensure!(shown.is_empty(), "nobody wanted {shown:?}");

        match (receipt, offer) {
            (Some(receipt), Some(((_, cents), due))) => {
                self.check_receipt(receipt, &sold, cents - due)
            }
            (Some(_), None) => bail!("the sale ended without a payment"),
            (None, _) => Ok(()),
        }
    }

    fn check_receipt(&mut self, receipt: &Receipt, sold: &[String], change: i64) -> Result<()> {
        let paid = std::mem::take(&mut self.paid);
        let kept = paid.iter().map(|(_, cents)| cents).sum::<i64>() - change;
        let printed = (receipt.totals.total.minor(), receipt.change.minor());
        ensure!(
            printed == (kept, change),
            "the store kept {kept} and gave back {change}, not {printed:?}"
        );

        let has = |name: &str| sold.iter().any(|label| label == name);
        let discounts = receipt.detail.terms.discounts.len();
        ensure!(
            !has("SOAP") && discounts == usize::from(has("VASE")),
            "{sold:?} has {discounts} discounts"
        );

        for label in sold {
            take(&mut self.bagged, label);
            if let Some(number) = label.strip_prefix("GIFT") {
                self.gift_cards.push((number.to_owned(), 237 * 11));
            }
        }
        if has("SHIRT") && !has("RETURN") && matches!(&paid[..], [(kind, _)] if kind != "gift-card")
        {
            self.returnable.push(receipt.barcode());
        }
        self.receipts.push(receipt.clone());
        Ok(())
    }
}
