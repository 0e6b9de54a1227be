//! Sets up a new store.

use admin::{Actor, AdminCommand, AdminRefusal, AdminRequest};
use api::{AdminReply, NewOwner, NewStore, SetupFault};
use catalog::{
    Employee, EmployeeId, Locale, Record, Role, Settings, TaxCategory, TaxId, TenderKind,
};
use money::Rate;

use super::{Changes, sample_data};
use crate::access::Authorization;

pub(crate) const NO_TAX: &str = "none";
/// All stores share this id, because loading a gift card is the same everywhere.
const GIFT_CARD_ID: &str = "GIFT";
/// The employee number of the person who sets up the store.
const OWNER_NUMBER: &str = "1";
/// The countries where stores commonly accept checks.
const CHECK_COUNTRIES: [&str; 2] = ["US", "FR"];

fn new_settings(new: &NewStore, country: catalog::Country, current: &Settings) -> Settings {
    let mut settings = Settings {
        store_name: new.name.clone(),
        address: new.address.clone(),
        tax_number: new.tax_number.clone(),
        country: country.code.parse().ok(),
        currency: country.currency,
        time_zone: new.time_zone.clone(),
        language: new.language,
        receipt_footer: i18n::store::RECEIPT_FOOTER
            .localize(new.language)
            .to_owned(),
        cash_rounding_minor: country.cash_rounding_minor(),
        ..current.clone()
    };
    if let Some(step) = country.optional_cash_rounding_minor()
        && new.rounds_cash
    {
        settings.cash_rounding_minor = step;
    }
    if !CHECK_COUNTRIES.contains(&country.code) {
        settings.disabled_tenders.insert(TenderKind::Check);
    }
    settings
}

impl Changes {
    /// Sets up a store that has no employees, in a single change set. `pin_hash` is the hash of the owner's PIN.
    pub async fn set_up_store(
        &self,
        new: NewStore,
        pin_hash: String,
    ) -> Result<NewOwner, SetupFault> {
        let country = validate_new_store(&new)?;

        // An empty employee list does not prove that the store is new: a lane that lost its state has no
        // employees until it catches up. Authorizing without credentials succeeds only if there really are none.
        let authorized = self.access.authorize(&Authorization::None).await;
        authorized.map_err(|_| SetupFault::AlreadySetUp)?;

        let current = self.store.settings().map_err(not_saved)?;
        let settings = new_settings(&new, country, &current);
        let taxes = new_taxes(&new.tax_rates, new.tax_included, settings.locale());

        let tag = self.store.identity().store.tag();
        let owner: EmployeeId = tag.id(OWNER_NUMBER);
        let mut records = vec![Record::Settings(settings)];
        records.extend(taxes.iter().cloned().map(Record::Tax));
        records.extend(gift_card(country.currency, new.language));
        if new.with_sample_data {
            records.extend(sample_data::records(tag, country, new.language, &taxes));
        }
        records.push(Record::Employee(Employee {
            id: owner.clone(),
            name: new.owner_name,
            role: Role::Manager,
            pin_hash,
            left: false,
        }));

        let request = AdminRequest::new(AdminCommand::SaveRecords(records)).confirmed();
        let reply = self
            .administer(&Actor::unrestricted(&owner.0), request)
            .await;
        match reply.map_err(|problem| not_saved(problem.message()))? {
            AdminReply::Saved(_) => {}
            // The input is valid, so only the rule that a store has one currency can refuse it.
            AdminReply::Refusal(AdminRefusal::Unusable(_)) => return Err(SetupFault::Currency),
            other => return Err(not_saved(format!("{other:?}"))),
        }

        // The store exists now, so setup has succeeded even without the key. A manager can see it later.
        Ok(NewOwner {
            recovery_key: self.backups.reveal_recovery_key(&owner.0).await.ok(),
            employee: owner,
        })
    }
}

/// Checks the input for a new store, and returns its country.
pub fn validate_new_store(new: &NewStore) -> Result<catalog::Country, SetupFault> {
    jiff::tz::TimeZone::get(&new.time_zone).map_err(|_| SetupFault::TimeZone)?;
    new.validate()
}

fn not_saved(error: impl std::fmt::Display) -> SetupFault {
    tracing::error!(%error, "cannot save the store's details");
    SetupFault::NotSaved
}

/// Returns an item that loads any amount onto a gift card, and its department.
fn gift_card(currency: money::Currency, language: catalog::Language) -> [Record; 2] {
    let mut item = admin::blank_item(&[], currency);
    item.id = GIFT_CARD_ID.into();
    item.description = TenderKind::GiftCard.localize(language).to_owned();
    item.selling.gift_card = true;
    item.selling.open_price = true;

    let department = catalog::Department {
        id: item.department.clone(),
        name: i18n::store::OTHER_ITEMS.localize(language).to_owned(),
    };
    [Record::Department(department), Record::Item(item)]
}

/// Returns a new store's tax categories: one for each distinct rate, and one for untaxed items.
pub(crate) fn new_taxes(rates: &[Rate], included: bool, locale: Locale) -> Vec<TaxCategory> {
    // Each category is named after its rate.
    let new_tax = |id, rate| TaxCategory {
        id,
        name: locale.format_percent(rate),
        rate,
        included,
        parts: Vec::new(),
    };

    let mut taxes: Vec<TaxCategory> = Vec::new();
    for rate in rates {
        let is_new = *rate != Rate::ZERO && taxes.iter().all(|tax| tax.rate != *rate);
        if taxes.is_empty() || is_new {
            let id = match taxes.len() {
                0 => TaxId::STANDARD.into(),
                1 => "reduced".into(),
                index => TaxId(format!("reduced-{index}")),
            };
            taxes.push(new_tax(id, *rate));
        }
    }
    taxes.push(new_tax(NO_TAX.into(), Rate::ZERO));
    taxes
}
