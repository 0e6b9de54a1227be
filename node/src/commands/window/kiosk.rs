//! Shows the back office in a full-screen browser on the register's own screen.
//!
//! The browser can connect only to the back office's loopback port. It starts with an empty profile, and is
//! closed when its session ends. The session lasts as long as the connection to the lane that asked for it.

use std::io;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use api::{BackOfficeReply, LaneProblem, Query, QueryReply, Update, WindowRequest};
use reqwest::header::{ACCEPT, COOKIE, SET_COOKIE};
use tokio::sync::Mutex;
use tokio::time::timeout;

use super::link;

const BROWSERS: [&str; 4] = [
    "chromium",
    "chromium-browser",
    "google-chrome",
    "microsoft-edge",
];
/// Runs a program until its input closes, so that a browser cannot keep covering the window after a crash.
const UNTIL_STDIN_CLOSES: &str = r#"exec 3<&0; (read -r _ <&3; kill $$) & exec "$@""#;
const DEVTOOLS_DISALLOWED: u8 = 2;
const PAGE_TIMEOUT: Duration = Duration::from_secs(30);
const PROFILE_DIR: &str = "office-browser";
const CHECK_INTERVAL: Duration = Duration::from_millis(200);
/// A browser that exits within this time has failed to start.
const STARTUP_TIME: Duration = Duration::from_secs(1);

/// Held while a browser is running.
static SCREEN: Mutex<()> = Mutex::const_new(());

/// A running browser, which is stopped when this is dropped.
struct Browser(Child);

impl Browser {
    fn start(program: &str, link: &str, profile: &Path) -> io::Result<Browser> {
        let address = link.split('/').nth(2).unwrap_or_default();
        let preferences = serde_json::json!({
            "policy": { "url_blocklist": ["*"], "url_allowlist": [address, "blob:*", "chrome://print", "chrome-untrusted://print"] },
            "devtools": { "availability": DEVTOOLS_DISALLOWED },
            "plugins": { "always_open_pdf_externally": true },
            "translate": { "enabled": false },
        });
        std::fs::create_dir_all(profile.join("Default"))?;
        std::fs::write(profile.join("Default/Preferences"), preferences.to_string())?;
        let mut command = Command::new("sh");
        command
            .args(["-c", UNTIL_STDIN_CLOSES, "sh", program])
            .args([
                "--kiosk",
                "--no-first-run",
                "--no-default-browser-check",
                "--noerrdialogs",
            ])
            .args([
                "--disable-extensions",
                "--disable-features=Translate",
                "--password-store=basic",
            ])
            // On a slow computer, the default of 15 seconds leaves a blank screen.
            .arg("--ipc-connection-timeout=300")
            // Without this, Ctrl+N opens a window with an address bar.
            .arg("--force-app-mode")
            // Every other address goes to a proxy that does not exist.
            .arg("--proxy-server=127.0.0.1:1")
            .arg(format!("--proxy-bypass-list=<-loopback>;{address}"))
            .arg(format!("--user-data-dir={}", profile.display()))
            .arg(format!("--app={link}"));
        if let Some(bounds) = ui::focused_window_bounds() {
            let x = bounds.min.x;
            let y = bounds.min.y;
            let width = bounds.width();
            let height = bounds.height();
            command.arg(format!("--window-position={x},{y}"));
            command.arg(format!("--window-size={width},{height}"));
        }
        command
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        command.spawn().map(Browser)
    }

    fn is_running(&mut self) -> bool {
        matches!(self.0.try_wait(), Ok(None))
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        // These fail only if the browser has already exited.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Returns the address that signs in to a session for the manager at the register.
async fn start_session(
    reader: &mut link::LinkReader,
    writer: &mut link::LinkWriter,
) -> io::Result<Result<String, LaneProblem>> {
    writer
        .send(&WindowRequest::Query(0, Query::KioskLink))
        .await?;
    loop {
        match reader.receive_update().await? {
            Update::Reply {
                reply: Ok(QueryReply::KioskLink(link)),
                ..
            } => return Ok(Ok(link.0)),
            Update::Reply {
                reply: Err(problem),
                ..
            } => return Ok(Err(problem)),
            _ => {}
        }
    }
}

/// Reads the back office's *Needs attention* page, so that the window never has a list of its own.
pub(super) async fn read_attention(dir: &Path) -> anyhow::Result<Result<QueryReply, LaneProblem>> {
    let (mut reader, mut writer) = link::connect(dir).await?;
    let link = match start_session(&mut reader, &mut writer).await? {
        Ok(link) => reqwest::Url::parse(&link)?,
        Err(problem) => return Ok(Err(problem)),
    };

    let client = reqwest::Client::builder()
        .no_proxy()
        .redirect(reqwest::redirect::Policy::none())
        .timeout(PAGE_TIMEOUT)
        .build()?;
    let signed_in = client.get(link.clone()).send().await?;
    let cookies = signed_in.headers().get_all(SET_COOKIE).iter();
    let cookies =
        Vec::from_iter(cookies.filter_map(|cookie| cookie.to_str().ok()?.split(';').next()));

    let page = client
        .get(link.join("/attention")?)
        .header(COOKIE, cookies.join("; "))
        .header(ACCEPT, "application/json");
    let notices = page.send().await?.error_for_status()?.json().await?;
    Ok(Ok(QueryReply::BackOffice(BackOfficeReply::Attention {
        notices,
    })))
}

/// Opens the back office for the manager at the register, in place of any browser that is already open.
pub(super) async fn open(dir: &Path) -> io::Result<Result<QueryReply, LaneProblem>> {
    let (mut reader, mut writer) = link::connect(dir).await?;
    let link = match start_session(&mut reader, &mut writer).await? {
        Ok(link) => link,
        Err(problem) => return Ok(Err(problem)),
    };

    let turn = SCREEN.lock().await;
    let profile = dir.join(PROFILE_DIR);
    let _ = std::fs::remove_dir_all(&profile);
    let path = std::env::var_os("PATH").unwrap_or_default();
    let is_installed =
        |name: &&str| std::env::split_paths(&path).any(|dir| dir.join(name).exists());
    for program in Vec::from_iter(BROWSERS.into_iter().filter(is_installed)) {
        let Ok(mut browser) = Browser::start(program, &link, &profile) else {
            continue;
        };
        tokio::time::sleep(STARTUP_TIME).await;
        if !browser.is_running() {
            tracing::warn!(program, "the browser exited at startup");
            continue;
        }
        tokio::spawn(async move {
            while browser.is_running() {
                if let Ok(Err(_)) = timeout(CHECK_INTERVAL, reader.receive_update()).await {
                    break;
                }
            }

            drop(writer);
            tokio::task::spawn_blocking(move || {
                drop(browser);
                let _ = std::fs::remove_dir_all(&profile);
                drop(turn);
            });
        });
        return Ok(Ok(QueryReply::BackOffice(BackOfficeReply::Opened)));
    }

    Ok(Ok(QueryReply::BackOffice(BackOfficeReply::NoBrowser)))
}
