//! Drives headless Chromium through the DevTools protocol, over a pipe.
//!
//! Tests find controls as a user does, by their label or text, and operate them with real input events. Every
//! action waits for its target to appear, and afterward for the page to settle. A script error or a violation
//! of the content security policy fails the test.

use std::cell::Cell;
use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::{Duration, Instant};

use base64::Engine;
use serde_json::{Value, json};
use tempfile::TempDir;

/// How long the browser waits for a condition.
const TIMEOUT: Duration = Duration::from_secs(120);

/// The headless shell comes first, because it has the same engine and needs much less CPU time.
const PROGRAMS: [&str; 4] = [
    "chromium-headless-shell",
    "chromium",
    "chromium-browser",
    "google-chrome",
];
const FLAGS: &str = "--headless --remote-debugging-pipe --disable-gpu --disable-quic --no-first-run \
    --disable-background-networking --disable-component-update --disable-sync --disable-extensions \
    --disable-dev-shm-usage --no-proxy-server --hide-scrollbars --accept-lang=en-US \
    --disable-features=BackForwardCache,AutofillServerCommunication,OptimizationHints,RenderDocument";
const POLL_INTERVAL: Duration = Duration::from_millis(40);

pub const LAPTOP: (u32, u32) = (1440, 900);
pub const PHONE: (u32, u32) = (360, 780);

pub struct Browser {
    process: Child,
    messages: Receiver<Value>,
    last_id: Cell<u64>,
    session: Value,
    profile: TempDir,
}

impl Browser {
    /// Returns `None` if Chromium is not installed, except in CI, where that is a failure.
    pub fn start() -> Option<Browser> {
        Browser::start_with(&[])
    }

    pub fn start_with(flags: &[&str]) -> Option<Browser> {
        let path = std::env::var_os("PATH").unwrap_or_default();
        let mut programs =
            std::env::split_paths(&path).flat_map(|dir| PROGRAMS.map(|it| dir.join(it)));
        let Some(program) = programs.find(|program| program.is_file()) else {
            crate::skip("Chromium");
            return None;
        };
        let profile = tempfile::tempdir().expect("a temporary folder");
        // Chromium reads from descriptor 3 and writes to 4. As root, its sandbox does not work, and it would
        // raise its own priority and starve the lanes.
        let script = r#"set -- "$0" "$@"
            [ "$(id -u)" = 0 ] && set -- setpriv --bounding-set=-sys_nice --inh-caps=-sys_nice "$@" --no-sandbox
            exec "$@" 3<&0 4>&1 >/dev/null 2>&1"#;
        let mut process = Command::new("sh")
            .args(["-c", script])
            .arg(program)
            .args(FLAGS.split(' '))
            .args(flags)
            .arg(format!("--user-data-dir={}", profile.path().display()))
            .arg("--no-startup-window")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("Chromium starts");
        let output = BufReader::new(process.stdout.take().expect("a pipe"));
        let (sender, messages) = channel();
        std::thread::spawn(move || {
            let mut parsed = output
                .split(0)
                .map_while(|it| serde_json::from_slice(&it.ok()?).ok());
            parsed.try_for_each(|message| sender.send(message))
        });
        let mut browser = Browser {
            process,
            messages,
            last_id: Cell::new(0),
            session: Value::Null,
            profile,
        };
        let target = browser.call("Target.createTarget", json!({ "url": "about:blank" }));
        let attach = json!({ "targetId": target["targetId"], "flatten": true });
        browser.session = browser.call("Target.attachToTarget", attach)["sessionId"].take();
        browser.call("Page.enable", json!({}));
        browser.call("Runtime.enable", json!({}));
        browser.call(
            "Emulation.setFocusEmulationEnabled",
            json!({ "enabled": true }),
        );
        let helpers = json!({ "source": include_str!("browser.js") });
        browser.call("Page.addScriptToEvaluateOnNewDocument", helpers);
        browser.resize(LAPTOP);
        Some(browser)
    }

    /// Calls a method of the DevTools protocol.
    #[track_caller]
    pub fn call(&self, method: &str, params: Value) -> Value {
        let mut reply = self.send(method, params);
        assert!(reply["error"].is_null(), "{method}: {reply}");
        reply["result"].take()
    }

