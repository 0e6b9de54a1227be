//! The keyboard reference, which explains what each key does on its own and after digits have been typed.

use super::guide::GuideSheet;
use crate::commands::{Action, COMMANDS, CommandInfo, Key};
use crate::sheet::{
    FieldValues, Page, PageBlock, PageTable, Sheet, SheetContext, SheetEvent, TableCell, TableRow,
    Tone,
};
use crate::state::Model;

/// Standard editing and navigation keys, which need no explanation.
const STANDARD_KEYS: [Action; 12] = [
    Action::Up,
    Action::Down,
    Action::Left,
    Action::Right,
    Action::PageUp,
    Action::PageDown,
    Action::First,
    Action::Last,
    Action::NextControl,
    Action::PreviousControl,
    Action::Erase,
    Action::Clear,
];

const GUIDE: &str = "guide";

#[derive(Clone)]
pub(crate) struct HelpSheet;

fn table(model: &Model, commands: &[&CommandInfo]) -> Vec<PageBlock> {
    let rows = commands.iter().map(|command| {
        let key = command.key.map(Key::name).unwrap_or_default();
        let help = command.help_id.map_or("", |id| model.localize(id));
        TableRow::new(TableCell::toned(key, Tone::Info)).cell(TableCell::with_detail(
            model.localize(command.label_id),
            help,
        ))
    });
    let table = PageTable::new(model).left("", 1.0).left("", 2.0);
    vec![table.rows(rows).into()]
}

impl Sheet for HelpSheet {
    fn page(&self, model: &Model, _: &FieldValues) -> Page {
        let listed: Vec<_> = COMMANDS
            .iter()
            .filter(|row| row.key.is_some() && !STANDARD_KEYS.contains(&row.action))
            .filter(|row| model.view.is_none() || model.is_offered(row.action))
            .collect();

        // The keys of a sale fit on the smallest screen without scrolling.
        let (mut first, others): (Vec<&CommandInfo>, Vec<_>) =
            listed.into_iter().partition(|row| {
                matches!(
                    row.key,
                    Some(Key::F(_) | Key::ShiftF12 | Key::Enter | Key::Commit)
                )
            });
        first.sort_by_key(|row| match row.key {
            Some(Key::F(number)) => number,
            Some(Key::ShiftF12) => 13,
            _ => 0,
        });
        let columns = |rows: &[&CommandInfo]| {
            let thirds = rows.chunks(rows.len().div_ceil(3).max(1));
            PageBlock::Columns(thirds.map(|part| table(model, part)).collect())
        };

        model
            .page("action-help")
            .blocks([columns(&first), columns(&others)])
            .button(model.button(GUIDE, "help-guide"))
            .button(model.primary_button("close", "help-close").key(Key::F(1)))
            .scans()
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Pressed(GUIDE) => cx.open(GuideSheet),
            SheetEvent::Pressed(_) => cx.close(),
            SheetEvent::Scanned(code) => {
                cx.close();
                // The scan is meant for the sale only if nothing else is open.
                if cx.model.sheets.is_empty() && cx.model.sheet_user().is_some() {
                    cx.scan(code);
                }
            }
            _ => {}
        }
    }
}
