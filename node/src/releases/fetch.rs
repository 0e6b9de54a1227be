//! `lanemesh update`: fetches the release that the store has chosen, verifies it and stages it.
//!
//! A release is a gzipped program with a [minisign](https://jedisct1.github.io/minisign/) signature. Nothing is
//! decompressed or written before the signature has been verified, and file names are never trusted.

use std::env::consts::ARCH;
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, bail, ensure};
use clap::Args;
use flate2::read::GzDecoder;
use ledger::UpdateProblem;
use minisign_verify::{PublicKey, Signature};
use reqwest::StatusCode;
use semver::Version;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{Releases, minute, own_version, replace};
use crate::report::Report;

const FILE_BYTES_MAX: u64 = 256 << 20;
const RETRIES_MAX: u32 = 12;
const PROGRESS_BYTES: usize = 8 << 20;
/// The time for which a download may make no progress.
const STALL_TIMEOUT: Duration = Duration::from_secs(60);

/// Reads a publisher's setting from the environment, or else from the environment of the build.
macro_rules! publisher_setting {
    ($name:literal) => {
        std::env::var($name).unwrap_or_else(|_| option_env!($name).unwrap_or_default().to_owned())
    };
}

#[derive(Debug, Args)]
pub struct UpdateArgs {
    /// The lane's data directory. The lane does not need to be running.
    dir: PathBuf,
    /// The location of the releases [default: the USB drives, then the publisher's site].
    #[arg(long, value_name = "URL|FOLDER")]
    from: Option<String>,
    /// Switch in a short pause between sales, instead of waiting until the register is unused.
    #[arg(long)]
    now: bool,
}

/// The trusted comment of a release's signature.
#[derive(Serialize, Deserialize)]
struct Description {
    version: Version,
    architecture: String,
}

/// Returns the trusted comment with which this program must be signed.
pub fn describe() -> Report {
    let description = json!(Description {
        version: own_version(),
        architecture: ARCH.to_owned(),
    });
    Report::success(description.to_string(), description)
}

pub fn run(args: &UpdateArgs) -> anyhow::Result<Report> {
    let keys = publisher_setting!("LANEMESH_RELEASE_KEYS");
    let keys: Result<Vec<_>, _> = keys
        .split_whitespace()
        .map(PublicKey::from_base64)
        .collect();
    let updater = Updater {
        keys: keys.context("LANEMESH_RELEASE_KEYS must be a list of minisign public keys")?,
        releases: Releases::of_lane(&args.dir),
    };

    if updater.keys.is_empty() {
        let reason = "This build has no release keys, so it does not update. Install a newer package instead.";
        ensure!(args.from.is_none(), reason);
        return Ok(Report::done(reason));
    }

    let _lock = updater.releases.lock("update.lock")?;
    let mut errors = Vec::new();
    for source in sources(args) {
        if let Err(error) = updater.update_from(&source) {
            errors.push(format!("{error:#}"));
        }
        updater.remove_unused()?;
    }
    if args.now {
        updater.releases.change(|state| state.is_urgent = true)?;
    }

    let state = updater.releases.state();
    let current = state.version();
    let outcome = match &state.staged {
        Some(staged) => {
            format!("Version {staged} is ready. The register switches to it between sales.")
        }
        None => format!("The register stays on version {current}."),
    };
    ensure!(errors.is_empty(), "{}\n{outcome}", errors.join("\n"));
    Ok(Report::success(
        outcome,
        json!({ "current": current, "staged": state.staged }),
    ))
}

enum Source {
    Folder(PathBuf),
    Site(String),
}

fn sources(args: &UpdateArgs) -> Vec<Source> {
    match &args.from {
        Some(url) if url.contains("://") => vec![Source::Site(url.clone())],
        Some(folder) => vec![Source::Folder(folder.into())],
        None => {
            let mut drives = platform::machine::mounted_drives();
            drives.retain(|drive| !releases_in(drive).is_empty());

            let url = publisher_setting!("LANEMESH_RELEASE_URL");
            let site = (!url.is_empty()).then_some(Source::Site(url));
            drives.into_iter().map(Source::Folder).chain(site).collect()
        }
    }
}

fn file_name(version: &Version) -> String {
    format!("lanemesh-{version}-{ARCH}.gz")
}

