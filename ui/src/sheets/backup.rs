//! Shows the store's last backup, chooses this register's destinations, and shows the recovery key.

use api::{
    BackupDestination, BackupReply, BackupRequest, BackupStatus, Query, QueryReply, RecoveryKeyText,
};
use lucide_icons::Icon;

use crate::sheet::{
    FieldValues, Page, PageBlock, PageTable, Sheet, SheetButton, SheetContext, SheetEvent,
    TableCell, TableRow, Tone,
};
use crate::state::Model;

const BACK: &str = "back";
const START: &str = "start";
const SHOW_KEY: &str = "show-key";
const PRINT_KEY: &str = "print-key";
const ASK_NEW_KEY: &str = "ask-new-key";
const NEW_KEY: &str = "new-key";
const ASK_FOLDER: &str = "ask-folder";
const FOLDER: &str = "folder";
const ADD_FOLDER: &str = "add-folder";
const HEAD_OFFICE: &str = "head-office";
/// The prefixes of the ids that name a destination.
const ADD: &str = "add:";
const REMOVE: &str = "remove:";
const STATUS: &str = "status";
const CHANGE: &str = "change";
/// How often the status is read, so that progress and newly plugged-in drives appear.
const REFRESH_MS: u64 = 1_000;

#[derive(Clone, Default)]
enum Step {
    #[default]
    Overview,
    Folder,
    Key(Option<RecoveryKeyText>),
    ConfirmNewKey,
}

#[derive(Clone, Default)]
pub struct BackupSheet {
    status: Option<BackupStatus>,
    step: Step,
}

fn destination(name: &str) -> BackupDestination {
    match name {
        HEAD_OFFICE => BackupDestination::HeadOffice,
        path => BackupDestination::Folder(path.to_owned()),
    }
}

fn headline(model: &Model, status: &BackupStatus) -> PageBlock {
    let locale = model.locale();
    let (id, value, tone) = match (status.percent_done, status.last) {
        (Some(percent), _) => (
            "backup-running",
            locale.format_percent(format!("{percent}%")),
            Tone::Info,
        ),
        (None, Some(last)) if status.is_overdue => (
            "backup-overdue",
            locale.format_date_time(last),
            Tone::Warning,
        ),
        (None, Some(last)) => ("backup-last", locale.format_date_time(last), Tone::Good),
        (None, None) => return model.note("backup-none", Tone::Warning),
    };
    PageBlock::note(t!(model, id, value = value), tone)
}

fn destination_table(model: &Model, status: &BackupStatus) -> PageTable {
    let rows = status.destinations.iter().map(|row| {
        let last = row.last.map_or("–".to_owned(), |last| {
            model.locale().format_date_time(last)
        });
        let remove = model.button(
            format!("{REMOVE}{}", row.destination.name(HEAD_OFFICE)),
            "backup-remove",
        );

        TableRow::new(TableCell::with_detail(
            row.destination.name(model.localize("head-office")),
            &row.lane_name,
        ))
        .cell(last)
        .cell(if row.this_lane {
            remove.into()
        } else {
            TableCell::from("")
        })
    });

    PageTable::new(model)
        .left("backup-destination", 3.0)
        .left("backup-last-column", 2.0)
        .right("", 1.3)
        .rows(rows)
}

/// Returns a button for each destination that this register could add.
fn choices(model: &Model, status: &BackupStatus) -> Vec<SheetButton> {
    let is_new = |name: &str| {
        !status
            .destinations
            .iter()
            .any(|it| it.this_lane && it.destination == destination(name))
    };

    let drive = |path: &str| {
        model
            .button(format!("{ADD}{path}"), "backup-drive")
            .icon(Icon::Usb)
    };

    let mut choices = Vec::from_iter(
        status
            .drives
            .iter()
            .filter(|path| is_new(path))
            .map(|path| drive(path).detail(path)),
    );
    if choices.is_empty() {
        choices.push(
            drive("")
                .detail(model.localize("backup-plug-in"))
                .enabled(false),
        );
    }

    choices.push(model.button(ASK_FOLDER, "backup-folder").icon(Icon::Folder));
    if model
        .view
        .as_ref()
        .is_some_and(|view| view.status.hq.configured)
        && is_new(HEAD_OFFICE)
    {
        choices.push(
            model
                .button(format!("{ADD}{HEAD_OFFICE}"), "head-office")
                .icon(Icon::Building2),
        );
    }

    choices
}

fn overview(model: &Model, status: &BackupStatus) -> Page {
    let problems = status.destinations.iter().filter_map(|row| {
        let name = row.destination.name(model.localize("head-office"));
        Some(PageBlock::note(
            format!("{name} · {}", i18n::without_details(row.problem.as_ref()?)),
            Tone::Warning,
        ))
    });
    let can_start =
        status.percent_done.is_none() && status.destinations.iter().any(|it| it.this_lane);

    model
        .page("action-backup")
        .subtitle(model.localize("backup-subtitle"))
        .block(headline(model, status))
        .blocks(problems)
        .blocks((!status.destinations.is_empty()).then(|| destination_table(model, status)))
        .block(model.heading("backup-add"))
        .block(PageBlock::Tiles(choices(model, status)))
        .button(model.button(SHOW_KEY, "backup-key").icon(Icon::KeyRound))
        .button(
            model
                .primary_button(START, "backup-start")
                .enabled(can_start),
        )
}

