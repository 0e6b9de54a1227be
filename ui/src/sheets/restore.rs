//! "Restore a store", which first-time setup opens: a form, the progress, and a summary of what may be missing.

use api::{
    BackupDestination, Query, QueryReply, RecoveryKeyText, RestoreFault, RestoreRequest,
    RestoreSummary,
};
use lucide_icons::Icon;

use crate::sheet::{
    FieldValues, Figure, Page, PageBlock, Sheet, SheetContext, SheetEvent, SheetField, Tone,
};
use crate::state::Model;

const SOURCE: &str = "source";
const DRIVE: &str = "drive";
const FOLDER: &str = "folder";
const HEAD_OFFICE: &str = "head-office";
const KEY: &str = "key";
const HQ_CODE: &str = "hq-code";
const RESTORE: &str = "restore";
const WITHOUT_HQ: &str = "without-hq";
const DONE: &str = "done";
const POLL_INTERVAL_MS: u64 = 500;

#[derive(Clone, Default)]
pub struct RestoreSheet {
    drives: Vec<String>,
    /// Whether the backup has turned out to belong to a store with a head office.
    has_hq: bool,
    /// Set while the restore is running.
    percent_done: Option<u8>,
    summary: Option<Box<RestoreSummary>>,
}

impl RestoreSheet {
    fn form(&self, page: Page, model: &Model, values: &FieldValues) -> Page {
        let text = |id, label| model.text_field(id, label).required();
        let sources = [
            (DRIVE, "restore-drive"),
            (FOLDER, "restore-folder"),
            (HEAD_OFFICE, "restore-hq"),
        ];
        let sources = sources.map(|(id, label)| (id, model.localize(label)));
        let source = values.text(SOURCE);
        let lacks_drive = source == DRIVE && self.drives.is_empty();

        let mut page = page.block(SheetField::choice(
            SOURCE,
            model.localize("restore-source"),
            sources,
        ));
        if lacks_drive {
            page = page.block(model.note("restore-no-drive", Tone::Info));
        } else if source == DRIVE {
            let drives = self
                .drives
                .iter()
                .map(|path| (path, path.rsplit('/').next().unwrap_or(path)));
            page = page.block(SheetField::choice(
                DRIVE,
                model.localize("restore-drive"),
                drives,
            ));
        } else if source == FOLDER {
            page = page.block(text(FOLDER, "restore-path"));
        }

        page = page.block(text(KEY, "backup-key").hint(model.localize("restore-key-hint")));
        if self.has_hq || source == HEAD_OFFICE {
            page = page.block(
                text(HQ_CODE, "enrollment-code").hint(model.localize("restore-hq-code-hint")),
            );
        }
        if self.has_hq && source != HEAD_OFFICE {
            page = page.button(model.button(WITHOUT_HQ, "restore-without-hq"));
        }

        page.side(model.note("restore-caution", Tone::Warning))
            .button(
                model
                    .primary_button(RESTORE, "restore-submit")
                    .enabled(!lacks_drive),
            )
    }

    fn start(&mut self, without_hq: bool, cx: &mut SheetContext<'_>) {
        let values = cx.values();
        let source = match values.text(SOURCE) {
            HEAD_OFFICE => BackupDestination::HeadOffice,
            field => BackupDestination::Folder(values.string(field)),
        };

        let uses_code = !without_hq && (self.has_hq || source == BackupDestination::HeadOffice);
        let request = RestoreRequest {
            source,
            key: RecoveryKeyText(values.string(KEY)),
            hq_code: if uses_code {
                values.optional(HQ_CODE).map(model::Pin)
            } else {
                None
            },
            without_hq,
            language: cx.model.language(),
        };

        self.percent_done = Some(0);
        cx.clear_banner();
        cx.request(
            RESTORE,
            Query::Restore {
                request: Box::new(request),
            },
        );
    }

