//! Tests that `docs/generated/releases.md` and `docs/generated/invariants.md` match the output of `kraftsim explain`. To
//! regenerate them, run `SNAPSHOTS=overwrite cargo test -p kraftsim-tests --test system -- releases_page`.

use invariants::{CheckKind, Invariants};
use kraftsim::Exit;
use kraftsim_tests::repository;
use snapbox::{Data, assert_data_eq};

use crate::support::run_captured;

const INVARIANTS_INTRODUCTION: &str = "\
# Invariants

`kraftsim explain LOG-1` prints one of these, with its source. [Invariants and fault model](../invariants.md) says where they are checked, and what *strict* means.
This page is generated, and a test checks that it is current.
";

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
    let document: serde_json::Value = serde_json::from_str(&out).unwrap();
    let mut page = INVARIANTS_INTRODUCTION.to_owned();
    for (kind, heading) in [
        (CheckKind::Promise, "Promises"),
        (CheckKind::Conformance, "Conformance checks"),
    ] {
        let entries = document["invariants"].as_array().unwrap().iter();
        let entries =
            entries.map(|entry| ["invariant", "sentence"].map(|key| entry[key].as_str().unwrap()));
        let rows: String = entries
            .filter(|[id, _]| Invariants::kind(id) == Some(kind))
            .map(|[id, definition]| {
                let strict = if Invariants::needs_strict(id) {
                    "yes"
                } else {
                    ""
                };
                let details = Invariants::details(id).unwrap_or_default();
                [
                    "| ", id, " | ", definition, " | ", strict, " | ", details, " |\n",
                ]
                .concat()
            })
            .collect();
        page.extend([
            "\n## ",
            heading,
            "\n\n| id | definition | strict | how it is checked |\n|---|---|---|---|\n",
        ]);
        page.push_str(&rows);
    }
    let path = repository::root().join("docs/generated/invariants.md");
    assert_data_eq!(page, Data::read_from(&path, None).raw());
}