/// Returns the page that shows the recovery key and explains it.
pub(super) fn key_page(model: &Model, key: Option<&RecoveryKeyText>) -> Page {
    let page = model.page("backup-key");
    let Some(key) = key else {
        let missing = i18n::backup::NO_KEY.localize(model.locale());
        return page.block(PageBlock::note(missing, Tone::Warning));
    };

    let instructions = i18n::recovery::INSTRUCTIONS.localize(model.locale());

    let print = model.button(PRINT_KEY, "report-print").icon(Icon::Printer);
    page.block(PageBlock::Code(key.0.clone()))
        .block(PageBlock::note(instructions, Tone::Warning))
        .button(print.enabled(model.has_printer()))
}

/// Handles the Print button of [`key_page`]. Returns whether the event belonged to it.
pub(super) fn print_key(event: &SheetEvent<'_>, cx: &mut SheetContext<'_>) -> bool {
    match event {
        SheetEvent::Pressed(PRINT_KEY) => cx.request(PRINT_KEY, Query::PrintRecoveryKey),
        SheetEvent::Reply(PRINT_KEY, _) => cx.inform("notice-printing"),
        _ => return false,
    }
    true
}

/// Returns the request that a button sends, or `None` if it only leads to another page.
fn request_for(id: &str, values: &FieldValues) -> Option<BackupRequest> {
    Some(match id {
        START => BackupRequest::Start,
        NEW_KEY => BackupRequest::ReplaceKey,
        SHOW_KEY => BackupRequest::ShowKey,
        ADD_FOLDER => BackupRequest::Add {
            destination: BackupDestination::Folder(values.string(FOLDER)),
        },
        _ if let Some(name) = id.strip_prefix(ADD) => BackupRequest::Add {
            destination: destination(name),
        },
        _ => BackupRequest::Remove {
            destination: destination(id.strip_prefix(REMOVE)?),
        },
    })
}

impl Sheet for BackupSheet {
    fn page(&self, model: &Model, _: &FieldValues) -> Page {
        match (&self.step, &self.status) {
            (Step::Overview, None) => model.page("action-backup"),
            (Step::Overview, Some(status)) => overview(model, status),
            (Step::Folder, _) => model
                .page("backup-add")
                .back(BACK)
                .block(
                    model
                        .text_field(FOLDER, "backup-folder")
                        .hint(model.localize("backup-folder-hint"))
                        .required()
                        .submits(ADD_FOLDER),
                )
                .button(model.primary_button(ADD_FOLDER, "backup-start")),
            (Step::Key(key), _) => key_page(model, key.as_ref())
                .back(BACK)
                .button(model.button(ASK_NEW_KEY, "backup-new-key"))
                .button(model.primary_button("done", "invite-done")),
            (Step::ConfirmNewKey, _) => model
                .page("backup-key")
                .back(BACK)
                .block(model.hero(
                    Icon::KeyRound,
                    Tone::Warning,
                    "backup-new-key",
                    "backup-new-key-hint",
                ))
                .button(model.button(NEW_KEY, "backup-new-key").danger()),
        }
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        if print_key(&event, cx) {
            return;
        }

        match event {
            SheetEvent::Opened | SheetEvent::Timer => cx.query(
                STATUS,
                Query::Backup {
                    request: BackupRequest::Status,
                },
            ),
            SheetEvent::Pressed(id) => {
                cx.set_unsaved(false);
                if let Some(request) = request_for(id, cx.values()) {
                    let tag = if id == SHOW_KEY { SHOW_KEY } else { CHANGE };
                    cx.request(tag, Query::Backup { request });
                } else {
                    self.step = match id {
                        ASK_FOLDER => Step::Folder,
                        ASK_NEW_KEY => Step::ConfirmNewKey,
                        _ => Step::Overview,
                    };
                }
            }
            // The page opens even if the key is lost, so that it can be replaced.
            SheetEvent::Failed(SHOW_KEY, _) => {
                self.step = Step::Key(None);
                cx.clear_banner();
            }
            SheetEvent::Reply(_, QueryReply::Backup(BackupReply::Key(key))) => {
                self.step = Step::Key(Some(key))
            }
            SheetEvent::Reply(tag, QueryReply::Backup(BackupReply::Status(status))) => {
                self.status = Some(status);
                cx.set_timer(REFRESH_MS);
                if tag == CHANGE {
                    self.step = Step::Overview;
                    cx.clear_banner();
                }
            }
            _ => {}
        }
    }
}