/// Returns the versions of the release files in a folder, for any architecture.
fn releases_in(folder: &Path) -> Vec<Version> {
    let version_of = |file: fs::DirEntry| {
        let name = file.file_name().into_string().ok()?;
        let name = name.strip_prefix("lanemesh-")?.strip_suffix(".gz")?;
        name.rsplit_once('-')?.0.parse().ok()
    };

    let files = fs::read_dir(folder).into_iter().flatten().flatten();
    files.filter_map(version_of).collect()
}

impl Source {
    /// Returns a file's contents, or `None` if there is no such file.
    fn read(&self, name: &str) -> anyhow::Result<Option<Vec<u8>>> {
        match self {
            Source::Folder(folder) => {
                let path = folder.join(name);
                let mut bytes = Vec::new();
                match File::open(&path)
                    .and_then(|it| it.take(FILE_BYTES_MAX).read_to_end(&mut bytes))
                {
                    Ok(_) => Ok(Some(bytes)),
                    Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
                    Err(error) => bail!("cannot read {} ({error}): copy it again", path.display()),
                }
            }
            Source::Site(site) => {
                let url = format!("{}/{name}", site.trim_end_matches('/'));
                let downloaded = crate::commands::runtime()?.block_on(download(&url));
                downloaded.with_context(|| {
                    format!("cannot download {url}; check the internet connection")
                })
            }
        }
    }
}

/// Resumes after each interruption, until the line has stayed down for [`RETRIES_MAX`] attempts.
async fn download(url: &str) -> anyhow::Result<Option<Vec<u8>>> {
    let mut bytes = Vec::new();
    let mut longest = 0;
    let mut retries = 0;
    loop {
        match download_rest(url, &mut bytes).await {
            Ok(()) => return Ok(Some(bytes)),
            Err(error) if error.status() == Some(StatusCode::NOT_FOUND) => return Ok(None),
            Err(_) if bytes.len() > longest => {
                longest = bytes.len();
                retries = 0;
            }
            Err(error) => {
                ensure!(longest > 0 && retries < RETRIES_MAX, error);
                retries += 1;
                tokio::time::sleep(minute() / 6).await;
            }
        }
    }
}

/// Appends to `bytes`. A file that is too large is truncated, and so fails verification.
async fn download_rest(url: &str, bytes: &mut Vec<u8>) -> reqwest::Result<()> {
    let client = reqwest::Client::builder()
        .read_timeout(STALL_TIMEOUT)
        .build()?;
    let request = client
        .get(url)
        .header("range", format!("bytes={}-", bytes.len()));
    let mut response = request.send().await?.error_for_status()?;
    if response.status() != StatusCode::PARTIAL_CONTENT {
        bytes.clear();
    }

    while (bytes.len() as u64) < FILE_BYTES_MAX
        && let Some(chunk) = response.chunk().await?
    {
        bytes.extend_from_slice(&chunk);
        if bytes.len() % PROGRESS_BYTES < chunk.len() {
            eprintln!("Downloaded {} MiB.", bytes.len() >> 20);
        }
    }
    Ok(())
}

struct Updater {
    keys: Vec<PublicKey>,
    releases: Releases,
}

impl Updater {
    fn update_from(&self, source: &Source) -> anyhow::Result<()> {
        let Some(version) = self.choose(source)? else {
            return Ok(());
        };

        let state = self.releases.state();
        if version == state.version() || state.staged.as_ref() >= Some(&version) {
            return Ok(());
        }
        if version < state.version() {
            return self.refuse(&version, UpdateProblem::Older);
        }
        if state.rolled_back().any(|failed| *failed == version) {
            return self.refuse(&version, UpdateProblem::RolledBack);
        }

        let name = file_name(&version);
        let Some(archive) = source.read(&name)? else {
            return match source {
                Source::Folder(_) => self.refuse(&version, UpdateProblem::WrongArchitecture),
                Source::Site(_) => self.refuse(&version, UpdateProblem::Missing),
            };
        };

        let comment = self.verify(source, &name, &archive)?.unwrap_or_default();
        match serde_json::from_str::<Description>(&comment) {
            Ok(signed) if signed.architecture != ARCH => {
                self.refuse(&version, UpdateProblem::WrongArchitecture)
            }
            Ok(signed) if signed.version == version => self.stage(version, &archive),
            _ => self.refuse(&version, UpdateProblem::Unverified),
        }
    }

