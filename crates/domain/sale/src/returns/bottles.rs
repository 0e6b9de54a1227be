//! Bottle returns: anyone can have a deposit refunded, without a receipt.
//!
//! A container is identified by the code of the item it held. The refund is one of the following:
//!
//!
//! - The item's deposit, which a kit may have from its components.
//! - The price of the deposit items linked to it.
//! - The item's own price, if it is a deposit item.

use catalog::{Item, Permission, SellingOptions};
use model::{
    Fund, FundOrigin, Line, Refusal, ReturnBasis, ReturnFunding, ReturnOrigin, Returner,
    UnreceiptedReturn,
};
use money::Money;
use promotions::CompiledBook;

use crate::cart::barcodes::find_item;
use crate::cart::items::FoundItem;
use crate::cart::kits;
use crate::cart::open::{add_lines, check_not_paying, number_new_lines, scratch_cart};
use crate::cart::scan::build_line;
use crate::returns::receipted::uniform_refund;
use crate::{Decider, Decision, Result, price_cart};

/// The return reason recorded in the journal.
const REASON: &str = "empties";

impl Decider<'_> {
    pub fn refund_deposit(&self, code: &str, quantity: Option<&str>) -> Decision {
        self.require(Permission::BottleReturn)?;
        let cart = self.register.cart.as_ref();
        if let Some(cart) = cart {
            check_not_paying(cart)?;
        }

        let code = code.trim();
        let item = find_item(code, self.ctx)?.item;
        let description = item.description.clone();
        let deposits = self.deposits(item)?;
        if deposits.is_empty() {
            return Err(Refusal::NoDeposit { description });
        }

        let next = number_new_lines(cart, deposits.len())?;
        let lines = (next..).zip(deposits).map(|(number, item)| {
            let is_deposit = item.selling.is_deposit;
            let mut line = build_line(
                FoundItem::from_item(item),
                code,
                number,
                quantity,
                cart,
                self.ctx,
            )?;
            if !is_deposit {
                line.set_price(Money::zero(line.unit_price.currency()).into());
            }
            Ok(self.deposit_refund_line(line))
        });

        let lines = lines.collect::<Result<_>>()?;
        add_lines(self.register, lines, self.ctx)
    }

    /// Returns this item and its linked items, keeping only those that carry a deposit or are deposit items
    /// themselves.
    fn deposits(&self, item: Item) -> Result<Vec<Item>> {
        let linked = item.selling.linked.iter().take(SellingOptions::PARTS_MAX);
        let linked: Vec<Item> = linked
            .filter_map(|id| self.reference.current_item(id))
            .collect();

        let mut deposits = Vec::new();
        for item in [item].into_iter().chain(linked) {
            let deposit = kits::deposit(&item, &item.selling.kit, self.ctx)?;
            if deposit.is_some() || item.selling.is_deposit {
                deposits.push(item);
            }
        }
        Ok(deposits)
    }

    /// Converts a line into a refund of its deposit at the current price, including tax.
    fn deposit_refund_line(&self, mut line: Line) -> Line {
        let currency = self.currency();
        let cart = scratch_cart(self.register, vec![line.clone()], self.ctx);
        let costs = price_cart(&cart, &CompiledBook::empty(), self.now, currency);
        let whole = line.quantity.milli();
        let refund = Fund::new(FundOrigin::BottleReturn, costs.lines[0].value_minor(&line));

        line.detail.returned = Some(Box::new(ReturnOrigin {
            basis: ReturnBasis::Unreceipted(UnreceiptedReturn {
                from: Returner::BottleReturn,
                is_over_limit: false,
                by: self.operator.id(),
            }),
            funding: ReturnFunding {
                funds: vec![refund],
                ..ReturnFunding::default()
            },
            cost: uniform_refund(&costs.lines[0], line.number, (0, whole), whole),
            reason: REASON.to_owned(),
            restock: false,
            gift: false,
        }));
        line
    }
}
