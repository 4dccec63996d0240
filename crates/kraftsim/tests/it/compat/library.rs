//! The library returns what each release's did. That the frozen uses of its API compile is checked by building this test.

use std::fs;
use std::panic::catch_unwind;

use crate::compat::files::frozen;
use crate::compat::release::RELEASES;

#[test]
fn the_programs_of_each_release_pass() {
    let mut incompatibilities = Vec::new();
    for release in &RELEASES {
        let failed = release
            .programs
            .iter()
            .filter(|(_, program)| catch_unwind(program).is_err());
        let mut failed: Vec<&str> = failed.map(|(name, _)| *name).collect();
        for (name, successor) in release.superseded_programs {
            let mut later = release.later().flat_map(|later| later.programs);
            assert!(
                later.any(|(other, _)| other == successor),
                "no later release has {successor}"
            );
            let at = failed.iter().position(|program| program == name);
            failed.remove(
                at.unwrap_or_else(|| panic!("{name} does not fail, so it is no exception")),
            );
        }
        incompatibilities.extend(
            failed
                .iter()
                .map(|name| format!("{}: {name}", release.name)),
        );
    }
    assert_eq!(incompatibilities, [""; 0]);
}

/// Compiles the frozen uses of one type against changed copies of it.
#[test]
fn the_api_may_grow_and_move_but_not_change() {
    const MOVED: &str = "mod kraftsim { pub mod json { pub use crate::Renamed as Secrets; } }
        #[derive(Clone, Copy, Debug, PartialEq, Eq)] pub enum Renamed { Shown, Redacted, Added }
        impl Renamed { pub fn shown_if(_: bool) -> Self { loop {} } }";
    let api = String::from_utf8(frozen("0.1.0/api.rs.frozen")).unwrap();
    let uses = api
        .split("const _")
        .find(|block| block.contains("v: kraftsim::json::Secrets)"))
        .unwrap();
    let compiles = |library: &str| {
        let folder = tempfile::tempdir().unwrap();
        let source = folder.path().join("uses.rs");
        fs::write(
            &source,
            format!("{library} use std::mem::forget as is; const _{uses}"),
        )
        .unwrap();
        let mut rustc = std::process::Command::new("rustc");
        rustc.args([
            "--edition=2024",
            "--crate-type=lib",
            "--emit=metadata",
            "--out-dir",
        ]);
        rustc
            .arg(folder.path())
            .arg(source)
            .output()
            .unwrap()
            .status
            .success()
    };
    assert!(compiles(MOVED));
    for (from, to) in [
        ("Shown,", ""),
        ("Copy,", ""),
        ("bool", "u8"),
        ("-> Self", ""),
        (" as Secrets", ""),
    ] {
        assert!(!compiles(&MOVED.replace(from, to)), "{from}");
    }
}