    #[track_caller]
    fn send(&self, method: &str, params: Value) -> Value {
        self.last_id.update(|id| id + 1);
        let mut request = json!({ "id": self.last_id.get(), "method": method, "params": params });
        if !self.session.is_null() {
            request["sessionId"] = self.session.clone();
        }
        let mut input = self.process.stdin.as_ref().expect("a pipe");
        input
            .write_all(format!("{request}\0").as_bytes())
            .expect("Chromium runs");
        loop {
            let message = self.messages.recv_timeout(2 * TIMEOUT).expect(method);
            assert!(
                message["method"] != "Runtime.exceptionThrown",
                "{message:#}"
            );
            if message["id"] == request["id"] {
                return message;
            }
        }
    }

    #[track_caller]
    fn try_eval(&self, script: &str) -> Result<Value, Value> {
        let params = json!({ "expression": script, "returnByValue": true, "awaitPromise": true });
        let mut reply = self.send("Runtime.evaluate", params);
        if reply["error"].is_null() && reply["result"]["exceptionDetails"].is_null() {
            return Ok(reply["result"]["result"]["value"].take());
        }
        Err(reply)
    }

    /// Evaluates JavaScript in the page, and awaits the result if it is a promise.
    #[track_caller]
    pub fn eval(&self, script: &str) -> Value {
        self.try_eval(script).expect("the script runs")
    }