    /// Returns the version to install from a source, if any.
    fn choose(&self, source: &Source) -> anyhow::Result<Option<Version>> {
        let state = self.releases.state();
        // A register that cannot start never hears of a new setting, so it accepts any newer release.
        let pinned = if state.is_stranded() {
            None
        } else {
            self.releases.pinned()
        };

        match (pinned, source) {
            // The lane goes back by itself.
            (Some(pinned), _) if state.must_go_back(&pinned) => Ok(None),
            (Some(pinned), Source::Site(_)) => Ok(Some(pinned)),
            (None, Source::Site(_)) => {
                let stable = self.stable_version(source)?;
                // A pilot store is ahead of the stable release, and waits for it to catch up.
                Ok((stable > state.version()).then_some(stable))
            }
            (pinned, Source::Folder(folder)) => {
                let offered = releases_in(folder);
                let Some(newest) = offered
                    .iter()
                    .max_by_key(|it| (folder.join(file_name(it)).exists(), *it))
                else {
                    bail!(
                        "{} has no release: copy lanemesh-VERSION-{ARCH}.gz and its .minisig file there",
                        folder.display()
                    );
                };

                let version = pinned.unwrap_or_else(|| newest.clone());
                if !offered.contains(&version) {
                    self.refuse(newest, UpdateProblem::NotChosen)?;
                }
                Ok(Some(version))
            }
        }
    }

    /// Reads the site's stable version, and unstages a release that is no longer the stable one.
    fn stable_version(&self, site: &Source) -> anyhow::Result<Version> {
        let text = site
            .read("stable")?
            .context("the site has no stable release yet")?;
        self.verify(site, "stable", &text)?
            .context("the site's `stable` file is not signed by the publisher")?;
        let stable: Version = String::from_utf8(text)?.trim().parse()?;

        self.releases.change(|state| {
            let before = state.stable.replace(stable.clone());
            if before != state.stable && before == state.staged {
                state.staged = None;
            }
        })?;
        Ok(stable)
    }

    /// Returns the trusted comment of a file's signature, or `None` unless a trusted key has signed both.
    fn verify(
        &self,
        source: &Source,
        name: &str,
        contents: &[u8],
    ) -> anyhow::Result<Option<String>> {
        let text = source.read(&format!("{name}.minisig"))?.unwrap_or_default();
        let Ok(signature) = Signature::decode(&String::from_utf8_lossy(&text)) else {
            return Ok(None);
        };

        let is_signed = self
            .keys
            .iter()
            .any(|key| key.verify(contents, &signature, false).is_ok());
        Ok(is_signed.then(|| signature.trusted_comment().to_owned()))
    }

    /// Records a problem for the store's managers, and fails with its explanation.
    fn refuse(&self, version: &Version, problem: UpdateProblem) -> anyhow::Result<()> {
        self.releases
            .change(|state| state.record_refusal(version, problem))?;
        bail!("{}", problem.explain(&version.to_string()))
    }

    fn stage(&self, version: Version, archive: &[u8]) -> anyhow::Result<()> {
        let dir = self.releases.0.join(version.to_string());
        let options = platform::files::private_program();
        if let Err(error) = replace(&dir, "lanemesh", &mut GzDecoder::new(archive), options) {
            // Free the space first, so that the refusal can be recorded.
            self.remove_unused()?;
            return self
                .refuse(&version, UpdateProblem::NotUnpacked)
                .context(error);
        }

        Ok(self.releases.change(|state| {
            state.staged = Some(version);
            state.is_urgent = false;
        })?)
    }

    /// Deletes the releases that the state does not name, including any that are incomplete.
    fn remove_unused(&self) -> io::Result<()> {
        let state = self.releases.state();
        let used = [
            state.current.as_ref(),
            state.window.as_ref(),
            state.staged.as_ref(),
            state.previous(),
        ];

        for version in self.releases.versions() {
            if !used.contains(&Some(&version)) {
                fs::remove_dir_all(self.releases.0.join(version.to_string()))?;
            }
        }
        Ok(())
    }
}
