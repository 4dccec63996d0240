//! Runs the test programs of past releases against the current library. Building this test also checks that the API uses recorded
//! in `api.rs.frozen` and `model.rs.frozen` still compile.

use std::panic::catch_unwind;

use crate::compat::files::read_frozen;
use crate::compat::release::RELEASES;
use crate::workdir::Workdir;

#[test]
fn the_programs_of_each_release_pass() {
    let mut incompatibilities = Vec::new();
    for release in &RELEASES {
        let failed_programs = release
            .programs
            .iter()
            .filter(|(_, program)| catch_unwind(program).is_err());
        let mut failed_programs: Vec<&str> = failed_programs.map(|(name, _)| *name).collect();
        for (name, successor) in release.superseded_programs {
            let mut later_programs = release.later().flat_map(|later| later.programs);
            assert!(
                later_programs.any(|(other, _)| other == successor),
                "no later release has {successor}"
            );
            let index = failed_programs.iter().position(|program| program == name);
            failed_programs.remove(
                index.unwrap_or_else(|| panic!("{name} passes, but is listed as superseded")),
            );
        }
        for name in failed_programs {
            incompatibilities.push(format!("{}: {name}", release.name));
        }
    }
    assert_eq!(incompatibilities, [""; 0]);
}

/// Compiles the block of a frozen file that has `marker` against `library`, a stand-in for the real crate. Asserts that it compiles,
/// and that each of the `breaks`, a replacement in `library`, keeps it from compiling.
fn assert_rejects_only(file: &str, marker: &str, library: &str, breaks: &[(&str, &str)]) {
    let api = String::from_utf8(read_frozen(file)).unwrap();
    let mut blocks = api.split("const _");
    let uses = blocks.find(|block| block.contains(marker)).unwrap();
    let compiles = |library: &str| {
        let dir = Workdir::new();
        let source = format!("{library} use std::mem::forget as is; const _{uses}");
        dir.write("uses.rs", &source);
        let mut rustc = std::process::Command::new("rustc");
        rustc.args(["--edition=2024", "--crate-type=lib", "--emit=metadata"]);
        rustc.arg("--out-dir").arg(dir.path());
        rustc.arg(dir.join("uses.rs"));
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

/// These were public in 0.1.2, but hidden from rustdoc, so `api.rs.frozen` lacks them.
#[test]
#[allow(deprecated)]
fn hidden_functions_keep_their_released_names() {
    use kraftsim::releases::{Release, keys};
    let with_jars = Release::V4_4_0.of_jars(1);
    assert_eq!(Release::with_jars_suffix("4.4.0+jars"), Some(with_jars));
    assert!(keys::may_name("node.id", false));
}

/// `Violation` has no public constructor, so callers build it with a literal.
#[test]
fn a_violation_has_exactly_its_released_fields() {
    let breach = kraftsim::Breach::ImageDiffers { offset: 3 };
    let violation = kraftsim::Violation {
        id: "SNAP-3",
        at: determinism::Time::ZERO,
        node: None,
        what: "a caller's own text".to_owned(),
        breach: breach.clone(),
        sentence: "",
        source: "",
    };
    assert_eq!(violation.difference(), None);
    assert_eq!(violation.message(), format!("{breach:#}"));
}
