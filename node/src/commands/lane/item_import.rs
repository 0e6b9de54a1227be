//! Lets a manager use the checkout window to import items from a file.

use std::path::Path;

use api::{ItemImport, LaneProblem, Query, QueryReply};
use lane::Lane;
use lane_http::import::{ImportReport, ImportSource, import};

pub async fn handle_query(
    lane: &Lane,
    dir: &Path,
    query: Query,
) -> Result<QueryReply, LaneProblem> {
    let actor = lane.require_permit(query.permit())?;

    let files = tokio::task::block_in_place(|| files(dir));
    let Query::ImportItems { file, map, dry_run } = query else {
        return Ok(QueryReply::ItemFiles(files));
    };
    let locale = lane.view().borrow().locale();
    let failed = |error: &dyn std::fmt::Display| {
        let message = i18n::import::FAILED.localize(locale);
        LaneProblem::unavailable(format!(
            "{message} {}",
            i18n::details(format!("{file}: {error}"))
        ))
    };
    if !files.contains(&file) {
        return Err(failed(&"the file is gone"));
    }
    let bytes = tokio::fs::read(&file)
        .await
        .map_err(|error| failed(&error))?;
    let source = ImportSource {
        map,
        dry_run,
        starts_at: None,
        kind: Some("items".to_owned()),
        // The preview lists the questions first.
        is_confirmed: true,
        bytes: bytes.into(),
    };
    let report = import(lane, &actor, source, &mut |_| ())
        .await
        .map_err(|error| failed(&error))?;
    let remarks = remarks(&report);
    Ok(QueryReply::ItemsImported(Box::new(ItemImport {
        file,
        dry_run,
        columns: report.columns,
        items: report.imported,
        rows_skipped: report.rows_skipped,
        remarks,
    })))
}

/// Returns the data loss warnings, notes and problems of an import, without the terms of the command line.
fn remarks(report: &ImportReport) -> Vec<String> {
    let cleared = report.summary.cleared.iter();
    let losses = cleared.map(|(field, count)| format!("Items that lose their {field}: {count}."));
    // An unusable header is explained in terms of `--map`. The window asks for the columns itself.
    let problems = report.problems.iter().map(ToString::to_string);
    report
        .warnings
        .iter()
        .cloned()
        .chain(losses)
        .chain(report.summary.notes.iter().cloned())
        .chain(problems.filter(|problem| !problem.contains("--map")))
        .map(|remark| remark.replace('_', " "))
        .collect()
}

/// Lists the files that can be imported, newest first.
fn files(dir: &Path) -> Vec<String> {
    let found = crate::production::find_user_files(dir, &[".csv", ".tsv", ".csv.gz", ".xlsx"]);
    found
        .iter()
        .map(|file| file.display().to_string())
        .collect()
}
