//! Tests of the workspace's dependency rules: which crates may depend on which, and what the pure crates must
//! not use.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;

use serde_json::Value;

/// The pure crates. Each may depend only on those listed before it.
const PURE: [&str; 8] = [
    "money",
    "i18n",
    "catalog",
    "model",
    "promotions",
    "sale",
    "ledger",
    "wire",
];

/// The failpoint crate. Any crate may depend on it, and it has no dependencies.
const FAILPOINT_CRATE: &str = "failpoints";

/// Crates that no pure crate may depend on, even transitively.
const IMPURE: [&str; 12] = [
    "tokio",
    "rusqlite",
    "libsqlite3-sys",
    "libp2p",
    "mdns-sd",
    "egui",
    "egui-winit",
    "openraft",
    "axum",
    "reqwest",
    "getrandom",
    "rand",
];

/// Slow-to-build crates, each paired with the only workspace crates that may depend on it.
const RESTRICTED: [(&str, &[&str]); 10] = [
    ("workspace-hack", &["node", "simulations", "bench"]),
    ("openraft", &["consensus"]),
    ("libp2p", &["mesh"]),
    ("mdns-sd", &["mesh"]),
    (
        "rusqlite",
        &["checksums", "storage", "reports", "hq", "simulations"],
    ),
    ("tokio-postgres", &["hq-postgres"]),
    ("egui-winit", &["ui"]),
    (
        "axum",
        &["lane-http", "hq-http", "office", "office-lane", "office-hq"],
    ),
    (
        "reqwest",
        &["node", "lane-http", "hq-http", "demo", "adyen", "bench"],
    ),
    (
        "getrandom",
        &[
            "node",
            "hq-http",
            "office",
            "office-lane",
            "office-hq",
            "workspace-hack",
        ],
    ),
];

/// Crates that the simulator must not depend on, because it runs lanes on a simulated network and disks.
const NOT_SIMULATED: [&str; 5] = ["axum", "libp2p", "mdns-sd", "egui", "reqwest"];

/// Crates that only the binary and the benchmarks may depend on, so that editing them rebuilds nothing else.
const LEAVES: [&str; 3] = ["ui", "demo", "audit"];

/// The workspace crates that each adapter may depend on.
const MAY_USE: [(&str, &[&str]); 16] = [
    ("recording", &["catalog", "model"]),
    ("backup", &["model", "ledger", "providers"]),
    ("providers", &[]),
    (
        "reports",
        &["checksums", "money", "catalog", "model", "ledger"],
    ),
    (
        "office",
        &[
            "money",
            "i18n",
            "catalog",
            "promotions",
            "model",
            "sale",
            "ledger",
            "wire",
            "api",
            "devices",
            "reports",
        ],
    ),
    ("api", &["money", "catalog", "model"]),
    ("devices", &["money", "i18n", "catalog", "model"]),
    (
        "storage",
        &["checksums", "model", "ledger", "wire", "providers"],
    ),
    ("mesh", &["providers"]),
    ("sync", &["model", "ledger", "wire", "providers"]),
    (
        "hq",
        &[
            "promotions",
            "reports",
            "money",
            "catalog",
            "model",
            "ledger",
            "wire",
            "providers",
            "storage",
        ],
    ),
    (
        "hq-http",
        &[
            "money",
            "catalog",
            "model",
            "ledger",
            "wire",
            "providers",
            "storage",
            "sync",
            "hq",
            "backup",
            "hq-postgres",
        ],
    ),
    ("hq-postgres", &["hq"]),
    ("consensus", &["providers", "storage", "wire", "ledger"]),
    (
        "ui",
        &[
            "api", "money", "i18n", "catalog", "model", "devices", "raster",
        ],
    ),
    (
        "testkit",
        &["money", "catalog", "model", "promotions", "sale", "ledger"],
    ),
];

struct Workspace {
    crates: BTreeSet<String>,
    /// The direct dependencies of each crate, excluding dev and build dependencies.
    direct: BTreeMap<String, BTreeSet<String>>,
}

