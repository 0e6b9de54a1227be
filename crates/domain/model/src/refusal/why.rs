//! Detailed reasons for rejecting an input.

use catalog::{CodeError, CustomerField};
use money::{Money, MoneyError, Quantity, QuantityError};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::worded::worded;
use crate::MaskedCode;

worded! {
    /// The reason an amount, quantity, code, note or field is invalid.
    // The API serializes a reason as text, and that text always deserializes as `Reason::Verbatim`. Reasons
    // are therefore compared by their text.
    #[derive(Clone, Debug, Eq, Serialize, Deserialize, JsonSchema, derive_more::From)]
    #[serde(into = "String", from = "String")]
    pub enum Reason in "why-" {
        #[from]
        Money(error: MoneyError),
        #[from]
        Quantity(error: QuantityError),
        #[from]
        Code(error: CodeError),
        /// A customer's field has the wrong format.
        Field(form: CustomerField),
        LooksLikeCard,
        CardNumber,
        CouponNotAnItem,
        /// An ISO 8601 date.
        ValidFrom(day: String),
        /// An ISO 8601 date.
        ValidUntil(day: String),
        Negative(amount: Money),
        LineTooExpensive { quantity: Quantity, price: Money },
        TooManyTenders(most: usize),
        TooMuchCash(amount: Money),
        RefundTooLarge(most: Money),
        ZeroTender,
        /// An ISO 4217 currency code.
        ForeignAmountNeeded(currency: String),
        ForeignAmountOutOfRange(given: Money),
        /// An ISO 4217 currency code.
        NoRate(currency: String),
        NothingToCharge,
        TipTooLarge,
        CardRefundOutOfRange(most: Money),
        ZeroMovement,
        MovementEnds,
        MoreThanInDrawer(amount: Money),
        ExceedsDrawerCapacity(amount: Money),
        CountTooLong(most: usize),
        NotCountable { pieces: u32, value: String },
        PointSteps(step: Money),
        ZeroPrice,
        TooManyDiscounts(most: usize),
        PercentOrAmount,
        ZeroDiscount,
        CouponsOneByOne,
        PiecesOneByOne,
        QuantityInCode(quantity: Quantity),
        WeightBelowTare { gross: Quantity, grams: i64 },
        TooManyNotes(most: usize),
        NoteEmpty,
        DocumentTooLong(most: usize),
        /// An ISO 8601 date.
        DifferentDay(day: String),
        FromOtherStore,
        ContainsReturns,
        PartlyReturned,
        /// `number` is a gift card or store credit number.
        AlreadySpent { number: MaskedCode, left: Money },
        OverCreditLimit { owed: Money, limit: Money },
        /// The sale would break a limit of [`crate::Event::validate`].
        InvalidSale(reason: String),
        /// Preformatted text received from a lane.
        #[from]
        Verbatim(words: String),
    }
}

impl PartialEq for Reason {
    fn eq(&self, other: &Reason) -> bool {
        self.to_string() == other.to_string()
    }
}

impl From<Reason> for String {
    fn from(why: Reason) -> String {
        why.to_string()
    }
}
