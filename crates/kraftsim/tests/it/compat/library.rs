//! Runs the test programs of past releases against the current library. `tests/compat/api` checks their recorded uses of the API.

use std::panic::catch_unwind;

use crate::compat::release::RELEASES;

/// The name and the function of a test program, which asserts the library's behaviour.
type Program = (&'static str, fn());

/// The name of a program that now fails, and that of the program of a later release which asserts the new behaviour.
type Superseded = (&'static str, &'static str);

macro_rules! frozen_programs {
    ($name:literal) => {{
        #[allow(warnings, clippy::all, clippy::pedantic, reason = "frozen code")]
        mod frozen {
            include!(concat!(
                "../../../../../tests/compat/programs/",
                $name,
                ".rs.frozen"
            ));
        }
        frozen::PROGRAMS
    }};
}

/// The programs of each release, in the order of `RELEASES`.
static PROGRAMS: [(&[Program], &[Superseded]); RELEASES.len()] = [
    (frozen_programs!("0.1.0"), &SUPERSEDED_PROGRAMS_OF_0_1_0),
    (frozen_programs!("0.1.1"), &[]),
    (frozen_programs!("0.1.2"), &[]),
    (frozen_programs!("0.1.3"), &[]),
    (frozen_programs!("0.1.4"), &[]),
];

/// Library behaviour that changed after 0.1.0, as pairs of the old test program and its replacement. The changelog has an upgrade
/// step for each.
const SUPERSEDED_PROGRAMS_OF_0_1_0: [Superseded; 11] = [
    ("a_timeout_is_false", "a_timeout_is_an_error"),
    ("a_failed_roll_is_false", "a_failed_roll_is_an_error"),
    (
        "a_roll_does_not_wait_for_an_isolated_node",
        "a_roll_waits_for_every_node",
    ),
    (
        "a_missing_response_is_a_text",
        "a_missing_response_is_an_error",
    ),
    (
        "a_failed_expectation_is_no_error",
        "a_failed_expectation_is_an_error",
    ),
    (
        "a_late_declaration_is_ignored",
        "a_late_declaration_is_an_error",
    ),
    ("an_unknown_node_is_ignored", "an_unknown_node_is_an_error"),
    ("a_cluster_has_any_size", "a_cluster_has_at_most_64_nodes"),
    (
        "an_unsupported_step_excuses_a_violation",
        "no_step_excuses_a_violation",
    ),
    ("an_unknown_bug_is_ignored", "an_unknown_bug_panics"),
    ("a_path_without_voters_runs", "an_invalid_path_panics"),
];

#[test]
fn the_programs_of_each_release_pass() {
    let mut incompatibilities = Vec::new();
    for (index, (programs, superseded)) in PROGRAMS.iter().enumerate() {
        let failed_programs = programs
            .iter()
            .filter(|(_, program)| catch_unwind(program).is_err());
        let mut failed_programs: Vec<&str> = failed_programs.map(|(name, _)| *name).collect();
        for (name, successor) in *superseded {
            let mut later_programs = PROGRAMS[index + 1..].iter().flat_map(|later| later.0);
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
            incompatibilities.push(format!("{}: {name}", RELEASES[index].name));
        }
    }
    assert_eq!(incompatibilities, [""; 0]);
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
