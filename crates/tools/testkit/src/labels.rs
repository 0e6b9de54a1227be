//! Reads printed labels with independent decoders. See `read-labels.py`.
//!
//! `LANEMESH_LABEL_READERS` names a directory with `pypdfium2`, `zxing-cpp` and `pillow` from PyPI, and with
//! `zpl-renderer-js` from npm.

use std::process::Command;

use serde_json::Value;

/// A barcode that was decoded.
#[derive(Debug)]
pub struct ReadLabel {
    /// The number, with 13 digits.
    pub code: String,
    /// The position of the bars on their page, in millimeters.
    pub left: f64,
    pub top: f64,
    /// The text around them. Only a PDF file has any.
    pub text: String,
}

/// Returns whether the decoders are installed, and calls [`crate::skip`] if they are not.
pub fn has_readers() -> bool {
    let is_set = std::env::var_os("LANEMESH_LABEL_READERS").is_some();
    if !is_set {
        crate::skip("LANEMESH_LABEL_READERS (see tests/README.md)");
    }
    is_set
}

/// Reads a `pdf`, `zpl` or `png` file, whose labels have this size in tenths of a millimeter. A copy goes into the
/// directory `LANEMESH_SCREENSHOTS`, if that is set.
pub fn read(name: &str, content: &[u8], (width, height): (u32, u32)) -> Vec<ReadLabel> {
    let dir = tempfile::tempdir().unwrap();
    let path = std::env::var_os("LANEMESH_SCREENSHOTS")
        .map_or(dir.path().to_owned(), Into::into)
        .join(name);
    std::fs::write(&path, content).unwrap();

    let output = Command::new("python3")
        .arg(concat!(env!("CARGO_MANIFEST_DIR"), "/read-labels.py"))
        .arg(&path)
        .args([width, height].map(|tenths| (f64::from(tenths) / 10.0).to_string()))
        .output()
        .unwrap();
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );

    let found: Vec<Value> = serde_json::from_slice(&output.stdout).unwrap();
    let labels = found.iter().map(|it| ReadLabel {
        code: it["code"].as_str().unwrap().to_owned(),
        left: it["left"].as_f64().unwrap(),
        top: it["top"].as_f64().unwrap(),
        text: it["text"].as_str().unwrap().to_owned(),
    });
    labels.collect()
}
