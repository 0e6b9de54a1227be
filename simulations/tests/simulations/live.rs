//! Drives the live view in headless Chromium.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpStream;
use std::process::{Child, Stdio};

use serde_json::Value;
use testkit::browser::Browser;

use crate::common::Workspace;

struct Server {
    process: Child,
    url: String,
}

impl Server {
    fn start(workspace: &Workspace) -> Server {
        let mut command = workspace.command("serve --scenario mine.toml --seed 3 --port 0");
        let mut process = command.stdout(Stdio::piped()).spawn().unwrap();
        let line = BufReader::new(process.stdout.take().unwrap())
            .lines()
            .next();
        let ready: Value = line.unwrap().unwrap().parse().unwrap();
        let url = ready["url"].as_str().unwrap().to_owned();
        Server { process, url }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

#[test]
#[ignore = "needs Chromium; run with --include-ignored"]
fn a_steered_run_is_saved_as_a_scenario_that_reproduces_it() {
    let Some(browser) = Browser::start() else {
        return;
    };
    let workspace = Workspace::new("lanes = 3\nduration = '8s'", "[workload]\nscans = 1");
    let server = Server::start(&workspace);
    let click = |targets: &[&str]| {
        for target in targets {
            browser.click(target);
        }
    };
    browser.open(&server.url);
    let opening = browser.eval("$('time').textContent");
    click(&["Step", "css:#at-3", "Freeze"]);
    browser.expect("Lane 3 is frozen");

    // Acting in the past discards the freeze.
    click(&["Step back", "Step back"]);
    assert_eq!(browser.eval("$('time').textContent"), opening);
    click(&["css:#at-1-2", "Cut the cable", "Step", "Step"]);
    browser.expect("Cable cut: 1–2");
    assert!(!browser.text().contains("frozen"));
    click(&["Repair"]);
    browser.expect("partition healed");

    // These two take effect in the running simulation.
    click(&["css:#at-2", "Kill", "css:#at-0", "Cut the line"]);
    browser.expect("Lane 2 Not running");
    browser.expect("Head office Unreachable");
    click(&["Play"]);
    browser.wait_until("frames[cursor].cost.sales > 0");
    click(&["Run to the end"]);
    browser.expect("No guarantee was violated");

    let (_, file) = browser.fetch("/scenario.toml");
    assert_eq!(file.matches("[[fault]]").count(), 3, "{file}");
    workspace.write("saved.toml", &file);
    let report = workspace.run("run --scenario saved.toml --seed 3");
    browser.wait_until(&format!(
        "session.report.trace_hash === {}",
        report["trace_hash"]
    ));

    // The page kept its frames while the simulator replayed them, and they are still true.
    let watched = browser.eval("JSON.stringify(frames)");
    browser.open("/");
    assert_eq!(browser.eval("JSON.stringify(frames)"), watched);
}

#[test]
fn other_sites_are_refused() {
    let workspace = Workspace::new("lanes = 1\nduration = '1s'", "");
    let server = Server::start(&workspace);
    let address = server
        .url
        .trim_start_matches("http://")
        .trim_end_matches('/');
    assert!(address.starts_with("127.0.0.1:"));
    for (headers, status) in [
        ("Host: localhost:1\r\nOrigin: http://localhost:1", "200"),
        ("Host: localhost:1\r\nOrigin: http://localhost:2", "403"),
        ("Host: localhost.example.com", "403"),
    ] {
        let mut stream = TcpStream::connect(address).unwrap();
        write!(stream, "GET /scenario.toml HTTP/1.0\r\n{headers}\r\n\r\n").unwrap();
        let line = BufReader::new(stream).lines().next().unwrap().unwrap();
        assert!(line.contains(status), "{headers}: {line}");
    }
}
