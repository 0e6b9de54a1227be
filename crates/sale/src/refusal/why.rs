//! What is wrong with an input.

use catalog::{CodeError, CustomerField};
use money::{Money, MoneyError, Quantity, QuantityError};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::worded::worded;

worded! {
    /// Why an amount, a quantity, a code, a note or a field cannot be taken, in words.
    // The API sends it as text, which is read back as [`Reason::Told`]; two are equal if their texts are.
    #[derive(Clone, Debug, Eq, Serialize, Deserialize, JsonSchema)]
    #[serde(into = "String", from = "String")]
    pub enum Reason in "why-" {
        Money(error: MoneyError),
        Quantity(error: QuantityError),
        Code(error: CodeError),
        /// A customer's field has the wrong format.
        Field(form: CustomerField),
        LooksLikeCard,
        CardNumber,
        CouponNoGoods,
        /// An ISO 8601 date.
        GoodFrom(day: String),
        /// An ISO 8601 date.
        GoodUntil(day: String),
        Negative(amount: Money),
        LineTooDear { quantity: Quantity, price: Money },
        TendersFull(most: usize),
        TooMuchCash(amount: Money),
        GiveBackAtMost(most: Money),
        NothingHandedOver,
        /// Its ISO 4217 code.
        SayHowMuch(currency: String),
        ForeignNotTaken(given: Money),
        /// Its ISO 4217 code.
        NoRate(currency: String),
        NothingToCharge,
        TipTooLarge,
        ToCard(most: Money),
        NothingMoved,
        MoreThanInDrawer(amount: Money),
        MoreThanHeld(amount: Money),
        CountTooLong(most: usize),
        NotCountable { pieces: u32, value: String },
        PointSteps(step: Money),
        NothingCharged,
        DiscountsFull(most: usize),
        PercentOrAmount,
        NothingOff,
        CouponsOneByOne,
        PiecesOneByOne,
        CodeSaysHowMuch(quantity: Quantity),
        OnlyPacking { gross: Quantity, grams: i64 },
        NotesFull(most: usize),
        NoteEmpty,
        DocumentTooLong(most: usize),
        /// An ISO 8601 date.
        OfDay(day: String),
        OtherStores,
        TakesBack,
        CameBack,
        ChargedLater,
        /// The number of a gift card or a credit note.
        SpentSince { number: String, left: Money },
        /// The text that a lane sent.
        Told(words: String),
    }
}

impl From<MoneyError> for Reason {
    fn from(error: MoneyError) -> Reason {
        Reason::Money(error)
    }
}

impl From<QuantityError> for Reason {
    fn from(error: QuantityError) -> Reason {
        Reason::Quantity(error)
    }
}

impl From<CodeError> for Reason {
    fn from(error: CodeError) -> Reason {
        Reason::Code(error)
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

impl From<String> for Reason {
    fn from(words: String) -> Reason {
        Reason::Told(words)
    }
}
