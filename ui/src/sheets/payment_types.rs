//! The sheet on which a manager turns tenders on and off and adds custom ones.

use api::{PaymentTypes, Query};
use catalog::Settings;
use model::localize_tender_kind;

use crate::sheet::{
    FieldValues, Page, PageBlock, Sheet, SheetButton, SheetContext, SheetEvent, SheetField, Tone,
};
use crate::state::{Model, NoticeKind};

const STANDALONE: &str = "standalone";
const ADD: &str = "add";
const SAVE: &str = "save";

#[derive(Clone, Default)]
pub struct PaymentTypesSheet {
    /// The number of name fields.
    custom_count: usize,
}

fn name_id(index: usize) -> String {
    format!("custom-{}", index + 1)
}

/// Lays fields out in two columns.
fn in_pairs(fields: &[SheetField]) -> PageBlock {
    let column = |first| {
        Vec::from_iter(
            fields
                .iter()
                .skip(first)
                .step_by(2)
                .cloned()
                .map(PageBlock::from),
        )
    };
    PageBlock::Columns(vec![column(0), column(1)])
}

impl PaymentTypesSheet {
    fn load(&mut self, cx: &mut SheetContext<'_>) {
        let Some(view) = cx.model.view.clone() else {
            return;
        };
        let tenders = &view.tenders;
        cx.set_on(STANDALONE, tenders.types.standalone_terminal);
        for kind in &tenders.available {
            cx.set_on(kind, tenders.accepts(kind));
        }
        for (index, name) in tenders.types.custom.iter().enumerate() {
            cx.set(name_id(index), name);
        }
        self.custom_count = tenders.types.custom.len();
    }

    fn save(&self, cx: &mut SheetContext<'_>) {
        let Some(view) = cx.model.view.clone() else {
            return;
        };
        let mut types = PaymentTypes {
            standalone_terminal: cx.values().is_on(STANDALONE),
            disabled: view.tenders.types.disabled.clone(),
            custom: Vec::new(),
        };
        for kind in &view.tenders.available {
            if cx.values().is_on(kind) {
                types.disabled.remove(kind);
            } else {
                types.disabled.insert(kind.clone());
            }
        }
        for id in (0..self.custom_count).map(name_id) {
            let name = cx.values().text(&id).trim().to_owned();
            if name.chars().count() > Settings::TENDER_NAME_CHARS_MAX {
                return cx.set_error(&id, cx.model.localize("payment-types-name-too-long"));
            }
            if types
                .custom
                .iter()
                .any(|other| other.to_lowercase() == name.to_lowercase())
            {
                return cx.set_error(&id, cx.model.localize("payment-types-name-taken"));
            }
            types.custom.extend((!name.is_empty()).then_some(name));
        }
        cx.request(SAVE, Query::SetPaymentTypes { types });
    }
}

impl Sheet for PaymentTypesSheet {
    fn page(&self, model: &Model, _: &FieldValues) -> Page {
        let text = |id| model.localize(id);
        let kinds = model.view.iter().flat_map(|view| &view.tenders.available);
        let toggles = Vec::from_iter(kinds.map(|kind| {
            let name = localize_tender_kind(kind, model.locale()).unwrap_or(kind);
            SheetField::toggle(kind, name)
        }));
        let names = (0..self.custom_count).map(|index| {
            let number = (index + 1).to_string();
            let label = crate::texts::localize_with_args(
                model.locale(),
                "payment-types-name",
                &[("number", &number)],
            );
            SheetField::text(name_id(index), label).without_scans()
        });
        let has_room = self.custom_count < Settings::CUSTOM_TENDERS_MAX;
        let add = SheetButton::new(ADD, text("payment-types-add")).icon(lucide_icons::Icon::Plus);
        Page::new(text("action-payment-types"))
            .subtitle(text("payment-types-scope"))
            .block(
                SheetField::toggle(STANDALONE, text("payment-types-standalone"))
                    .hint(text("payment-types-standalone-hint")),
            )
            .block(PageBlock::heading(text("action-other-tenders")))
            .block(in_pairs(&toggles))
            .side(PageBlock::heading(text("payment-types-custom")))
            .side(PageBlock::note(
                text("payment-types-custom-hint"),
                Tone::Muted,
            ))
            .side(PageBlock::Columns(vec![
                names.map(PageBlock::from).collect(),
            ]))
            .side(add.enabled(has_room))
            .button(SheetButton::new(SAVE, text("payment-types-save")).primary())
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Opened => self.load(cx),
            SheetEvent::Pressed(ADD) => {
                cx.focus(&name_id(self.custom_count));
                self.custom_count += 1;
            }
            SheetEvent::Pressed(SAVE) => self.save(cx),
            SheetEvent::Reply(SAVE, _) => {
                cx.notify(
                    NoticeKind::Info,
                    cx.model.localize("payment-types-saved"),
                    "",
                );
                cx.close();
            }
            _ => {}
        }
    }
}
