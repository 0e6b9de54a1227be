//! The list of card providers. Nothing else in the product needs to name one.

use cards::{CardProvider, ResultReport, ResultWebhook, TerminalValues};

/// The providers, in the order in which the window offers them.
pub const ALL: &[&dyn CardProvider] = &[&devices::nexo::Nexo, &stripe::Stripe, &adyen::Adyen];

pub fn find(id: &str) -> Option<&'static dyn CardProvider> {
    ALL.iter().copied().find(|provider| provider.id() == id)
}

/// Returns the first provider that has a field for each of a terminal's credentials.
pub fn for_credentials(credentials: &TerminalValues) -> Option<&'static dyn CardProvider> {
    ALL.iter().copied().find(|provider| {
        let is_field = |id: &String| provider.fields().iter().any(|field| field.id == id);
        credentials.keys().all(is_field)
    })
}

/// Returns the kind of report that starts with these bytes.
pub fn report_of(start: &[u8]) -> Option<ResultReport> {
    let mut reports = ALL.iter().filter_map(|provider| provider.report());
    reports.find(|report| (report.recognizes)(start))
}

pub fn webhooks() -> impl Iterator<Item = ResultWebhook> {
    ALL.iter().filter_map(|provider| provider.webhook())
}