impl Workspace {
    fn read() -> Workspace {
        let output = Command::new(env!("CARGO"))
            .args(["metadata", "--format-version=1", "--offline", "--locked"])
            .args(["--filter-platform", &host()])
            .current_dir(root())
            .output()
            .expect("cargo runs");
        assert!(
            output.status.success(),
            "cargo metadata: {}",
            String::from_utf8_lossy(&output.stderr)
        );
        let metadata: Value = serde_json::from_slice(&output.stdout).expect("cargo prints JSON");
        let mut names = BTreeMap::new();
        for package in metadata["packages"].as_array().expect("packages") {
            names.insert(
                package["id"].as_str().expect("id").to_owned(),
                package["name"].as_str().expect("name").to_owned(),
            );
        }
        let name_of = |id: &Value| names[id.as_str().expect("id")].clone();
        let members = metadata["workspace_members"].as_array().expect("members");
        let mut direct: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for node in metadata["resolve"]["nodes"].as_array().expect("nodes") {
            let dependencies = node["deps"].as_array().expect("deps").iter();
            let normal = dependencies.filter(|dep| {
                let kinds = dep["dep_kinds"].as_array().expect("kinds");
                kinds.iter().any(|kind| kind["kind"].is_null())
            });
            let entry = direct.entry(name_of(&node["id"])).or_default();
            entry.extend(normal.map(|dep| name_of(&dep["pkg"])));
        }
        Workspace {
            crates: members.iter().map(name_of).collect(),
            direct,
        }
    }

    fn workspace_dependencies(&self, name: &str) -> Vec<&String> {
        let members_by_name = self.direct[name].intersection(&self.crates);
        members_by_name
            .filter(|name| *name != FAILPOINT_CRATE)
            .collect()
    }
}

/// Returns a crate's transitive dependencies when it is built on its own. `cargo metadata` cannot be used
/// here, because it unifies features across the workspace.
fn transitive_dependencies(name: &str) -> BTreeSet<String> {
    let packages = cargo_tree(&["-p", name], "normal");
    let names = packages.iter().map(|package| package_name(package));
    names.map(str::to_owned).collect()
}

/// Lists the packages needed to build `selection`, following only the dependency kinds in `edges`. Each is
/// formatted as `name version|features`.
fn cargo_tree(selection: &[&str], edges: &str) -> BTreeSet<String> {
    let output = Command::new(env!("CARGO"))
        .args(["tree", "--offline", "--locked", "--prefix", "none"])
        .args(["-f", "{p}|{f}", "-e", edges])
        .args(selection)
        .current_dir(root())
        .output()
        .expect("cargo runs");
    assert!(output.status.success(), "cargo tree {selection:?}");
    let text = String::from_utf8_lossy(&output.stdout).replace(" (*)", "");
    let packages = text.lines().filter(|line| line.contains('|'));
    packages.map(str::to_owned).collect()
}

fn package_name(package: &str) -> &str {
    package.split(' ').next().unwrap_or_default()
}

/// Returns the host's target triple. Only dependencies for this target are sure to have been downloaded.
fn host() -> String {
    let output = Command::new("rustc")
        .arg("-vV")
        .output()
        .expect("rustc runs");
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    let host = text.lines().find_map(|line| line.strip_prefix("host: "));
    host.expect("rustc names its host").to_owned()
}

fn root() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../.."))
}

#[test]
fn pure_crates_have_no_impure_dependencies() {
    for name in PURE {
        let reached = transitive_dependencies(name);
        assert!(reached.contains(name), "{name} is in its own tree");
        let forbidden: Vec<_> = IMPURE
            .iter()
            .filter(|bad| reached.contains(**bad))
            .collect();
        assert!(forbidden.is_empty(), "{name} depends on {forbidden:?}");
    }
}

#[test]
fn dependencies_point_one_way() {
    let workspace = Workspace::read();
    for (i, name) in PURE.iter().enumerate() {
        for dependency in workspace.workspace_dependencies(name) {
            let allowed = &PURE[..i];
            assert!(
                allowed.contains(&dependency.as_str()),
                "{name} may depend on {allowed:?}, not on {dependency}"
            );
        }
    }
    for (name, allowed) in MAY_USE {
        for dependency in workspace.workspace_dependencies(name) {
            assert!(
                allowed.contains(&dependency.as_str()),
                "{name} may depend on {allowed:?}, not on {dependency}"
            );
        }
    }
}

#[test]
fn simulator_depends_on_no_gui_or_real_network() {
    let reached = transitive_dependencies("simulations");
    assert!(reached.contains("lane"));
    let forbidden = NOT_SIMULATED.iter().filter(|bad| reached.contains(**bad));
    let forbidden: Vec<_> = forbidden.collect();
    assert!(forbidden.is_empty(), "simulations depends on {forbidden:?}");
}

