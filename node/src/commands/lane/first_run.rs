//! First-time setup, for when the data directory has no lane yet or the store has no employees.

use std::path::PathBuf;

use anyhow::bail;
use api::{FirstRun, InitialCatalog, Query, QueryReply};
use catalog::{Employee, Record, Reference, Role, Settings, TaxCategory};
use demo::sample;
use jiff::tz::TimeZone;
use lane::{LANE_FILE, Lane};
use lane_http::import::{ImportSource, import};
use lane_http::pins;
use ledger::{Edit, StoreView};
use money::Rate;

use super::LaneArgs;
use crate::commands::join::{JoinArgs, join_store};
use crate::commands::store;
use crate::production::{RunningLane, start_lane};

/// The employee number of the person who sets up the store.
const FIRST_EMPLOYEE: &str = "1";
const FIRST_LANE: &str = "Lane 1";
/// The time to spend searching for a store's other lanes, in seconds.
const JOIN_TIMEOUT_S: u64 = 30;
/// The sample files to import, ordered so that each comes after the files it refers to.
const SAMPLE_FILES: [&str; 4] = ["departments", "items", "customers", "promotions"];

/// A country's currency, time zone and taxes.
struct Country {
    code: &'static str,
    currency: &'static str,
    /// The time zone to use if the machine has none configured.
    time_zone: &'static str,
    /// The standard and reduced tax rates, in percent, for a country whose prices include tax. `None` if tax
    /// is added at checkout and varies by location.
    tax: Option<(&'static str, &'static str)>,
}

const fn country(
    code: &'static str,
    currency: &'static str,
    time_zone: &'static str,
    tax: Option<(&'static str, &'static str)>,
) -> Country {
    Country {
        code,
        currency,
        time_zone,
        tax,
    }
}

/// The supported countries. Each pair of tax rates is the standard VAT rate and the reduced rate for food, as
/// of 2026.
const COUNTRIES: [Country; 10] = [
    country("US", "USD", "America/New_York", None),
    country("CA", "CAD", "America/Toronto", None),
    country("GB", "GBP", "Europe/London", Some(("20", "0"))),
    country("IE", "EUR", "Europe/Dublin", Some(("23", "0"))),
    country("DE", "EUR", "Europe/Berlin", Some(("19", "7"))),
    country("AT", "EUR", "Europe/Vienna", Some(("20", "10"))),
    country("CH", "CHF", "Europe/Zurich", Some(("8.1", "2.6"))),
    country("FR", "EUR", "Europe/Paris", Some(("20", "5.5"))),
    country("ES", "EUR", "Europe/Madrid", Some(("21", "10"))),
    country("MX", "MXN", "America/Mexico_City", Some(("16", "0"))),
];

/// Returns whether a data directory has no lane yet.
pub fn has_no_lane(dir: &std::path::Path) -> bool {
    !dir.join(LANE_FILE).exists()
}

/// Returns the setup step that a lane needs, if any.
pub fn required_step(lane: Option<&Lane>) -> Option<FirstRun> {
    let Some(lane) = lane else {
        return Some(FirstRun::NoLane);
    };
    let people = lane.read_tentative(|tables| StoreView::new(tables).employees());
    // Only the first lane needs setup. A lane that has joined will receive the employees shortly.
    let is_first = lane.identity().number == 1;
    let nobody = people.is_ok_and(|people| people.is_empty());
    (is_first && nobody).then_some(FirstRun::NoEmployees)
}

/// Creates a lane in the data directory, either for a new store or by joining an existing one.
pub async fn create_or_join(args: &LaneArgs, query: &Query) -> anyhow::Result<RunningLane> {
    match query {
        Query::SetUp { name, .. } => {
            store::create(&args.dir, name.clone(), FIRST_LANE.to_owned(), None, None)?;
        }
        Query::Join { code, lane_name } => {
            let join = JoinArgs {
                dir: PathBuf::from(&args.dir),
                code: code.clone(),
                lane_name: lane_name.clone(),
                again: false,
                wait: JOIN_TIMEOUT_S,
                network: args.options.network.clone(),
            };
            join_store(&join).await?;
        }
        _ => bail!("this register does not belong to a store yet"),
    }
    Ok(start_lane(&args.dir, &args.options).await?)
}

