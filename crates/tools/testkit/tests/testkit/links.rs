//! Checks that relative links in Markdown files resolve, and that the README stays short.

use std::fs;
use std::path::{Path, PathBuf};

use crate::sources::root;

const README_BYTES_MAX: usize = 8_000;

fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// Collects the Markdown files under `dir`, skipping build output and Git's own directory.
fn collect_markdown(dir: &Path, files: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(dir).into_iter().flatten().flatten() {
        let path = entry.path();
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            if !path.ends_with("target") && !path.ends_with(".git") {
                collect_markdown(&path, files);
            }
        } else if path.extension().is_some_and(|extension| extension == "md") {
            files.push(path);
        }
    }
}

/// Returns the lines that are outside fenced code blocks.
fn prose(text: &str) -> Vec<&str> {
    let mut lines = Vec::new();
    let mut in_code = false;
    for line in text.lines() {
        if line.trim_start().starts_with("```") {
            in_code = !in_code;
        } else if !in_code {
            lines.push(line);
        }
    }
    lines
}

/// Returns the targets of all inline links and images, except those in code and those to other sites.
fn relative_links(text: &str) -> Vec<String> {
    let prose = prose(text).join("\n");
    let without_code: String = prose.split('`').step_by(2).collect();
    without_code
        .split("](")
        .skip(1)
        .filter_map(|rest| rest.split_once(')'))
        .map(|(target, _)| target.to_owned())
        .filter(|target| !target.contains(':'))
        .collect()
}

/// Returns the anchors that GitHub and mdBook generate for the headings in `text`.
fn anchors(text: &str) -> Vec<String> {
    prose(text)
        .into_iter()
        .filter(|line| line.starts_with('#'))
        .map(|line| {
            let heading = line.trim_start_matches('#').trim();
            let mut anchor = heading.to_lowercase().replace(' ', "-");
            anchor.retain(|c| c.is_alphanumeric() || c == '-' || c == '_');
            anchor
        })
        .collect()
}

fn resolves(file: &Path, link: &str) -> bool {
    let (path, anchor) = link.split_once('#').unwrap_or((link, ""));
    let target = if path.is_empty() {
        file.to_owned()
    } else {
        file.with_file_name(path)
    };
    if anchor.is_empty() {
        return target.exists();
    }
    fs::read_to_string(target).is_ok_and(|text| anchors(&text).iter().any(|name| name == anchor))
}

#[test]
fn relative_links_resolve() {
    let mut files = Vec::new();
    collect_markdown(root(), &mut files);
    let mut checked = 0;
    let mut broken = Vec::new();
    for file in &files {
        for link in relative_links(&read(file)) {
            checked += 1;
            if !resolves(file, &link) {
                broken.push(format!("{}: {link}", file.display()));
            }
        }
    }
    assert!(broken.is_empty(), "broken links:\n{}", broken.join("\n"));
    assert!(checked > 100, "only {checked} links were found");
}

#[test]
fn missing_files_and_anchors_are_detected() {
    let readme = root().join("README.md");
    assert!(resolves(&readme, "#lanemesh"));
    assert!(!resolves(&readme, "#no-such-heading"));
    assert!(!resolves(&readme, "no-such-file.md"));
}

#[test]
fn readme_is_short() {
    let bytes = read(&root().join("README.md")).len();
    assert!(
        bytes <= README_BYTES_MAX,
        "README.md has {bytes} bytes; move the details to node/docs"
    );
}
