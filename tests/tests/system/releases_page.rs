//! Tests that `docs/generated/releases.md` and `docs/invariants.md` match the output of `kraftsim explain`. To regenerate the
//! former, run `SNAPSHOTS=overwrite cargo test -p kraftsim-tests --test system -- releases_page`.

use invariants::{CheckKind, Invariants};
use kraftsim::Exit;
use kraftsim_tests::repository;
use snapbox::{Data, assert_data_eq};

use crate::support::run_captured;

#[test]
fn releases_md_matches_the_output_of_explain() {
    let (exit, out, err) = run_captured(&["explain", "--page"]);
    assert_eq!((exit, err.as_str()), (Exit::Success, ""));
    assert_data_eq!(
        out,
        Data::read_from(&repository::root().join("docs/generated/releases.md"), None).raw()
    );
}

#[test]
fn the_manual_defines_every_invariant_as_explain_does() {
    let (exit, out, err) = run_captured(&["explain", "invariants", "--json"]);
    assert_eq!(exit, Exit::Success, "{err}");
    let page = std::fs::read_to_string(repository::root().join("docs/invariants.md")).unwrap();
    for kind in [CheckKind::Promise, CheckKind::Conformance] {
        let document: serde_json::Value = serde_json::from_str(&out).unwrap();
        let entries = document["invariants"].as_array().unwrap().iter();
        let entries =
            entries.map(|entry| ["invariant", "sentence"].map(|key| entry[key].as_str().unwrap()));
        let rows: String = entries
            .filter(|[id, _]| Invariants::kind(id) == Some(kind))
            .map(|[id, definition]| ["| ", id, " | ", definition, " |\n"].concat())
            .collect();
        let table = format!("|---|---|\n{rows}\n");
        assert!(page.contains(&table), "docs/invariants.md lacks\n{rows}");
    }
}
