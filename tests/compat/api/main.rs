//! Compiles each distinct use of the API that a past release recorded. Nothing calls these functions, so they are only type-checked.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod distinct;

use std::fs;
use std::path::Path;

#[allow(warnings, clippy::all, clippy::pedantic, reason = "frozen code")]
mod frozen {
    include!(concat!(env!("OUT_DIR"), "/uses.rs"));
}

/// Compiles the block of a frozen file that has `marker` against `library`, a stand-in for the real crate. Asserts that it compiles,
/// and that each of the `breaks`, a replacement in `library`, keeps it from compiling.
fn assert_rejects_only(file: &str, marker: &str, library: &str, breaks: &[(&str, &str)]) {
    let api =
        fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(file)).unwrap();
    let mut blocks = api.split("const _");
    let block = blocks.find(|block| block.contains(marker)).unwrap();
    let block = format!("const _{block}");
    let uses = distinct::distinct_uses(&[block.clone(), block]);
    let compiles = |library: &str| {
        let dir = tempfile::tempdir().unwrap();
        let source = format!("{library} use std::mem::forget as is; {uses}");
        fs::write(dir.path().join("uses.rs"), source).unwrap();
        let mut rustc = std::process::Command::new("rustc");
        rustc.args(["--edition=2024", "--crate-type=lib", "--emit=metadata"]);
        rustc.arg("--out-dir").arg(dir.path());
        rustc.arg(dir.path().join("uses.rs"));
        rustc.output().unwrap().status.success()
    };
    assert!(compiles(library), "{uses}");
    for (from, to) in breaks {
        assert!(!compiles(&library.replace(from, to)), "{from}");
    }
}

#[test]
fn recorded_api_uses_reject_only_breaking_changes() {
    const COMPATIBLE_API: &str =
        "mod kraftsim { pub mod json { pub use crate::Renamed as Secrets; } }
        #[derive(Clone, Copy, Debug, PartialEq, Eq)] pub enum Renamed { Shown, Redacted, Added }
        impl Renamed { pub fn shown_if(_: bool) -> Self { loop {} } }";
    let breaks = [
        ("Shown,", ""),
        ("Copy,", ""),
        ("bool", "u8"),
        ("-> Self", ""),
        (" as Secrets", ""),
    ];
    let marker = "v: kraftsim::json::Secrets)";
    assert_rejects_only("0.1.0/api.rs.frozen", marker, COMPATIBLE_API, &breaks);
}

/// 0.1.3 renamed `Leftover` and its variants without an alias.
#[test]
fn recorded_uses_of_the_model_crates_reject_a_new_name_or_signature() {
    let leftover = "mod raft_log { pub mod file {
        #[derive(Clone, Copy, Debug, PartialEq, Eq)] pub enum Leftover { Stays, Removed } } }";
    let (file, marker) = ("0.1.2/model.rs.frozen", "v: raft_log::file::Leftover)");
    let breaks = [("Leftover", "TempFileCleanup"), ("Stays", "Keep")];
    assert_rejects_only(file, marker, leftover, &breaks);

    let function = "mod raft_log { pub mod log {
        pub fn segment_file_name(_: i64) -> String { loop {} } } }";
    let breaks = [("i64", "u64"), ("String", "Vec<u8>")];
    assert_rejects_only(file, "log::segment_file_name(", function, &breaks);
}

#[test]
fn a_function_has_each_statement_of_any_release_once() {
    let old = "const _: () = {\n    { fn f(mut v: E) { v = E::A;\n        v = E::B; } }\n    { fn g() {} }\n};\n";
    let new = "const _: () = { fn f(mut v: E) { v = E::B;\n        v = E::C; } };\nconst _: () = { fn g() {} };\n";
    let uses = distinct::distinct_uses(&[old.to_owned(), new.to_owned()]);
    for part in ["fn f", "E::A", "E::B", "E::C", "fn g"] {
        assert_eq!(uses.matches(part).count(), 1, "{uses}");
    }
}
