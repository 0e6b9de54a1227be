//! The tenders that a store accepts.

use std::collections::BTreeSet;

use catalog::{ForeignRate, Settings, TenderKind};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// How a register takes cards.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum CardTerminalKind {
    #[default]
    None,
    /// The lane sends each amount to its terminal.
    Integrated,
    /// The cashier enters the amount on a separate terminal and confirms the outcome.
    Standalone,
}

/// The tender settings that decide which keys a register shows. See [`Settings`] for their meaning.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PaymentTypes {
    pub standalone_terminal: bool,
    pub disabled: BTreeSet<TenderKind>,
    pub custom: Vec<String>,
}

/// The tenders that a register can offer.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TenderOptions {
    pub terminal: CardTerminalKind,
    /// The optional tender kinds that work in this store unless they are turned off. EBT needs a rule, points
    /// need a value, and foreign cash needs an exchange rate.
    pub available: Vec<TenderKind>,
    pub types: PaymentTypes,
    pub foreign_rates: Vec<ForeignRate>,
}

impl TenderOptions {
    pub fn new(settings: &Settings, has_integrated_terminal: bool) -> TenderOptions {
        let kinds = TenderKind::OPTIONAL.into_iter();
        TenderOptions {
            terminal: match (has_integrated_terminal, settings.standalone_terminal) {
                (true, _) => CardTerminalKind::Integrated,
                (false, true) => CardTerminalKind::Standalone,
                (false, false) => CardTerminalKind::None,
            },
            available: kinds.filter(|kind| kind.is_set_up(settings)).collect(),
            types: PaymentTypes {
                standalone_terminal: settings.standalone_terminal,
                disabled: settings.disabled_tenders.clone(),
                custom: settings.custom_tenders.clone(),
            },
            foreign_rates: settings.foreign_cash.clone(),
        }
    }

    /// Returns whether customers can pay with an optional tender kind, such as `check`.
    pub fn accepts(&self, kind: &TenderKind) -> bool {
        self.available.contains(kind) && !self.types.disabled.contains(kind)
    }
}
