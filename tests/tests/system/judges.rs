//! The Python judge that came with the cells and our judge must give the same verdicts.
//!
//! This test starts some thousand processes, so `.ci/long` runs it with the release build:
//! `KRAFTSIM=$PWD/target/release/kraftsim cargo test --workspace --test system -- judges --ignored`

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;

use kraftsim_tests::agree::{Kraftsim, Place, Verdict, cells_in, judge};
use kraftsim_tests::repository::{golden, root};
use rayon::prelude::*;

/// The verdicts of the Python judge by cell.
fn verdicts_in_python(program: &Path) -> BTreeMap<String, String> {
    let output = Command::new("python3")
        .arg(root().join("tests/judge/agree.py"))
        .args([program, &golden(), Path::new("-v")])
        .output()
        .expect("python3 runs");
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    let lines = text.lines().filter_map(|line| line.split_once(": "));
    lines
        .filter_map(|(start, _)| {
            let (verdict, cell) = start.split_once(' ')?;
            Some((cell.trim().to_owned(), verdict.to_owned()))
        })
        .collect()
}

#[test]
#[ignore = "starts some thousand processes; see the top of the file"]
fn both_judges_say_the_same() {
    let program = PathBuf::from(std::env::var_os("KRAFTSIM").expect("KRAFTSIM names the program"));
    let theirs = verdicts_in_python(&program);
    let kraftsim = Kraftsim {
        place: Place::Program(program),
        seed: None,
    };
    let cells = cells_in(&golden()).expect("the repository carries its cells");
    let ours: BTreeMap<String, Verdict> = cells
        .par_iter()
        .map(|cell| (cell.id(), judge(&kraftsim, cell)))
        .collect();
    assert_eq!(theirs.len(), ours.len(), "both judge every cell");
    let differing: Vec<String> = ours
        .iter()
        .filter(|(cell, verdict)| theirs.get(*cell).map(String::as_str) != Some(verdict.name()))
        .map(|(cell, verdict)| format!("{cell}: {verdict:?}, in Python {:?}", theirs.get(cell)))
        .collect();
    assert!(differing.is_empty(), "{}", differing.join("\n"));
}