    fn show_fault(&mut self, fault: RestoreFault, cx: &mut SheetContext<'_>) {
        self.percent_done = None;
        self.has_hq |= fault == RestoreFault::HqCodeNeeded;
        let (field, message) = match fault {
            RestoreFault::Key => (Some(KEY), "restore-fault-key"),
            RestoreFault::NotFound => (Some(KEY), "restore-fault-not-found"),
            RestoreFault::HqCodeNeeded => (Some(HQ_CODE), "restore-hq-code-hint"),
            RestoreFault::HqCodeRefused => (Some(HQ_CODE), "restore-fault-hq-code"),
            RestoreFault::HqUnreachable => (None, "restore-fault-hq"),
            RestoreFault::Damaged => (None, "restore-fault-damaged"),
            RestoreFault::Newer => (None, "restore-fault-newer"),
            RestoreFault::NotSaved => (None, "setup-fault-not-saved"),
        };
        cx.show_fault(field, message);
    }
}

fn summary_page(page: Page, summary: &RestoreSummary, model: &Model) -> Page {
    let time = |at| model.locale().format_date_time(at);
    let fact = |label, value| Figure::new(model.localize(label), value);

    let mut facts = vec![
        fact("restore-backup-from", time(summary.backup_at)),
        fact("restore-number", summary.number.to_string()),
    ];
    facts.extend(
        summary
            .receipts_from_hq
            .map(|count| fact("restore-from-hq", count.to_string())),
    );

    let lanes = summary.lanes.iter().map(|lane| {
        Figure::new(
            &lane.name,
            time(lane.known_until.unwrap_or(summary.backup_at)),
        )
    });

    let warnings = [
        (summary.damaged_backups > 0, "restore-skipped"),
        (summary.missing_segments > 0, "restore-gaps"),
        (summary.needs_enrollment, "restore-enroll"),
        (true, "restore-approvals"),
    ];
    let warnings = warnings.into_iter().filter(|(applies, _)| *applies);

    page.block(PageBlock::hero(
        Icon::CircleCheck,
        Tone::Good,
        model.localize("restore-done"),
        &summary.store_name,
    ))
    .block(PageBlock::Facts(facts))
    .blocks(warnings.map(|(_, text)| model.note(text, Tone::Warning)))
    .side(model.heading("restore-until"))
    .side(PageBlock::Facts(lanes.collect()))
    .side(model.note("restore-until-note", Tone::Muted))
    .button(model.primary_button(DONE, "setup-start-selling"))
}

impl Sheet for RestoreSheet {
    fn page(&self, model: &Model, values: &FieldValues) -> Page {
        let page = model.page("restore-title").logo();
        match (&self.summary, self.percent_done) {
            (Some(summary), _) => summary_page(page.without_back(), summary, model),
            (None, Some(percent)) => {
                let title = t!(model, "restore-progress", percent = percent);
                page.without_back().block(PageBlock::hero(
                    Icon::ArchiveRestore,
                    Tone::Info,
                    title,
                    model.localize("restore-progress-note"),
                ))
            }
            (None, None) => self.form(page, model, values),
        }
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Opened => {
                cx.set(SOURCE, DRIVE);
                self.handle(SheetEvent::Timer, cx);
            }
            SheetEvent::Timer if self.summary.is_none() => {
                cx.query("status", Query::RestoreStatus);
                cx.set_timer(POLL_INTERVAL_MS);
            }
            SheetEvent::Pressed(id @ (RESTORE | WITHOUT_HQ)) => self.start(id == WITHOUT_HQ, cx),
            SheetEvent::Pressed(DONE) => {
                cx.model.setup_locale = None;
                cx.close_all();
            }
            SheetEvent::Reply(_, QueryReply::RestoreStatus(progress)) => {
                let api::RestoreProgress {
                    drives,
                    percent_done,
                } = progress;

                if !drives.iter().any(|drive| drive == cx.text(DRIVE)) {
                    cx.set(DRIVE, drives.first().cloned().unwrap_or_default());
                }
                self.drives = drives;
                self.percent_done = self.percent_done.and(Some(percent_done));
            }
            SheetEvent::Reply(_, QueryReply::Restore(Ok(summary))) => self.summary = Some(summary),
            SheetEvent::Reply(_, QueryReply::Restore(Err(fault))) => self.show_fault(fault, cx),
            SheetEvent::Failed(RESTORE, _) => self.percent_done = None,
            _ => {}
        }
    }
}
