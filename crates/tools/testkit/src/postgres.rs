//! Throwaway PostgreSQL clusters for the tests of head office.
//!
//! A cluster listens only on a Unix socket in its own temporary directory. A shell supervises it, and removes
//! it when its standard input closes, so nothing is left behind even if the test process is killed.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::{Mutex, OnceLock};

/// The environment variable that selects the engine for head office's tests: `postgres`, or unset for SQLite.
pub const ENGINE_VARIABLE: &str = "LANEMESH_TEST_ENGINE";

/// Prints the cluster's directory whenever the server is ready. Each line of input restarts the server
/// without a shutdown checkpoint, as after a crash.
const SUPERVISOR: &str = r#"
set -e
trap '' INT HUP TERM PIPE
cd /
dir=$(mktemp -d /tmp/lanemesh-postgres.XXXXXX)
trap '"$0/pg_ctl" -D "$dir" -m immediate stop >/dev/null 2>&1 || true; rm -rf "$dir"' EXIT
"$0/initdb" -D "$dir" -U postgres -A trust -E UTF8 --no-locale --no-sync >/dev/null
cat >>"$dir/postgresql.conf" <<END
listen_addresses = ''
unix_socket_directories = '$dir'
fsync = off
autovacuum = off
max_connections = 300
deadlock_timeout = 100ms
END
while "$0/pg_ctl" -D "$dir" -l "$dir/log" start >/dev/null </dev/null && echo "$dir" && read -r _; do
  "$0/pg_ctl" -D "$dir" -m immediate stop >/dev/null
done
"#;

/// A running PostgreSQL server, which is stopped and deleted when dropped.
pub struct PostgresCluster {
    supervisor: Mutex<Child>,
    programs: PathBuf,
    dir: String,
}

impl PostgresCluster {
    /// Starts a cluster. Returns `None` if PostgreSQL is not installed, except in CI, where that is a failure.
    pub fn start() -> Option<PostgresCluster> {
        let programs = programs()?;
        let user = Command::new("id").arg("-u").output().expect("id runs");
        // PostgreSQL refuses to run as root.
        let mut command = if user.stdout == b"0\n" {
            let mut command = Command::new("setpriv");
            command.args([
                "--reuid=postgres",
                "--regid=postgres",
                "--clear-groups",
                "sh",
            ]);
            command
        } else {
            Command::new("sh")
        };
        command.args(["-c", SUPERVISOR]).arg(&programs);
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        // A separate process group survives a signal that kills the tests, and can then clean up.
        #[cfg(unix)]
        std::os::unix::process::CommandExt::process_group(&mut command, 0);
        let mut supervisor = command.spawn().expect("the shell starts");
        Some(PostgresCluster {
            dir: wait_until_ready(&mut supervisor),
            supervisor: Mutex::new(supervisor),
            programs,
        })
    }

    /// Returns the cluster that all tests of this process share, and starts it if necessary.
    pub fn shared() -> Option<&'static PostgresCluster> {
        static SHARED: OnceLock<Option<PostgresCluster>> = OnceLock::new();

        // Every test reports its own skip.
        programs()?;
        SHARED.get_or_init(PostgresCluster::start).as_ref()
    }

    /// Returns the URL of the database that belongs to `key`, which is empty at first. Each is a schema,
    /// because that is much faster to create.
    pub fn database(&self, key: impl Hash) -> String {
        let mut hasher = DefaultHasher::new();
        key.hash(&mut hasher);
        let schema = format!("test_{:x}", hasher.finish());
        let status = Command::new(self.programs.join("psql"))
            .args(["-qX", "-U", "postgres", "-h", &self.dir])
            .args(["-c", "SET client_min_messages = error"])
            .args(["-c", &format!("CREATE SCHEMA IF NOT EXISTS {schema}")])
            .status();
        assert!(status.expect("psql runs").success());
        let dir = &self.dir;
        format!("postgres:///postgres?user=postgres&host={dir}&options=-csearch_path%3D{schema}")
    }

    /// Stops the server abruptly, and returns when it has recovered.
    pub fn crash_and_restart(&self) {
        let mut supervisor = self.supervisor.lock().expect("no restart has failed");
        let input = supervisor.stdin.as_mut().expect("its input is a pipe");
        writeln!(input).expect("the supervisor is running");
        wait_until_ready(&mut supervisor);
    }
}

impl Drop for PostgresCluster {
    fn drop(&mut self) {
        if let Ok(supervisor) = self.supervisor.get_mut() {
            // Waiting closes its input.
            let _ = supervisor.wait();
        }
    }
}

fn wait_until_ready(supervisor: &mut Child) -> String {
    let output = supervisor.stdout.as_mut().expect("its output is a pipe");
    let mut dir = String::new();
    let read = BufReader::new(output).read_line(&mut dir);
    assert!(read.is_ok_and(|n| n > 0), "PostgreSQL did not start");
    dir.trim().to_owned()
}

/// Finds the directory of PostgreSQL's programs, which Debian does not put on the `PATH`.
fn programs() -> Option<PathBuf> {
    let versions = std::fs::read_dir("/usr/lib/postgresql").into_iter();
    let debian = versions.flatten().flatten().map(|v| v.path().join("bin"));
    let path = std::env::var_os("PATH").unwrap_or_default();
    let mut candidates = debian.chain(std::env::split_paths(&path));
    let found = candidates.find(|dir| dir.join("initdb").exists() && dir.join("psql").exists());
    if found.is_none() {
        crate::skip("PostgreSQL");
    }
    found
}

/// Returns whether PostgreSQL is installed. In CI, it is a failure if it is not.
pub fn is_installed() -> bool {
    programs().is_some()
}

/// Returns whether [`ENGINE_VARIABLE`] selects PostgreSQL for this test process.
pub fn is_selected() -> bool {
    std::env::var_os(ENGINE_VARIABLE).is_some_and(|engine| engine == "postgres")
}

/// Returns the database URL for a head office with the data directory `dir`, or `None` to use SQLite.
pub fn database_for(dir: &Path) -> Option<String> {
    let cluster = || PostgresCluster::shared().expect("PostgreSQL is installed");
    is_selected().then(|| cluster().database(dir))
}
