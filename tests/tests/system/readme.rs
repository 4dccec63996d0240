//! The commands that README.md names must exist. `scenario_pages` checks its examples.

use std::collections::BTreeSet;
use std::fs;

use kraftsim_tests::cli::Session;
use kraftsim_tests::repository::root;

/// All commands in the text must exist.
#[test]
fn every_command_exists() {
    let readme = fs::read_to_string(root().join("README.md")).unwrap();
    let named: BTreeSet<&str> = readme
        .split("`kraftsim ")
        .skip(1)
        .filter_map(|rest| rest.split([' ', '`']).next())
        .collect();
    assert!(
        named.contains("rehearse") && named.contains("matrix"),
        "{named:?}"
    );
    for command in named {
        let mut session = Session::default();
        session.run(&[command, "--help"]);
        assert!(
            session.finish().ends_with("exit 0\n\n"),
            "kraftsim {command}"
        );
    }
}
