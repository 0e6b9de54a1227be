//! Reads a PIN from a hidden prompt or from a file. A PIN is never passed as an argument, because any user on
//! the machine could read it in the process list.

use std::path::{Path, PathBuf};

use anyhow::{Context, bail};
use clap::Args;
use model::Pin;

/// The file name that means stdin.
const STANDARD_INPUT: &str = "-";

#[derive(Args)]
pub struct PinArg {
    /// Read the manager's PIN from the first line of this file, or from stdin if it is `-` [default: prompt].
    #[arg(long, value_name = "FILE")]
    pin_file: Option<PathBuf>,
}

impl PinArg {
    pub fn read(&self) -> anyhow::Result<Pin> {
        read("PIN", self.pin_file.as_deref())
    }
}

/// Reads a PIN from the first line of `file`. Without a file, prompts for it if stdin is a terminal.
/// `name` appears in the prompt and in errors.
pub fn read(name: &str, file: Option<&Path>) -> anyhow::Result<Pin> {
    match file {
        Some(file) if file == Path::new(STANDARD_INPUT) => {
            let mut text = String::new();
            std::io::stdin().read_line(&mut text)?;
            first_line(&text).context("standard input contains no PIN")
        }
        Some(file) => {
            let text = super::read_secret(file, "PIN")?;
            first_line(&text).with_context(|| format!("{} contains no PIN", file.display()))
        }
        None if super::is_interactive() => {
            Ok(Pin(rpassword::prompt_password(format!("{name}: "))?
                .trim()
                .to_owned()))
        }
        None => bail!(
            "the {name} is missing: pass a file that contains it with --pin-file FILE \
             (--new-pin-file FILE for a new one), or - to read it from standard input"
        ),
    }
}

fn first_line(text: &str) -> Option<Pin> {
    let line = text.lines().next()?.trim();
    (!line.is_empty()).then(|| Pin(line.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pin_is_the_first_line_of_its_file() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("pin");
        let check = |text: &str, expected: Option<&str>| {
            std::fs::write(&file, text).unwrap();
            let found = read("PIN", Some(&file)).ok().map(|pin| pin.0);
            assert_eq!(found.as_deref(), expected, "{text:?}");
        };
        check("4711", Some("4711"));
        check(" 4711 \r\nwritten down on Monday\n", Some("4711"));
        check("", None);
        check("\n4711\n", None);
        let missing = read("PIN", Some(&dir.path().join("none"))).unwrap_err();
        assert!(
            missing.to_string().contains("cannot read the PIN from"),
            "{missing}"
        );
    }
}
