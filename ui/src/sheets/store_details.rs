//! Lets a manager edit the store details and remove the sample data.

use api::{Query, QueryReply, StoreDetails, StoreTax};
use catalog::Country;
use lucide_icons::Icon;

use super::store_fields::{
    self as fields, ADDRESS_LINES_MIN, FOOTER, LANGUAGE, NAME, TAX_NUMBER, TIME_ZONE,
};
use crate::sheet::{
    FieldValues, Figure, Page, PageBlock, Sheet, SheetButton, SheetContext, SheetEvent, SheetField,
    Tone,
};
use crate::state::{Model, NoticeKind};
use crate::texts::{localize, localize_with_args};

const LOCK_AFTER: &str = "lock-after";
const SAVE: &str = "save";
const REMOVE_SAMPLE: &str = "remove-sample";
const CONFIRM_REMOVAL: &str = "confirm-removal";
const CANCEL_REMOVAL: &str = "cancel-removal";

const RATES_PER_ROW: usize = 3;

#[derive(Clone, Default)]
pub struct StoreDetailsSheet {
    /// The details as they were loaded, without the taxes in `combined_taxes`.
    saved: Option<StoreDetails>,
    /// The taxes that cannot be edited here.
    combined_taxes: Vec<StoreTax>,
    has_sample_data: bool,
    is_edited: bool,
    is_confirming_removal: bool,
}

fn address_lines(saved: &StoreDetails) -> usize {
    saved.address.len().max(ADDRESS_LINES_MIN)
}

impl StoreDetailsSheet {
    fn load(&mut self, mut details: StoreDetails, cx: &mut SheetContext<'_>) {
        (self.combined_taxes, details.taxes) =
            details.taxes.into_iter().partition(|tax| tax.is_combined);
        cx.set(NAME, &details.name);
        cx.set(TAX_NUMBER, &details.tax_number);
        cx.set(FOOTER, &details.receipt_footer);
        cx.set(TIME_ZONE, &details.time_zone);
        cx.set(LANGUAGE, details.language.code());
        cx.set(LOCK_AFTER, details.lock_after_minutes.to_string());
        for (index, line) in details.address.iter().enumerate() {
            cx.set(fields::address_id(index), line);
        }
        for (index, tax) in details.taxes.iter().enumerate() {
            cx.set(
                fields::rate_id(index),
                fields::rate_text(tax.rate, cx.model.locale()),
            );
        }
        self.saved = Some(details);
    }

    fn edited_details(&self, cx: &mut SheetContext<'_>) -> Option<StoreDetails> {
        let saved = self.saved.as_ref()?;
        let rates = fields::read_rates(cx, saved.taxes.len() + 1)?;
        let taxes = rates.into_iter().enumerate().filter_map(|(index, rate)| {
            let old = saved.taxes.get(index);
            Some(StoreTax {
                id: old.and_then(|old| old.id.clone()),
                name: old.map(|old| old.name.clone()).unwrap_or_default(),
                rate: rate?,
                is_combined: false,
            })
        });
        let values = cx.values();
        Some(StoreDetails {
            name: values.text(NAME).to_owned(),
            address: fields::address(values, address_lines(saved)),
            tax_number: values.text(TAX_NUMBER).to_owned(),
            receipt_footer: values.text(FOOTER).to_owned(),
            time_zone: values.text(TIME_ZONE).to_owned(),
            language: fields::language(values),
            lock_after_minutes: values.count(LOCK_AFTER)?,
            taxes: taxes.collect(),
        })
    }

    fn tax_blocks(&self, model: &Model, saved: &StoreDetails) -> Vec<PageBlock> {
        let rates = saved.taxes.iter().enumerate().map(|(index, tax)| {
            let name = [("name", tax.name.as_str())];
            let label = localize_with_args(model.locale(), "store-details-rate", &name);
            fields::rate_field(index, label).required()
        });
        let added = fields::rate_field(saved.taxes.len(), model.localize("store-details-add-rate"));
        let rates =
            Vec::from_iter(rates.chain([added.placeholder(model.localize("setup-optional"))]));
        let mut blocks = vec![PageBlock::heading(model.localize("store-details-taxes"))];
        blocks.extend(
            rates
                .chunks(RATES_PER_ROW)
                .map(|row| PageBlock::Fields(row.to_vec())),
        );
        blocks.push(PageBlock::note(
            model.localize("store-details-taxes-note"),
            Tone::Muted,
        ));
        if !self.combined_taxes.is_empty() {
            let fact =
                |tax: &StoreTax| Figure::new(&tax.name, model.locale().format_percent(tax.rate));
            blocks.push(PageBlock::Facts(
                self.combined_taxes.iter().map(fact).collect(),
            ));
            blocks.push(PageBlock::note(
                model.localize("store-details-combined"),
                Tone::Muted,
            ));
        }
        blocks
    }

