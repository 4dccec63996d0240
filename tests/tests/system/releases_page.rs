//! `docs/generated/releases.md` must match the data. `SNAPSHOTS=overwrite cargo test -p kraftsim-tests --test system -- releases_page`
//! writes it again.

use kraftsim::{Console, Exit, Style};
use kraftsim_tests::repository;
use snapbox::{Data, assert_data_eq};

#[test]
fn the_page_is_printed_from_the_data() {
    let (mut out, mut err) = (Vec::new(), Vec::new());
    let exit = kraftsim::run(
        ["kraftsim", "explain", "--page"],
        &mut Console::new(&mut out, &mut err, Style::Plain),
    );
    assert_eq!((exit, err.as_slice()), (Exit::Held, &[][..]));
    let page = String::from_utf8(out).unwrap();
    assert_data_eq!(
        page,
        Data::read_from(&repository::root().join("docs/generated/releases.md"), None).raw()
    );
}

#[test]
fn the_manual_defines_every_invariant_as_explain_does() {
    let (mut out, mut err) = (Vec::new(), Vec::new());
    let exit = kraftsim::run(
        ["kraftsim", "explain", "invariants"],
        &mut Console::new(&mut out, &mut err, Style::Plain),
    );
    assert_eq!(exit, Exit::Held);
    let row = |line: &str| format!("| {} |\n", line.replacen(": ", " | ", 1));
    let rows: String = String::from_utf8(out).unwrap().lines().map(row).collect();
    let page = std::fs::read_to_string(repository::root().join("docs/invariants.md")).unwrap();
    let table = format!("|---|---|\n{rows}\n");
    assert!(page.contains(&table), "docs/invariants.md lacks\n{rows}");
}
