//! Lets a manager use the checkout window to import items from a file.

use std::cmp::Reverse;
use std::path::{Path, PathBuf};

use api::{ItemImport, LaneProblem, Query, QueryReply};
use catalog::Role;
use lane::Lane;
use lane_http::import::{ImportSource, import};

use super::window_server::unavailable_error;

/// The maximum number of entries to examine per directory.
const ENTRIES_MAX: usize = 1_000;

pub async fn handle_query(
    lane: &Lane,
    dir: &Path,
    query: Query,
) -> Result<QueryReply, LaneProblem> {
    let manager = lane.require_role(Role::Manager)?;
    let files = tokio::task::block_in_place(|| files(dir));
    let Query::ImportItems { file, map, dry_run } = query else {
        return Ok(QueryReply::ItemFiles(files));
    };
    if !files.contains(&file) {
        return Err(unavailable_error(format!(
            "{file} is no longer available. Plug the USB drive in again."
        )));
    }
    let bytes = tokio::fs::read(&file)
        .await
        .map_err(|error| unavailable_error(format!("{file} cannot be read: {error}.")))?;
    let source = ImportSource {
        map,
        dry_run,
        starts_at: None,
        kind: Some("items".to_owned()),
        author: manager.employee.0,
        bytes: bytes.into(),
    };
    let report = import(lane, source, &mut |_| ())
        .await
        .map_err(|error| unavailable_error(error.to_string()))?;
    let losses = report
        .summary
        .cleared
        .iter()
        .map(|(field, count)| format!("Items that lose their {field}: {count}."));
    let remarks = losses
        .chain(report.summary.notes)
        .chain(report.problems.iter().map(ToString::to_string))
        .collect();
    Ok(QueryReply::ItemsImported(Box::new(ItemImport {
        file,
        dry_run,
        columns: report.columns,
        items: report.imported,
        rows_skipped: report.rows_skipped,
        remarks,
    })))
}

/// Lists the CSV files that can be imported, newest first.
///
/// This searches USB drives, the home directory and its direct subdirectories, and the parent of the lane's
/// data directory.
fn files(dir: &Path) -> Vec<String> {
    let places = [
        (Some("/media".into()), 3),
        (Some("/run/media".into()), 3),
        (std::env::home_dir(), 1),
        (dir.join("..").canonicalize().ok(), 0),
    ];
    let mut found = Vec::new();
    for (place, depth) in places {
        if let Some(place) = place {
            collect(&place, depth, &mut found);
        }
    }
    found.sort_by_cached_key(|file| {
        (
            Reverse(
                file.metadata()
                    .and_then(|metadata| metadata.modified())
                    .ok(),
            ),
            file.clone(),
        )
    });
    found.dedup();
    found
        .iter()
        .map(|file| file.display().to_string())
        .collect()
}

fn collect(dir: &Path, depth: u8, found: &mut Vec<PathBuf>) {
    for entry in dir
        .read_dir()
        .into_iter()
        .flatten()
        .flatten()
        .take(ENTRIES_MAX)
    {
        let name = entry.file_name().to_string_lossy().to_lowercase();
        if name.starts_with('.') {
            continue;
        }
        if [".csv", ".tsv", ".csv.gz"]
            .iter()
            .any(|end| name.ends_with(end))
        {
            found.push(entry.path());
        } else if depth > 0 {
            collect(&entry.path(), depth - 1, found);
        }
    }
}
