//! Runs the test programs of past releases against the current library. Building this test also checks that the API uses recorded
//! in `tests/compat/*/api.rs.frozen` still compile.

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

/// Compiles the recorded uses of `Secrets` against modified definitions of it, to show that the uses detect breaking changes.
#[test]
fn recorded_api_uses_reject_only_breaking_changes() {
    const COMPATIBLE_API: &str =
        "mod kraftsim { pub mod json { pub use crate::Renamed as Secrets; } }
        #[derive(Clone, Copy, Debug, PartialEq, Eq)] pub enum Renamed { Shown, Redacted, Added }
        impl Renamed { pub fn shown_if(_: bool) -> Self { loop {} } }";
    let api = String::from_utf8(read_frozen("0.1.0/api.rs.frozen")).unwrap();
    let uses = api
        .split("const _")
        .find(|block| block.contains("v: kraftsim::json::Secrets)"))
        .unwrap();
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
    assert!(compiles(COMPATIBLE_API));
    for (from, to) in [
        ("Shown,", ""),
        ("Copy,", ""),
        ("bool", "u8"),
        ("-> Self", ""),
        (" as Secrets", ""),
    ] {
        assert!(!compiles(&COMPATIBLE_API.replace(from, to)), "{from}");
    }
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
