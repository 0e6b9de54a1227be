//! Tests of the workspace's dependency rules: which crates may depend on which, and what the pure crates must
//! not use.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;

use serde_json::Value;

use crate::sources::root;

/// The directories that hold the crates. A crate may depend only on its own group and on earlier ones.
const GROUPS: [&str; 11] = [
    "crates/domain",
    "crates/interfaces",
    "crates/services",
    "consensus",
    "crates/register",
    "crates/head-office",
    "crates/back-office",
    "ui",
    "crates/tools",
    "node",
    "simulations",
];

/// The pure crates. Each may depend only on those listed before it.
pub const PURE: [&str; 9] = [
    "money",
    "i18n",
    "catalog",
    "model",
    "promotions",
    "sale",
    "admin",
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

/// Crates that only the listed workspace crates may depend on.
const RESTRICTED: &[(&str, &[&str])] = &[
    // Editing one of these must rebuild little else.
    ("ui", &["node", "bench"]),
    ("demo", &["node", "bench"]),
    ("audit", &["node", "bench"]),
    ("harness", &["demo", "bench"]),
    // The rest of the product reaches a provider through `cards`. The others here run its simulator.
    ("adyen", &["card-providers", "node", "demo"]),
    ("stripe", &["card-providers", "node"]),
    // These call the operating system.
    ("rustix", &["platform", "workspace-hack"]),
    ("windows-sys", &["platform"]),
    ("libc", &[]),
    ("nix", &[]),
    // These are slow to build.
    ("workspace-hack", &["node", "simulations", "bench"]),
    ("openraft", &["consensus"]),
    ("libp2p", &["mesh"]),
    ("mdns-sd", &["mesh"]),
    (
        "rusqlite",
        &["checksums", "storage", "reports", "hq", "simulations"],
    ),
    ("tokio-postgres", &["hq-postgres"]),
    ("lettre", &["smtp"]),
    ("egui-winit", &["ui"]),
    (
        "axum",
        &[
            "openapi",
            "lane-http",
            "hq-http",
            "office",
            "office-lane",
            "office-hq",
        ],
    ),
    (
        "reqwest",
        &[
            "node",
            "lane-http",
            "hq-http",
            "demo",
            "harness",
            "adyen",
            "stripe",
            "bench",
        ],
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

/// Limits that are stricter than the order of the groups: the only workspace crates that each may depend on.
const MAY_USE: &[(&str, &[&str])] = &[
    ("platform", &[]),
    ("acceptor", &[]),
    ("oracle", &[]),
    ("recording", &["catalog", "model"]),
    ("backup", &["platform", "model", "ledger", "providers"]),
    ("providers", &[]),
    ("certificates", &[]),
    ("smtp", &["catalog"]),
    (
        "reports",
        &["checksums", "money", "catalog", "model", "ledger"],
    ),
    (
        "office",
        &[
            "workbook",
            "money",
            "i18n",
            "catalog",
            "promotions",
            "model",
            "sale",
            "admin",
            "ledger",
            "wire",
            "api",
            "devices",
            "reports",
        ],
    ),
    ("cards", &["i18n", "model"]),
    ("api", &["admin", "cards", "money", "catalog", "model"]),
    (
        "devices",
        &["cards", "platform", "money", "i18n", "catalog", "model"],
    ),
    (
        "storage",
        &[
            "platform",
            "checksums",
            "catalog",
            "model",
            "ledger",
            "wire",
            "providers",
        ],
    ),
    ("mesh", &["platform", "providers"]),
    ("sync", &["model", "ledger", "wire", "providers"]),
    (
        "hq",
        &[
            "workbook",
            "i18n",
            "admin",
            "api",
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
            "admin",
            "api",
            "platform",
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
            "openapi",
            "smtp",
            "certificates",
            "cards",
            "card-providers",
            "hq-postgres",
        ],
    ),
    ("hq-postgres", &["hq"]),
    ("consensus", &["providers", "storage", "wire", "ledger"]),
    (
        "ui",
        &[
            "admin", "api", "money", "i18n", "catalog", "model", "devices", "raster",
        ],
    ),
    (
        "testkit",
        &[
            "platform",
            "money",
            "i18n",
            "catalog",
            "model",
            "promotions",
            "sale",
            "ledger",
        ],
    ),
];

struct Member {
    /// The index in [`GROUPS`].
    group: usize,
    /// The direct dependencies on any system, excluding dev and build dependencies.
    dependencies: BTreeSet<String>,
}

/// Returns the workspace's crates by name.
fn members() -> BTreeMap<String, Member> {
    let metadata = cargo(&["metadata", "--format-version=1", "--no-deps"]);
    let metadata: Value = metadata.parse().expect("cargo prints JSON");
    let name_of = |package: &Value| package["name"].as_str().expect("name").to_owned();

    let mut members = BTreeMap::new();
    for package in metadata["packages"].as_array().expect("packages") {
        let manifest = Path::new(package["manifest_path"].as_str().expect("path"));
        let group = GROUPS
            .iter()
            .position(|dir| manifest.starts_with(root().join(dir)));

        let dependencies = package["dependencies"].as_array().expect("dependencies");
        let normal = dependencies.iter().filter(|it| it["kind"].is_null());

        let member = Member {
            group: group.expect("every crate is in a group"),
            dependencies: normal.map(name_of).collect(),
        };
        members.insert(name_of(package), member);
    }
    members
}

fn cargo(args: &[&str]) -> String {
    let output = Command::new(env!("CARGO"))
        .args(args)
        .args(["--offline", "--locked"])
        .current_dir(root())
        .output()
        .expect("cargo runs");
    assert!(output.status.success(), "cargo {args:?}: {output:?}");
    String::from_utf8_lossy(&output.stdout).into_owned()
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
    let tree = ["tree", "--prefix", "none", "-f", "{p}|{f}", "-e", edges];
    let text = cargo(&[&tree, selection].concat()).replace(" (*)", "");
    let packages = text.lines().filter(|line| line.contains('|'));
    packages.map(str::to_owned).collect()
}

fn package_name(package: &str) -> &str {
    package.split(' ').next().unwrap_or_default()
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
fn groups_depend_only_downward() {
    let members = members();
    for (name, member) in &members {
        for (other, dependency) in &members {
            // The benchmarks measure the real program.
            let is_exception = name == "bench" && other == "node";
            if member.dependencies.contains(other) && !is_exception {
                assert!(
                    dependency.group <= member.group,
                    "{name} may not depend on {other}, which is in a later group"
                );
            }
        }
    }
}

#[test]
fn crates_keep_to_their_boundaries() {
    let members = members();
    let pure = (0..PURE.len()).map(|i| (PURE[i], &PURE[..i]));

    for (name, listed) in pure.chain(MAY_USE.iter().copied()) {
        let allowed = [listed, &[FAILPOINT_CRATE]].concat();
        for dependency in &members[name].dependencies {
            assert!(
                !members.contains_key(dependency) || allowed.contains(&dependency.as_str()),
                "{name} may depend on {allowed:?}, not on {dependency}"
            );
        }
    }
}

#[test]
fn simulator_depends_on_no_gui_or_real_network() {
    let reached = transitive_dependencies("simulations");
    assert!(reached.contains("lane"));
    let forbidden: Vec<_> = NOT_SIMULATED
        .iter()
        .filter(|bad| reached.contains(**bad))
        .collect();
    assert!(forbidden.is_empty(), "simulations depends on {forbidden:?}");
}

/// Checks that `cargo run`, `cargo run -p simulations` and `cargo test --workspace` can share one build of
/// every third-party crate.
#[test]
fn binaries_resolve_the_same_features() {
    let members = members();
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
                    members.contains_key(name),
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
    let manifest = root().join("crates/domain/failpoints/Cargo.toml");
    let manifest = std::fs::read_to_string(manifest).expect("the crate has a manifest");
    assert!(manifest.contains("\non = []\n") && !manifest.contains("\ndefault"));
}

#[test]
fn restricted_dependencies_stay_where_they_belong() {
    for (name, member) in members() {
        for (dependency, homes) in RESTRICTED {
            let uses = member.dependencies.contains(*dependency);
            assert!(
                !uses || homes.contains(&name.as_str()),
                "{dependency} belongs in {homes:?}, not in {name}"
            );
        }
    }
}