    fn form(&self, model: &Model, values: &FieldValues, saved: &StoreDetails) -> Page {
        let country = model
            .locale()
            .country
            .and_then(|code| Country::find(code.as_str()));
        let lock = SheetField::count(LOCK_AFTER, model.localize("store-details-lock"));
        let footer = SheetField::text(FOOTER, model.localize("store-details-footer"));
        let mut page = Page::new(model.localize("action-store-details"))
            .blocks(fields::header_fields(model, address_lines(saved)))
            .block(footer.without_scans())
            .blocks(self.tax_blocks(model, saved))
            .block(PageBlock::heading(
                model.localize("store-details-registers"),
            ))
            .block(fields::language_field(model))
            .block(PageBlock::Fields(vec![
                fields::time_zone_field(model, values, country),
                lock.required()
                    .hint(model.localize("store-details-lock-hint")),
            ]));
        page.side
            .extend(fields::header_preview(model, values, address_lines(saved)));
        let regulated = country.filter(|country| country.fiscal_requirement().is_some());
        page.side
            .extend(regulated.map(|country| fields::fiscal_notice(model, country)));
        if self.has_sample_data {
            page = page.button(SheetButton::new(
                REMOVE_SAMPLE,
                model.localize("sample-remove"),
            ));
        }
        page.button(SheetButton::new(SAVE, model.localize("store-details-save")).primary())
    }

    fn handle_reply(&mut self, reply: QueryReply, cx: &mut SheetContext<'_>) {
        match reply {
            QueryReply::StoreDetails {
                details,
                has_sample_data,
            } => {
                self.has_sample_data = has_sample_data;
                self.load(*details, cx);
            }
            QueryReply::StoreDetailsSaved => {
                let saved = localize(fields::language(cx.values()), "store-details-saved");
                cx.notify(NoticeKind::Info, saved, "");
                cx.close();
            }
            QueryReply::SetupFailed(fault) => {
                cx.set_unsaved(true);
                fields::show_fault(cx, fault);
            }
            QueryReply::SampleDataRemoved => {
                self.has_sample_data = false;
                self.is_confirming_removal = false;
                cx.set_unsaved(self.is_edited);
                cx.notify(NoticeKind::Info, cx.model.localize("sample-removed"), "");
            }
            _ => {}
        }
    }
}

fn removal_confirmation(model: &Model) -> Page {
    let title = model.localize("sample-confirm");
    let text = model.localize("sample-confirm-text");
    Page::new(model.localize("sample-remove"))
        .block(PageBlock::hero(Icon::Trash2, Tone::Warning, title, text))
        .button(SheetButton::new(
            CANCEL_REMOVAL,
            model.localize("sample-keep"),
        ))
        .button(SheetButton::new(CONFIRM_REMOVAL, model.localize("sample-remove")).danger())
        .back(CANCEL_REMOVAL)
}

impl Sheet for StoreDetailsSheet {
    fn page(&self, model: &Model, values: &FieldValues) -> Page {
        match &self.saved {
            _ if self.is_confirming_removal => removal_confirmation(model),
            Some(saved) => self.form(model, values, saved),
            None => Page::new(model.localize("action-store-details")),
        }
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Opened => cx.query("load", Query::StoreDetails),
            SheetEvent::Changed(_) => self.is_edited = true,
            SheetEvent::Pressed(SAVE) => {
                if let Some(details) = self.edited_details(cx) {
                    cx.request(SAVE, Query::SaveStoreDetails(Box::new(details)));
                }
            }
            SheetEvent::Pressed(REMOVE_SAMPLE) => self.is_confirming_removal = true,
            SheetEvent::Pressed(CANCEL_REMOVAL) => self.is_confirming_removal = false,
            SheetEvent::Pressed(CONFIRM_REMOVAL) => {
                cx.request(REMOVE_SAMPLE, Query::RemoveSampleData)
            }
            SheetEvent::Reply(_, reply) => self.handle_reply(reply, cx),
            _ => {}
        }
    }
}
