//! The pages of first-time setup.

use api::CardTerminalKind;
use catalog::{Country, fold_text};
use itertools::Itertools;
use lucide_icons::Icon;
use money::Unit;

use super::{
    BACK, CALIBRATE, DEVICES, ItemSource, JOIN_STORE, NEW_STORE, NEXT, RESTORE_STORE, ROUNDS_CASH,
    SHUT_DOWN, SetupSheet, Step, TAX_INCLUDED, WIFI, country, rate_count,
};
use crate::sheet::{FieldValues, Figure, Page, PageBlock, SheetField, Tone};
use crate::sheets::backup::key_page;
use crate::sheets::employees::new_pin_fields;
use crate::sheets::store_fields::{
    self as fields, CITY, CODE, COUNTRY, NAME, OWNER, REGISTER_NAME, STREET, TAX_NUMBER,
};
use crate::state::Model;

/// The steps of each flow, with the message ids of their names.
const NEW_STORE_STEPS: &[(Step, &str)] = &[
    (Step::Welcome, "setup-step-start"),
    (Step::Country, "setup-country"),
    (Step::Store, "setup-step-store"),
    (Step::Owner, "setup-step-owner"),
    (Step::Items, "setup-step-items"),
    (Step::Devices, "setup-step-devices"),
    (Step::RecoveryKey, "setup-step-finish"),
];
const JOIN_STEPS: &[(Step, &str)] = &[
    (Step::Welcome, "setup-step-start"),
    (Step::Join, "join-step"),
];

pub(super) fn page(sheet: &SetupSheet, model: &Model, values: &FieldValues) -> Page {
    let page = match sheet.step {
        Step::Welcome => welcome(sheet, model),
        Step::Country => country_and_taxes(model, values),
        Step::Store => store(model, values),
        Step::Owner => owner(model),
        Step::Items => items(sheet, model, values),
        Step::Devices => devices(model),
        Step::RecoveryKey => key_page(model, sheet.recovery_key.as_ref()),
        Step::Join => join(model),
    };
    let next = match sheet.step {
        Step::Items => "setup-create",
        Step::RecoveryKey if sheet.items == ItemSource::File => "action-import",
        Step::RecoveryKey => "setup-start-selling",
        Step::Join => "join-submit",
        _ => "setup-next",
    };

    let (steps, waiting) = match sheet.step {
        Step::Join => (JOIN_STEPS, "join-waiting"),
        _ => (NEW_STORE_STEPS, "setup-waiting"),
    };
    let current = steps.iter().position(|(step, _)| *step == sheet.step);
    let names = steps.iter().map(|(_, name)| model.localize(name));
    let mut page = page.logo().steps(names, current.unwrap_or_default());
    let next = model.primary_button(NEXT, next);
    match sheet.step {
        Step::Welcome => {}
        // Neither step can be revisited.
        Step::Items | Step::RecoveryKey => page = page.button(next.commit().apart()),
        _ => page = page.button(next),
    }

    if sheet.is_waiting {
        page.summary(model.localize(waiting)).without_back()
    } else if sheet.previous_step().is_some() {
        page.back(BACK)
    } else {
        page.without_back()
    }
}

fn welcome(sheet: &SetupSheet, model: &Model) -> Page {
    let create = model.tile_button(NEW_STORE, Icon::Store, "setup-new", "setup-new-detail");
    let join = model.tile_button(JOIN_STORE, Icon::MonitorUp, "join-title", "join-detail");
    let restore = model.tile_button(
        RESTORE_STORE,
        Icon::ArchiveRestore,
        "restore-title",
        "restore-detail",
    );
    let mut tiles = vec![create.primary()];
    if sheet.can_join {
        tiles.extend([join, restore]);
    }

    model
        .page("setup-welcome")
        .block(model.hero(
            Icon::Store,
            Tone::Info,
            "setup-register",
            "setup-register-text",
        ))
        .block(fields::language_field(model))
        .block(PageBlock::Tiles(tiles))
        .button(model.button(SHUT_DOWN, "closed-shut-down"))
        .button(model.button(WIFI, "action-wifi"))
        .button(model.button(CALIBRATE, "action-calibrate"))
}