#[test]
fn only_the_binary_depends_on_leaf_crates() {
    let workspace = Workspace::read();
    for name in workspace
        .crates
        .iter()
        .filter(|name| !["node", "bench"].contains(&name.as_str()))
    {
        for leaf in LEAVES {
            assert!(
                !workspace.direct[name].contains(leaf),
                "{name} may not depend on {leaf}"
            );
        }
    }
}

/// Checks that `cargo run`, `cargo run -p simulations` and `cargo test --workspace` can share one build of
/// every third-party crate.
#[test]
fn binaries_resolve_the_same_features() {
    let members = Workspace::read().crates;
    // Cargo resolves features separately for build scripts and macros, so a crate can appear twice. The first
    // pass leaves out build scripts and macros, so that their features cannot hide a difference in the linked
    // code.
    for edges in ["normal,no-proc-macro", "normal,build"] {
        let workspace = cargo_tree(&["--workspace"], &format!("{edges},dev"));
        for binary in ["node", "simulations"] {
            let alone = cargo_tree(&["-p", binary], edges);
            for package in alone.difference(&workspace) {
                let name = package_name(package);
                let expected = workspace.iter().filter(|other| package_name(other) == name);
                assert!(
                    members.contains(name),
                    "{binary} builds {package}, but the workspace builds {:?}: update workspace-hack",
                    Vec::from_iter(expected)
                );
            }
        }
    }
}

#[test]
fn failpoints_have_no_dependencies_and_are_off_by_default() {
    let reached = transitive_dependencies(FAILPOINT_CRATE);
    assert_eq!(reached, BTreeSet::from([FAILPOINT_CRATE.to_owned()]));
    let manifest = root()
        .join("crates")
        .join(FAILPOINT_CRATE)
        .join("Cargo.toml");
    let manifest = std::fs::read_to_string(manifest).expect("the crate has a manifest");
    assert!(manifest.contains("\non = []\n") && !manifest.contains("\ndefault"));
}

#[test]
fn heavy_dependencies_stay_where_they_belong() {
    let workspace = Workspace::read();
    for (dependency, homes) in RESTRICTED {
        for name in &workspace.crates {
            let uses = workspace.direct[name].contains(dependency);
            assert!(
                !uses || homes.contains(&name.as_str()),
                "{dependency} belongs in {homes:?}, not in {name}"
            );
        }
    }
}

/// Checks that deterministic crates do not mention clocks, I/O or production-only types.
#[test]
fn deterministic_crates_use_no_clocks_or_production_types() {
    let check = |dir: &str, words: &[&str], allowed: &[&str]| {
        let mut files = Vec::new();
        collect(&root().join(dir), &mut files);
        assert!(!files.is_empty(), "{dir} has no sources");
        for file in files {
            let shown = file
                .strip_prefix(root())
                .unwrap_or(&file)
                .display()
                .to_string();
            if allowed.iter().any(|prefix| shown.starts_with(prefix)) {
                continue;
            }
            let text = std::fs::read_to_string(&file).expect("sources are text");
            let code = text
                .lines()
                .filter(|line| !line.trim_start().starts_with("//"));
            for (number, line) in code.enumerate() {
                for word in words {
                    assert!(!line.contains(word), "{shown}:{number}: {word} in: {line}");
                }
            }
        }
    };
    let clocks = [
        "SystemTime",
        "Instant::now",
        "Timestamp::now",
        "Zoned::now",
        "std::fs",
        "std::net",
        "HashMap",
        "HashSet",
    ];
    for name in PURE {
        check(&format!("crates/{name}/src"), &clocks, &[]);
    }
    let production = [
        "tokio::time",
        "tokio::fs",
        "tokio::net",
        "spawn_blocking",
        "libp2p",
        "rusqlite",
        "SystemTime",
        "Instant::now",
        "std::fs",
        "std::net",
    ];
    check("crates/register/lane/src", &production, &[]);
    check(
        "consensus/src",
        &production,
        &["consensus/src/tests", "consensus/src/runtime"],
    );
}

fn collect(dir: &Path, files: &mut Vec<std::path::PathBuf>) {
    for entry in std::fs::read_dir(dir).into_iter().flatten().flatten() {
        let path = entry.path();
        if path.is_dir() {
            collect(&path, files);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            files.push(path);
        }
    }
}
