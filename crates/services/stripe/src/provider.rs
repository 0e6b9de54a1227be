//! Setting up a reader.

use std::sync::Arc;

use cards::{CardProvider, CardTerminal, FieldKind, SetupField, TerminalSite, TerminalValues};
use futures::future::BoxFuture;
use i18n::{Language, Text, device};

use crate::api::{Api, ApiError};
use crate::objects::{Created, List, Location};
use crate::reader::Reader;

const KEY: SetupField = SetupField::new("api_key", FieldKind::Secret, device::STRIPE_KEY)
    .with_hint(device::STRIPE_KEY_HELP);
const CODE: SetupField = SetupField::new("pairing_code", FieldKind::Optional, device::STRIPE_CODE)
    .with_hint(device::STRIPE_CODE_HELP);
const LOCATION: SetupField =
    SetupField::new("location", FieldKind::Optional, device::STRIPE_LOCATION)
        .with_hint(device::STRIPE_LOCATION_HELP);

/// The number of characters of a reader's id that tell it apart in the journal and in reports.
const NAME_CHARS: usize = 6;

pub struct Stripe;

impl CardProvider for Stripe {
    fn id(&self) -> &'static str {
        "stripe"
    }

    fn title(&self) -> Text {
        device::STRIPE
    }

    fn fields(&self) -> &'static [SetupField] {
        &[KEY, CODE, LOCATION]
    }

    fn pair(
        &self,
        mut values: TerminalValues,
        label: String,
        language: Language,
    ) -> BoxFuture<'static, Result<TerminalValues, String>> {
        Box::pin(async move {
            let api = Api::new(values.text(KEY.id)).map_err(|text| text.localize(language))?;

            // A code works once. Without one, the reader stays, and only the key can change.
            if let Some(code) = values.remove(CODE.id).filter(|code| !code.is_empty()) {
                let reader =
                    register(&api, &code, values.text(LOCATION.id), &label, language).await?;
                let end = reader
                    .get(reader.len().saturating_sub(NAME_CHARS)..)
                    .unwrap_or_default();
                values.set(TerminalValues::NAME, format!("Stripe {end}"));
                values.set(TerminalValues::ADDRESS, reader);
            }
            Ok(values)
        })
    }

    fn connect(
        &self,
        values: &TerminalValues,
        _: &TerminalSite,
    ) -> Result<Arc<dyn CardTerminal>, Text> {
        let api = Api::new(values.text(KEY.id))?;
        let id = values.text(TerminalValues::ADDRESS);
        if !crate::reader::is_id(id, "tmr_") {
            return Err(device::STRIPE_ENTER_CODE);
        }

        Ok(Arc::new(Reader::new(
            api,
            id,
            values.text(TerminalValues::NAME),
        )))
    }
}

/// Registers the reader that shows `code`, and returns its id. `location` may be empty if the account has only one.
pub(crate) async fn register(
    api: &Api,
    code: &str,
    location: &str,
    label: &str,
    language: Language,
) -> Result<String, String> {
    let localize = |error: ApiError| error.localize(language);

    let locations = list_locations(api).await.map_err(localize)?;
    let is_named = |it: &&Location| {
        it.id == location || it.display_name.to_lowercase() == location.to_lowercase()
    };
    let chosen = match &locations[..] {
        [] => return Err(device::STRIPE_NO_LOCATION.localize(language).to_owned()),
        [only] if location.is_empty() => only,
        all => all.iter().find(is_named).ok_or_else(|| {
            let names = Vec::from_iter(all.iter().take(5).map(|it| it.display_name.as_str()));
            device::StripeWhichLocation {
                names: names.join(", "),
            }
            .localize(language)
        })?,
    };

    let form = [
        ("registration_code", code),
        ("location", &chosen.id),
        ("label", label),
    ];
    match api
        .post_slow::<Created>("terminal/readers", None, &form)
        .await
    {
        Ok(reader) => Ok(reader.id),
        Err(ApiError::Refused(refusal)) => Err(device::StripeNotPaired {
            reason: refusal.message,
        }
        .localize(language)),
        Err(error) => Err(localize(error)),
    }
}

async fn list_locations(api: &Api) -> Result<Vec<Location>, ApiError> {
    const PAGE_SIZE: usize = 100;
    const PAGES_MAX: usize = 50;

    let limit = PAGE_SIZE.to_string();
    let mut locations: Vec<Location> = Vec::new();
    for _ in 0..PAGES_MAX {
        let mut query = vec![("limit", limit.as_str())];
        query.extend(
            locations
                .last()
                .map(|last| ("starting_after", last.id.as_str())),
        );
        let page: List<Location> = api.get("terminal/locations", &query).await?;

        let is_last = page.data.len() < PAGE_SIZE;
        locations.extend(page.data);
        if is_last {
            break;
        }
    }
    Ok(locations)
}