fn country_and_taxes(model: &Model, values: &FieldValues) -> Page {
    let language = model.language();
    let options = Country::all()
        .map(|of| (of.code, of.name(language)))
        .sorted_by_cached_key(|(_, name)| fold_text(name));
    let list = SheetField::list(COUNTRY, model.localize("setup-country"), options).required();
    let page = model.page("setup-country-title");
    let Some(country) = country(values) else {
        let hint = model.localize("setup-country-hint");
        return page.block(list.hint(hint));
    };

    let rates = (0..rate_count(country)).map(|index| match index {
        0 => fields::rate_field(0, model.localize("setup-rate-standard")).required(),
        _ => {
            let id = if index == 1 {
                "setup-rate-reduced"
            } else {
                "setup-rate-further"
            };
            let label = model.localize(id);
            fields::rate_field(index, label).placeholder(model.localize("setup-optional"))
        }
    });

    let rates_note = match country.vat() {
        Some(_) => "setup-rates-known",
        None => "setup-rates-unknown",
    };
    let zone = fields::time_zone_field(model, country);
    let included = SheetField::toggle(TAX_INCLUDED, model.localize("setup-tax-included"));

    let unit = match country.weight_unit() {
        Unit::Pound => "setup-pounds",
        _ => "setup-kilograms",
    };
    let facts = vec![
        Figure::new(model.localize("setup-currency"), country.currency.code()),
        Figure::new(model.localize("setup-weight"), model.localize(unit)),
    ];

    let mut page = page
        .field_row([list, zone])
        .field_row(rates)
        .block(model.note(rates_note, Tone::Muted))
        .block(included);
    if country.optional_cash_rounding_minor().is_some() {
        let label = model.localize("setup-rounds-cash");
        page = page.block(SheetField::toggle(ROUNDS_CASH, label));
    }
    page.block(fields::fiscal_notice(model, country))
        .side(PageBlock::Facts(facts))
}

fn store(model: &Model, values: &FieldValues) -> Page {
    let optional = |id, label| {
        model
            .text_field(id, label)
            .placeholder(model.localize("setup-optional"))
    };
    model
        .page("setup-store-title")
        .block(model.text_field(NAME, "setup-store-name").required())
        .field_row([
            optional(STREET, "setup-street"),
            optional(CITY, "setup-city"),
        ])
        .block(optional(TAX_NUMBER, "setup-tax-number"))
        .side(model.heading("setup-receipt-preview"))
        .side(fields::header_preview(model, values))
}

fn owner(model: &Model) -> Page {
    let name = model.text_field(OWNER, "setup-owner-name");
    model
        .page("setup-owner-title")
        .block(name.required())
        .block(new_pin_fields(model, true, NEXT))
        .block(model.note("setup-owner-note", Tone::Muted))
}

fn items(sheet: &SetupSheet, model: &Model, values: &FieldValues) -> Page {
    let tile = |source: ItemSource, icon, label, detail| {
        model
            .tile_button(source.as_ref(), icon, label, detail)
            .selected(source == sheet.items)
    };
    let tiles = vec![
        tile(
            ItemSource::None,
            Icon::ScanBarcode,
            "setup-items-none",
            "setup-items-none-detail",
        ),
        tile(
            ItemSource::Sample,
            Icon::Apple,
            "setup-items-sample",
            "setup-items-sample-detail",
        ),
        tile(
            ItemSource::File,
            Icon::FileInput,
            "setup-items-file",
            "setup-items-file-detail",
        ),
    ];

    let fact = |label, value: &str| Figure::new(model.localize(label), value);
    let mut facts = vec![
        fact("setup-step-store", values.text(NAME)),
        fact("setup-step-owner", values.text(OWNER)),
    ];
    if let Some(country) = country(values) {
        facts.push(fact("setup-country", country.name(model.language())));
        facts.push(fact("setup-currency", country.currency.code()));
    }
    model
        .page("setup-items-title")
        .block(PageBlock::Tiles(tiles))
        .side(model.heading("setup-review"))
        .side(PageBlock::Facts(facts))
        .side(model.note("setup-review-note", Tone::Muted))
}

fn devices(model: &Model) -> Page {
    let view = model.view.as_deref();
    let fact = |label, is_ready| {
        let (value, tone) = if is_ready {
            ("setup-device-ready", Tone::Good)
        } else {
            ("setup-device-missing", Tone::Muted)
        };
        Figure::new(model.localize(label), model.localize(value)).tone(tone)
    };

    let takes_cards = view.is_some_and(|view| view.tenders.terminal != CardTerminalKind::None);
    let open = model.tile_button(
        DEVICES,
        Icon::Printer,
        "setup-devices",
        "setup-devices-detail",
    );

    model
        .page("setup-devices-title")
        .block(PageBlock::Tiles(vec![open]))
        .block(model.note("setup-devices-note", Tone::Muted))
        .side(PageBlock::Facts(vec![
            fact("setup-printer", model.has_printer()),
            fact("setup-card-terminal", takes_cards),
        ]))
}

fn join(model: &Model) -> Page {
    let code = model.text_field(CODE, "join-code").required();
    let name = model.text_field(REGISTER_NAME, "join-register-name");
    model
        .page("join-title")
        .field_row([
            code.placeholder("XXXX-XXXX-XXXX-XXXX"),
            name.placeholder(model.localize("setup-optional"))
                .submits(NEXT),
        ])
        .block(PageBlock::note(
            fields::where_to_get_a_code(model),
            Tone::Info,
        ))
}
