//! Opens the sheets for items, custom amounts and deliveries.

use catalog::RecordId;

use super::actions::take_argument;
use super::{manager, open_sheet};
use crate::commands::Action;
use crate::entry::{ItemEntry, parse_item_entry};
use crate::sheets::custom_amount::CustomAmountSheet;
use crate::sheets::item_editor::{ItemDraft, ItemEditor};
use crate::sheets::items::ItemsSheet;
use crate::state::Model;

/// Opens the editor for a new item, or for an existing one.
pub(super) fn open_editor(model: &mut Model, action: Action) {
    if !manager::require(model, model.role_for(action), action) {
        return;
    }
    if action == Action::EditItem {
        return edit_item(model);
    }

    let code = take_argument(model).or_else(|| last_unknown_code(model));
    open_sheet(model, ItemEditor::new_item(code.unwrap_or_default(), None));
}

/// Adds the item of a refused scan. The code is passed as typed text, which survives a PIN prompt.
pub(super) fn add_item(model: &mut Model, code: &str) {
    model.entry.clear();
    model.entry.push(code);
    super::handle_action(model, Action::AddItem);
}

pub(super) fn open_custom_amount(model: &mut Model, code: String) {
    model.entry.clear();
    open_sheet(model, CustomAmountSheet::new(Some(code)));
}

fn last_unknown_code(model: &Model) -> Option<String> {
    let unknown = model.refused_scans().iter().rfind(|scan| scan.is_unknown);
    unknown.map(|scan| scan.code.clone())
}

/// Opens a custom amount for the last unknown barcode, if there is one. A typed number is the price.
pub(super) fn sell_custom_amount(model: &mut Model) {
    let is_scanned = model.has_scan_in_entry();
    let typed = take_argument(model).unwrap_or_default();
    let sheet = match parse_item_entry(&typed) {
        _ if is_scanned => CustomAmountSheet::new(Some(typed)),
        ItemEntry { code, quantity } if model.parse_amount(&code).is_some() => {
            CustomAmountSheet::new(last_unknown_code(model)).with_price(code, quantity)
        }
        _ => CustomAmountSheet::new(last_unknown_code(model)),
    };
    open_sheet(model, sheet);
}

/// Edits the typed code, the selected line, the last refused scan or the newest line, in that order.
fn edit_item(model: &mut Model) {
    let refused = if model.selected.is_none() {
        model.refused_scans().last()
    } else {
        None
    };
    let refused = refused.map(|scan| scan.code.clone());
    let refused = refused.filter(|code| !code.is_empty());
    let typed = take_argument(model).or(refused);

    let line = model
        .current_line()
        .filter(|line| line.detail.account.is_none());
    let editor = match (typed, line) {
        (Some(code), _) => ItemEditor::for_code(code),
        (None, Some(line)) if line.is_custom_amount() => {
            let draft = ItemDraft {
                price: line.unit_price,
                department: line.department.clone(),
                tax: line.tax.id.clone(),
            };
            ItemEditor::new_item(&line.code, Some(draft))
        }
        (None, Some(line)) => ItemEditor::for_code(line.item.exact_code()),
        (None, None) => return open_sheet(model, ItemsSheet::default()),
    };

    open_sheet(model, editor);
}
