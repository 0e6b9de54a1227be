//! The first start of a register: its folder holds no lane yet, or nobody works in its store.

use std::path::PathBuf;

use anyhow::bail;
use api::{FirstGoods, FirstRun, Query, QueryReply};
use catalog::{Employee, Record, Reference, Role, Settings, TaxCategory};
use demo::sample;
use jiff::tz::TimeZone;
use lane::{LANE_FILE, Lane};
use lane_http::import::{ImportSource, import};
use lane_http::pins;
use ledger::{Outcome, Proposal, StoreView};
use money::Rate;

use super::LaneArgs;
use crate::commands::join::{JoinArgs, join_store};
use crate::commands::store;
use crate::production::{RunningLane, start_lane};

/// Who begins a shop has the first number.
const FIRST_EMPLOYEE: &str = "1";
const FIRST_LANE: &str = "Lane 1";
/// How long to look for the other lanes of a store, in seconds.
const JOIN_LIMIT_S: u64 = 30;
/// What of the sample store is taken as goods, each after those that it refers to.
const SAMPLE_GOODS: [&str; 4] = ["departments", "items", "customers", "promotions"];

/// Money, time and taxes of a country.
struct Country {
    code: &'static str,
    currency: &'static str,
    /// Where the machine does not know its own.
    time_zone: &'static str,
    /// In percent, contained in prices; none where it is added to them and differs from place to place.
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

/// The standard and the reduced rate of value added tax on food, as of 2026.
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

/// Whether a folder holds no lane yet.
pub fn is_empty(folder: &std::path::Path) -> bool {
    !folder.join(LANE_FILE).exists()
}

/// What has to be done first at a lane, if anything.
pub fn needed(lane: Option<&Lane>) -> Option<FirstRun> {
    let Some(lane) = lane else {
        return Some(FirstRun::NoLane);
    };
    let people = lane.read(|tables| StoreView::new(tables).employees());
    // A lane that has joined is told of them in a moment.
    let is_first = lane.identity().number == 1;
    let nobody = people.is_ok_and(|people| people.is_empty());
    (is_first && nobody).then_some(FirstRun::NoPeople)
}

/// Makes the folder a lane, of a new store or of one that there is.
pub async fn begin(args: &LaneArgs, query: &Query) -> anyhow::Result<RunningLane> {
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
                wait: JOIN_LIMIT_S,
                network: args.options.network.clone(),
            };
            join_store(&join).await?;
        }
        _ => bail!("this register belongs to no store yet"),
    }
    Ok(start_lane(&args.dir, &args.options).await?)
}

/// Gives a new store its money, time and taxes, the person who begins it, and its first goods.
pub async fn set_up(lane: &Lane, query: Query) -> anyhow::Result<QueryReply> {
    let Query::SetUp {
        name,
        country,
        language,
        tax_percent,
        person,
        pin,
        goods,
    } = query
    else {
        return Ok(QueryReply::Joined);
    };
    // A lane that has lost its state knows of nobody either, until it has caught up.
    if lane.authorize(&lane::Authorization::None).await.is_err() {
        bail!("this store is set up already, or this register is still catching up with it");
    }
    if !Employee::may_have_pin(&pin.0) {
        bail!("a PIN has 4 to 8 digits");
    }
    let known = COUNTRIES.iter().find(|known| known.code == country);
    let country = known.unwrap_or(&COUNTRIES[0]);
    let here = TimeZone::system();
    // A machine at UTC was never told where it is.
    let here = here
        .iana_name()
        .filter(|name| name.contains('/') && !name.starts_with("Etc/"));
    let so_far = lane.read(|tables| Ok(StoreView::new(tables).settings()))?;
    let settings = Settings {
        store_name: name,
        currency: country.currency.parse()?,
        time_zone: here.unwrap_or(country.time_zone).to_owned(),
        language,
        // Where the smallest coins are gone.
        cash_rounding_minor: match country.code {
            "CA" | "CH" | "IE" => 5,
            "MX" => 10,
            _ => so_far.cash_rounding_minor,
        },
        ..Settings::clone(&so_far)
    };
    let employee = Employee {
        id: FIRST_EMPLOYEE.into(),
        name: person,
        role: Role::Manager,
        pin_hash: pins::hash(&pin.0, lane.providers().random.as_ref()),
        left: false,
    };
    let taxes = taxes(country, tax_percent.as_deref())?;
    let id = employee.id.clone();
    let mut records = vec![Record::Settings(settings)];
    records.extend(taxes.into_iter().map(Record::Tax));
    // Whoever can sign in finds all else done.
    change(lane, records).await?;
    if goods == FirstGoods::Sample {
        for kind in SAMPLE_GOODS {
            let source = ImportSource {
                kind: Some(kind.to_owned()),
                author: FIRST_EMPLOYEE.to_owned(),
                bytes: sample::text_of(kind).as_bytes().into(),
                ..ImportSource::default()
            };
            import(lane, source, &mut |_| ()).await?;
        }
    }
    change(lane, vec![Record::Employee(employee)]).await?;
    Ok(QueryReply::SetUp { employee: id })
}

/// The taxes that goods name, whatever the country.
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

async fn change(lane: &Lane, records: Vec<Record>) -> anyhow::Result<()> {
    let author = FIRST_EMPLOYEE.to_owned();
    match lane
        .propose(&Proposal::Reference {
            author,
            at_ms: lane.providers().clock.wall_ms(),
            records,
        })
        .await?
    {
        Outcome::Refused { reason } => bail!("{reason}"),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_country_has_money_time_and_taxes() {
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
