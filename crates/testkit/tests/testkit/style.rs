//! Style rules for the source code: functions are short, and public type names are unique.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// The maximum length of a function in lines, from its signature to its closing brace. A function whose
/// whole body is one `match` is exempt, because splitting a dispatch would lose the exhaustiveness check.
const LINES_MAX: usize = 70;

type Found = BTreeMap<String, usize>;

#[test]
fn functions_fit_on_a_screen() {
    let mut found = Found::new();
    for (path, text) in sources() {
        let file = path.file_stem().unwrap_or_default().to_string_lossy();
        let lines: Vec<&str> = text.lines().collect();
        for (at, line) in lines.iter().enumerate() {
            let Some(name) = function_name(line) else {
                continue;
            };
            let indent = line.len() - line.trim_start().len();
            let is_end = |end: &&str| end.len() == indent + 1 && end.ends_with('}');
            // A signature may span several lines, and a trait method may have no body.
            let head = lines[at..]
                .iter()
                .find(|line| line.ends_with(['{', '}', ';']));
            let size = if head.is_none_or(|head| !head.ends_with('{')) {
                1
            } else {
                lines[at..].iter().take_while(|line| !is_end(line)).count() + 1
            };
            if size > LINES_MAX && !is_dispatch(&lines[at..at + size - 1]) {
                let longest = found.entry(format!("{file}::{name}")).or_default();
                *longest = size.max(*longest);
            }
        }
    }
    assert!(found.is_empty(), "split these functions: {found:?}");
}

/// Returns whether a function's body is a single `match`. `lines` excludes the function's closing brace.
fn is_dispatch(lines: &[&str]) -> bool {
    let mut body = lines.iter().skip_while(|line| !line.ends_with('{')).skip(1);
    let Some((indent, _)) = body.next().and_then(|line| line.split_once("match ")) else {
        return false;
    };
    let end = format!("{indent}}}");
    indent.trim().is_empty()
        && body.find(|line| line.starts_with(&end)) == Some(&end.as_str())
        && body.next().is_none()
}

#[test]
fn only_a_lone_match_is_a_dispatch() {
    let check = |body: &str| is_dispatch(&Vec::from_iter(format!("fn f() {{\n{body}").lines()));
    assert!(check("  match x {\n    A => {\n    }\n  }"));
    assert!(!check("  a();\n  match x {\n  }"));
    assert!(!check("  let y = match x {\n  };"));
    assert!(!check("  match x {\n  }\n  if y {\n  }"));
}

/// Returns the name of the function that starts on this line, if any.
fn function_name(line: &str) -> Option<&str> {
    let (before, after) = line.trim_start().split_once("fn ")?;
    let mut words = before.split_whitespace();
    let is_function = words.all(|word| {
        word.starts_with("pub") || matches!(word, "const" | "async" | "unsafe" | "extern")
    });
    let end = after.find(|c: char| !c.is_alphanumeric() && c != '_')?;
    (is_function && end > 0).then(|| &after[..end])
}

#[test]
fn public_type_names_are_unique() {
    let mut found = Found::new();
    for (_, text) in sources() {
        for line in text.lines() {
            let mut words = line
                .trim_start()
                .split(|c: char| !c.is_alphanumeric() && c != '_');
            if words.next() == Some("pub")
                && matches!(
                    words.next(),
                    Some("struct" | "enum" | "trait" | "type" | "union")
                )
                && let Some(name) = words.next().filter(|name| !name.is_empty())
            {
                *found.entry(name.to_owned()).or_default() += 1;
            }
        }
    }
    found.retain(|_, times| *times > 1);
    assert!(
        found.is_empty(),
        "several public types have these names: {found:?}"
    );
}

/// Returns the path and contents of every non-test source file in the workspace.
fn sources() -> Vec<(PathBuf, String)> {
    let root = Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../.."));
    let mut files = Vec::new();
    for dir in ["crates", "consensus", "node", "simulations", "ui"] {
        collect(&root.join(dir), &mut files);
    }
    assert!(files.len() > 100);
    files
}

fn collect(dir: &Path, files: &mut Vec<(PathBuf, String)>) {
    for entry in std::fs::read_dir(dir).into_iter().flatten().flatten() {
        let path = entry.path();
        let name = entry.file_name();
        if path.is_dir() {
            if !["tests", "examples", "benches", "target"]
                .iter()
                .any(|other| name == *other)
            {
                collect(&path, files);
            }
        } else if name != "tests.rs" && path.extension().is_some_and(|extension| extension == "rs")
        {
            let text = std::fs::read_to_string(&path).expect("sources are text");
            files.push((path, text));
        }
    }
}

/// Nonstandard words, each paired with its replacement.
const NONSTANDARD_TERMS: [(&str, &str); 11] = [
    ("anew", "again"),
    ("dearest", "most expensive"),
    ("papers", "print jobs"),
    ("planted", "injected"),
    ("scarce", "limited"),
    ("shipper", "uploader"),
    ("sibling", "peer"),
    ("siblings", "peers"),
    ("unshared", "unreplicated"),
    ("vouch", "approve remotely"),
    ("vouched", "approved remotely"),
];

#[test]
fn sources_use_standard_terms() {
    let mut found = Vec::new();
    for (path, text) in sources() {
        let text = text.to_lowercase();
        let words: BTreeSet<&str> = text.split(|c: char| !c.is_alphabetic()).collect();
        for (word, term) in NONSTANDARD_TERMS {
            if words.contains(word) {
                found.push(format!(
                    "{}: write \"{term}\", not \"{word}\"",
                    path.display()
                ));
            }
        }
    }
    assert!(found.is_empty(), "{found:#?}");
}
