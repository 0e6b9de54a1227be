//! Checks that clocks, I/O and operating system calls stay in the crates that are meant for them.

use std::path::Path;

pub fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .ancestors()
        .nth(3)
        .expect("the crate is in a group")
}

/// A Rust file's path from the workspace's root, and its contents.
type Source = (String, String);

/// Returns every non-test source file in the workspace.
pub fn sources() -> Vec<Source> {
    let skipped = ["tests", "tests.rs", "examples", "benches", "target"];
    let dirs = ["crates", "consensus", "node", "simulations", "ui"];
    dirs.map(|dir| read(dir, &skipped)).concat()
}

/// Reads the Rust files below `dir`, except for the files and directories named in `skipped`.
fn read(dir: &str, skipped: &[&str]) -> Vec<Source> {
    let mut files = Vec::new();
    for entry in root().join(dir).read_dir().expect(dir).flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        if skipped.contains(&name.as_str()) {
            continue;
        }

        let path = format!("{dir}/{name}");
        if entry.path().is_dir() {
            files.extend(read(&path, skipped));
        } else if name.ends_with(".rs") {
            let text = std::fs::read_to_string(entry.path()).expect("sources are text");
            files.push((path, text));
        }
    }
    files
}

/// Fails if any line other than a comment is forbidden.
fn check(files: &[Source], is_forbidden: impl Fn(&str) -> bool) {
    assert!(!files.is_empty());

    let mut found = Vec::new();
    for (path, text) in files {
        for (number, line) in (1..).zip(text.lines().map(str::trim)) {
            if !line.starts_with("//") && is_forbidden(line) {
                found.push(format!("{path}:{number}: {line}"));
            }
        }
    }
    assert!(found.is_empty(), "{found:#?}");
}

fn mentions(text: &str, words: &[&str]) -> bool {
    words.iter().any(|word| text.contains(word))
}

#[test]
fn operating_system_calls_belong_in_platform() {
    let calls = [
        "std::os",
        "os::unix",
        "signal::unix",
        "os::windows",
        "signal::windows",
        "\"/proc",
        "\"/sys",
        "sys/class",
        "cfg_select!",
    ];
    let systems = [
        "unix",
        "windows",
        "target_os",
        "target_family",
        "target_vendor",
    ];

    let mut files = sources();
    files.retain(|(path, _)| !mentions(path, &["services/platform/", "tools/testkit/"]));
    for (_, text) in &mut files {
        if let Some(tests) = text.find("\nmod tests {") {
            text.truncate(tests);
        }
    }

    // `dependencies.rs` restricts `rustix`, `libc` and the like.
    check(&files, |line| {
        mentions(line, &calls) || (line.contains("cfg") && mentions(line, &systems))
    });
}

#[test]
fn deterministic_crates_use_no_clocks_or_production_types() {
    let io = ["SystemTime", "Instant::now", "std::fs", "std::net"];

    let impure = ["Timestamp::now", "ZonedDateTime::now", "HashMap", "HashSet"];
    for name in crate::dependencies::PURE {
        let group = if name == "wire" {
            "interfaces"
        } else {
            "domain"
        };
        check(&read(&format!("crates/{group}/{name}/src"), &[]), |line| {
            mentions(line, &io) || mentions(line, &impure)
        });
    }

    let production = [
        "tokio::time",
        "tokio::fs",
        "tokio::net",
        "spawn_blocking",
        "libp2p",
        "rusqlite",
        "platform::",
    ];
    let mut files = read("crates/register", &["lane-http"]);
    files.extend(read(
        "consensus/src",
        &["tests", "tests.rs", "runtime", "runtime.rs"],
    ));
    check(&files, |line| {
        mentions(line, &io) || mentions(line, &production)
    });
}

#[test]
fn replica_modules_import_only_from_lower_layers() {
    let layers = [
        "vote",
        "base",
        "rpc",
        "tentative",
        "services",
        "context",
        "history",
        "replication",
        "epochs",
        "repair",
        "membership",
        "directory",
        "participant",
        "handle",
    ];
    check_layers("crates/register/replica/src", &["lib.rs"], &layers);
}

/// The order rules out import cycles. Only the wiring, which is left out, may name `Lane`.
#[test]
fn lane_modules_import_only_from_lower_layers() {
    let layers = [
        "flight",
        "guesses",
        "shared",
        "photos",
        "register",
        "store",
        "access",
        "backups",
        "checkout",
        "customers",
        "head_office",
        "items",
        "receipts",
        "reports",
        "stock",
        "changes",
        "decisions",
        "monitoring",
        "peer_requests",
    ];
    let wiring = ["lib.rs", "routing.rs", "start.rs"];
    let dir = "crates/register/lane/src";

    check_layers(dir, &wiring, &layers);
    check(&read(dir, &wiring), |line| {
        mentions(line, &["impl Lane ", "Deref"])
    });
}

/// Checks that each module below `dir` imports only from itself and from the layers that precede it.
fn check_layers(dir: &str, skipped: &[&str], layers: &[&str]) {
    for file in read(dir, skipped) {
        let module = file.0[dir.len()..].split(['/', '.']).nth(1);
        let layer = layers.iter().position(|layer| Some(*layer) == module);
        let allowed = &layers[..=layer.expect("every module is a layer")];
        let is_top_level = !file.0[dir.len() + 1..].contains('/');

        // An import from the crate's root is refused too, because it hides the layer.
        check(&[file], |line| {
            let mut paths = line.split("crate::").skip(1);
            line.contains("super::super")
                || (is_top_level && line.starts_with("use super::") && line != "use super::*;")
                || paths.any(|path| !allowed.iter().any(|layer| path.starts_with(layer)))
        });
    }
}
