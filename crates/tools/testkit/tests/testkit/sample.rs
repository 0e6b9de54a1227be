//! Checks that the sample store's files exactly match the output of their generator script. This catches
//! manual edits and nondeterminism in the script.

use std::fs;
use std::io::ErrorKind;
use std::path::PathBuf;
use std::process::Command;

#[test]
#[ignore = "needs Python; run with --include-ignored"]
fn sample_files_match_their_generator() {
    let sample = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../harness/sample");
    let dir = tempfile::tempdir().expect("a temporary directory");
    let ran = Command::new("python3")
        .arg(sample.join("make.py").canonicalize().expect("the script"))
        .current_dir(dir.path())
        .output();
    let output = match ran {
        Err(error) if error.kind() == ErrorKind::NotFound => {
            testkit::skip("python3");
            return;
        }
        ran => ran.expect("python3 runs"),
    };
    assert!(output.status.success(), "{output:?}");
    let generated = fs::read_dir(dir.path()).expect("a directory");
    let mut names: Vec<_> = generated
        .map(|file| file.expect("a file").file_name())
        .collect();
    names.sort();
    for name in &names {
        let [generated, committed] =
            [dir.path(), &sample].map(|f| fs::read(f.join(name)).expect("a file"));
        assert!(
            generated == committed,
            "{name:?} differs: run make.py and review the diff"
        );
    }
    assert_eq!(names.len(), 5, "{names:?}");
}