    /// Waits until the page has settled and an expression is truthy, and returns its value.
    #[track_caller]
    pub fn wait_until(&self, expression: &str) -> Value {
        let started = Instant::now();
        loop {
            match self.try_eval(&format!("(driver.isSettled() && ({expression})) || null")) {
                Ok(value) if !value.is_null() => return value,
                last => assert!(
                    started.elapsed() < TIMEOUT,
                    "{expression}: {last:?}\n{}",
                    self.describe()
                ),
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// Waits until an expression is truthy, and returns its text.
    #[track_caller]
    pub fn read(&self, expression: &str) -> String {
        string(self.wait_until(expression))
    }

    fn describe(&self) -> String {
        string(self.eval("location.href + '\\n' + document.body.innerText.slice(0, 2500)"))
    }

    /// Opens a URL, or a path on the current site.
    #[track_caller]
    pub fn open(&self, url: &str) {
        let url = self.eval(&format!(
            "window.isLeaving = true, new URL({}, location.href).href",
            json!(url)
        ));
        let reply = self.call("Page.navigate", json!({ "url": url }));
        assert!(reply["errorText"].is_null(), "{url}: {reply}");
        self.wait_until("true");
    }

    pub fn url(&self) -> String {
        self.read("location.href")
    }

    /// Returns the page's visible text, with single spaces.
    pub fn text(&self) -> String {
        self.read("driver.text(document.body)")
    }

    /// Waits until the page shows `text`.
    #[track_caller]
    pub fn expect(&self, text: &str) {
        self.wait_until(&format!(
            "driver.text(document.body).includes({})",
            json!(text)
        ));
    }

    /// Reloads a page until it shows `text`, for data that arrives in the background.
    #[track_caller]
    pub fn expect_at(&self, url: &str, text: &str) {
        let started = Instant::now();
        self.open(url);
        while !self.text().contains(text) {
            assert!(
                started.elapsed() < TIMEOUT,
                "no {text:?} at {}",
                self.describe()
            );
            std::thread::sleep(10 * POLL_INTERVAL);
            self.open(url);
        }
    }

    /// Clicks the link, button or label that has this text. A target such as `css:tr a` is a selector instead.
    /// Use [`Browser::fetch`] for downloads.
    #[track_caller]
    pub fn click(&self, target: &str) -> &Browser {
        let at = self.wait_until(&format!("driver.locate({})", json!(target)));
        for kind in ["mousePressed", "mouseReleased"] {
            let event =
                json!({ "type": kind, "x": at[0], "y": at[1], "button": "left", "clickCount": 1 });
            self.call("Input.dispatchMouseEvent", event);
        }
        self.wait_until("true");
        self
    }

    /// Types into the field that has this label or name, or picks an option of a list by its text or value.
    #[track_caller]
    pub fn fill(&self, label: &str, text: &str) {
        if self.wait_until(&format!(
            "driver.prepare({}, {})",
            json!(label),
            json!(text)
        )) == "type"
        {
            self.call("Input.insertText", json!({ "text": text }));
        }
    }

    /// Types into a field and presses Enter.
    #[track_caller]
    pub fn enter(&self, label: &str, text: &str) {
        self.fill(label, text);
        self.press("Enter");
    }

    /// Fills in fields and clicks a button.
    #[track_caller]
    pub fn submit(&self, fields: &[(&str, &str)], button: &str) {
        for (label, text) in fields {
            self.fill(label, text);
        }
        self.click(button);
    }

    #[track_caller]
    pub fn value(&self, label: &str) -> String {
        string(self.wait_until(&format!("[driver.field({}).value]", json!(label)))[0].take())
    }

    /// Presses Enter, Escape or Tab.
    #[track_caller]
    pub fn press(&self, key: &str) {
        let (code, text) = match key {
            "Enter" => (13, "\r"),
            "Escape" => (27, ""),
            "Tab" => (9, ""),
            _ => panic!("unknown key {key}"),
        };
        for kind in ["keyDown", "keyUp"] {
            let event =
                json!({ "type": kind, "key": key, "windowsVirtualKeyCode": code, "text": text });
            self.call("Input.dispatchKeyEvent", event);
        }
        self.wait_until("true");
    }

    /// Chooses a file with this name and content in the page's first file field.
    pub fn upload(&self, name: &str, content: &[u8]) {
        let file = self.profile.path().join(name);
        std::fs::write(&file, content).expect("the folder is writable");
        let find = json!({ "expression": "document.querySelector('input[type=file]')" });
        let field = self.call("Runtime.evaluate", find)["result"]["objectId"].take();
        self.call(
            "DOM.setFileInputFiles",
            json!({ "objectId": field, "files": [file] }),
        );
    }

    /// Fetches a path with the browser's session, and returns the status and the body.
    pub fn fetch(&self, path: &str) -> (u64, String) {
        self.request(path, "{}")
    }

    /// Posts fields with the browser's session, and follows any redirect.
    pub fn post(&self, path: &str, fields: &[(&str, &str)]) -> (u64, String) {
        self.request(
            path,
            &format!(
                "{{ method: 'POST', body: new URLSearchParams({}) }}",
                json!(fields)
            ),
        )
    }

    /// Submits the first form on the page with some fields replaced, and returns the file that it answers with.
    pub fn download(&self, fields: &[(&str, &str)]) -> Vec<u8> {
        let script = format!(
            "(async () => {{
                const form = document.querySelector('main form[method=post]');
                const body = new URLSearchParams(new FormData(form));
                for (const [name, value] of {}) body.set(name, value);
                const response = await fetch(form.action, {{ method: 'POST', body }});
                if (!response.headers.has('content-disposition')) throw await response.text();
                return btoa(Array.from(await response.bytes(), (byte) => String.fromCharCode(byte)).join(''));
            }})()",
            json!(fields)
        );
        let encoded = self.eval(&script);
        base64::prelude::BASE64_STANDARD
            .decode(encoded.as_str().expect("a file"))
            .unwrap()
    }

    fn request(&self, path: &str, options: &str) -> (u64, String) {
        let script = format!(
            "fetch({}, {options}).then(async (it) => [it.status, await it.text()])",
            json!(path)
        );
        serde_json::from_value(self.eval(&script)).expect("a status and a body")
    }

    pub fn resize(&self, (width, height): (u32, u32)) {
        let metrics =
            json!({ "width": width, "height": height, "deviceScaleFactor": 1, "mobile": false });
        self.call("Emulation.setDeviceMetricsOverride", metrics);
    }

    pub fn screenshot(&self, file: &Path) {
        let data = string(self.call("Page.captureScreenshot", json!({}))["data"].take());
        let png = base64::engine::general_purpose::STANDARD.decode(data);
        std::fs::write(file, png.expect("Base64")).expect("the folder is writable");
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
        // If that only killed a launcher script, the browser exits because its input is now closed.
        while self.messages.recv_timeout(TIMEOUT).is_ok() {}
    }
}

fn string(value: Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}