/// Sets up a new store's currency, time zone, taxes, first manager and initial items.
pub async fn set_up_store(lane: &Lane, query: Query) -> anyhow::Result<QueryReply> {
    let Query::SetUp {
        name,
        country,
        language,
        tax_percent,
        manager_name,
        pin,
        catalog,
    } = query
    else {
        return Ok(QueryReply::Joined);
    };
    // An empty employee list does not prove that the store is new: a lane that lost its state has no
    // employees until it catches up. Instead, try to authorize without credentials, which succeeds only if
    // the store really has no employees.
    if lane.authorize(&lane::Authorization::None).await.is_err() {
        bail!("this store is already set up, or this register is still catching up with it");
    }
    if !Employee::is_valid_pin(&pin.0) {
        bail!("a PIN has 4 to 8 digits");
    }
    let known = COUNTRIES.iter().find(|known| known.code == country);
    let country = known.unwrap_or(&COUNTRIES[0]);
    let here = TimeZone::system();
    // A machine on UTC has probably never had its time zone configured.
    let here = here
        .iana_name()
        .filter(|name| name.contains('/') && !name.starts_with("Etc/"));
    let current_settings = lane.read_tentative(|tables| Ok(StoreView::new(tables).settings()))?;
    let settings = Settings {
        store_name: name,
        currency: country.currency.parse()?,
        time_zone: here.unwrap_or(country.time_zone).to_owned(),
        language,
        // These countries have withdrawn their smallest coins, so cash totals must be rounded.
        cash_rounding_minor: match country.code {
            "CA" | "CH" | "IE" => 5,
            "MX" => 10,
            _ => current_settings.cash_rounding_minor,
        },
        ..Settings::clone(&current_settings)
    };
    let employee = Employee {
        id: FIRST_EMPLOYEE.into(),
        name: manager_name,
        role: Role::Manager,
        pin_hash: pins::hash(&pin.0, lane.providers().random.as_ref()),
        left: false,
    };
    let taxes = taxes(country, tax_percent.as_deref())?;
    let id = employee.id.clone();
    let mut records = vec![Record::Settings(settings)];
    records.extend(taxes.into_iter().map(Record::Tax));
    // Add the employee last, so that everything else is ready by the time anyone can sign in.
    lane.edit(Edit::new(FIRST_EMPLOYEE, records)).await?;
    if catalog == InitialCatalog::Sample {
        import_sample(lane).await?;
    }
    lane.edit(Edit::new(FIRST_EMPLOYEE, vec![Record::Employee(employee)]))
        .await?;
    Ok(QueryReply::SetUp { employee: id })
}

async fn import_sample(lane: &Lane) -> anyhow::Result<()> {
    for kind in SAMPLE_FILES {
        let source = ImportSource {
            kind: Some(kind.to_owned()),
            author: FIRST_EMPLOYEE.to_owned(),
            bytes: sample::file_text(kind).as_bytes().into(),
            ..ImportSource::default()
        };
        import(lane, source, &mut |_| ()).await?;
    }
    Ok(())
}

/// Returns the tax categories that the sample items refer to, with the country's rates.
fn taxes(country: &Country, percent: Option<&str>) -> anyhow::Result<Vec<TaxCategory>> {
    let standard = percent.unwrap_or("0");
    let (standard, reduced) = country.tax.unwrap_or((standard, "0"));
    let rows = [
        ("standard", standard),
        ("clothing", standard),
        ("reduced", reduced),
        ("none", "0"),
    ];
    let taxes = rows.map(|(id, percent)| {
        Ok(TaxCategory {
            id: id.into(),
            name: format!("{percent} %"),
            rate: Rate::parse_percent(percent)?,
            included: country.tax.is_some(),
            parts: Vec::new(),
        })
    });
    taxes.into_iter().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_country_has_a_valid_currency_time_zone_and_taxes() {
        for country in &COUNTRIES {
            let code = country.code;
            assert!(
                country.currency.parse::<money::Currency>().is_ok(),
                "{code}"
            );
            assert!(TimeZone::get(country.time_zone).is_ok(), "{code}");
            assert_eq!(taxes(country, Some("8.25")).unwrap().len(), 4, "{code}");
        }
    }
}
