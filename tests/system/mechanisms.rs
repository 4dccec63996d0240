//! Each check and detector finds its mechanism however a scenario reaches it, and stays silent next to it.

use engine::ViolationFilter;
use invariants::Symptom::{self, *};
use search::{InputFiles, find_sequentially};

use crate::stored::{text_of, without_lines};
use crate::support::{Workdir, read_repo_file, run_scenario};

type Failures = Vec<(Symptom, Vec<&'static str>)>;

/// The symptom and the causes of each violation. Commands are separated by `; `.
#[track_caller]
fn failures(commands: &str) -> Failures {
    failures_of(&format!(
        "version 5\nenvironment ideal\n{}\n",
        commands.replace("; ", "\n")
    ))
}

#[track_caller]
fn failures_of(text: &str) -> Failures {
    let judgement = kraftsim::judge(text).unwrap();
    assert_eq!(judgement.failed_lines().next(), None, "{text}");
    let failures = judgement.failures();
    failures
        .map(|entry| {
            (
                entry.violation.breach.symptom(),
                entry.causes.clone().unwrap(),
            )
        })
        .collect()
}

#[test]
fn a_stale_legacy_file_must_not_replace_the_zero_checkpoint() {
    let on = |release: &str, old_options: &str| {
        failures(&format!(
            "controllers 1; format 1 with 4.3.1 {old_options}; copy 1:bootstrap.checkpoint as legacy; \
             format 1 with 4.4.0 metadata-version 3.9-IV0 again; put legacy at 1:bootstrap.checkpoint; start 1 on {release}; \
             run until stable"
        ))
    };
    let stale = "metadata-version 3.8-IV0 scram alice";
    let cause = vec!["formatted-by-4.4-for-an-older-server"];
    assert_eq!(on("4.3.1", stale), [(FormattedRecordLost, cause)]);
    assert_eq!(
        on("4.4.0+both_files=LegacyFile", stale),
        [(FormattedRecordLost, vec![])]
    );
    assert_eq!(on("4.4.0", stale), []);
    assert_eq!(on("4.3.1", "metadata-version 3.9-IV0 scram alice"), []);
}

#[test]
fn a_user_must_be_formatted_on_the_controller_that_bootstraps() {
    let with = |first: &str, others: &str| {
        failures(&format!(
            "controllers 1 2 3; format 1 {first}; format 2 3 {others}; start 2 3; run until active within 10s; start 1; run until stable"
        ))
    };
    let old = "metadata-version 4.0-IV3";
    assert_eq!(with("scram alice", old), [(FormattedUserLost, vec![])]);
    assert_eq!(with("scram alice", "scram alice"), []);
    assert_eq!(with(old, "scram alice"), []);
}

#[test]
fn a_file_that_the_server_has_deleted_still_counts_after_the_log_is_removed() {
    let on = |release: &str| {
        failures(&format!(
            "controllers 1; format 1 with 4.3.1 scram alice; start 1 on {release}; run until stable; stop 1; \
             remove 1:__cluster_metadata-0; start 1; run until stable"
        ))
    };
    assert_eq!(on("4.4.0"), []);
    assert_eq!(
        on("4.4.0+legacy_file_deletion=AfterCommit"),
        [(FormattedRecordLost, vec![])]
    );
}

#[test]
fn a_formatted_user_counts_after_its_file_is_lost() {
    let after = |format: &str, loss: &str| {
        failures(&format!(
            "controllers 1; format 1 {format}; {loss}; start 1; run until stable"
        ))
    };
    let (log, lost) = (
        "remove 1:__cluster_metadata-0",
        [(FormatNotCommitted, vec![])],
    );
    assert_eq!(after("scram alice", log), lost);
    assert_eq!(
        after("with 4.3.1 scram alice", "remove 1:bootstrap.checkpoint"),
        lost
    );
    assert_eq!(after("metadata-version 4.0-IV3", log), []);
    assert_eq!(after("scram alice", "wipe 1; format 1"), []);
}

#[test]
#[cfg(feature = "full-tests")]
fn an_interrupted_tool_leaves_no_directory_that_looks_formatted_and_is_incomplete() {
    let symptoms = |header: &str, options: &str, fault: &str| {
        let format = format!("try format 1 {options} scram alice ignore-formatted");
        let at = |number| {
            let fault = fault.replace('N', &format!("1 at operation {number}"));
            failures(&format!(
                "controllers 1; {header}; try {fault}; {format}; try disarm 1; {format}"
            ))
        };
        let mut all: Failures = (1..=24).flat_map(at).collect();
        all.dedup();
        all
    };
    for fault in [
        "crash N",
        "fail N",
        "lose-unsynced N",
        "lose-unsynced N torn 1",
    ] {
        for options in ["", "standalone"] {
            for release in ["release 4.4.0", "release kip-1170"] {
                assert_eq!(symptoms(release, options, fault), [], "{release} {fault}");
            }
            let mutant = symptoms("with MUTANT-FORMAT-WRITES-META-FIRST", options, fault);
            assert_eq!(mutant, [(FormatIncomplete, vec![])], "{fault}");
        }
    }
    assert_eq!(symptoms("release 4.3.1", "standalone", "crash N"), []);
}

#[test]
fn a_second_run_of_an_older_tool_skips_an_emptied_file() {
    let text = "version 5\ncontrollers 1\nformat 1 with 4.3.1\nlose-unsynced 1\ntry format 1 with 4.3.1 ignore-formatted\n";
    assert_eq!(
        failures_of(text),
        [(FormatIncomplete, vec!["UNSYNCED-BOOTSTRAP"])]
    );
}

#[test]
fn a_power_loss_must_leave_a_committed_record_on_a_majority() {
    let after = |isolation: &str, end: &str| {
        failures(&format!(
            "controllers 1 2 3; set metadata.max.idle.interval.ms 0; set 1 controller.quorum.election.timeout.ms 200; format all; \
             start all; run until stable; expect leader 1; {isolation}crash 2 at sync of *.log; \
             try set-credential alice SCRAM-SHA-256; run until down 2 within 10s; {end}"
        ))
    };
    let lost = [(MajorityLost, vec!["UNSYNCED-TAIL"])];
    let commit = "run until scram-user alice on 1 within 10s";
    let after_commit = |header: &str, end: &str| {
        after(
            &format!("{header}isolate 3; "),
            &format!("start 2; {commit}; {end}"),
        )
    };
    assert_eq!(after_commit("", "lose-unsynced 2"), lost);
    assert_eq!(after_commit("", "crash 2; lose-unsynced 2"), lost);
    let at_append = "start 2; lose-unsynced 2 at append of *.log; run until down 2 within 10s";
    assert_eq!(after("isolate 3; ", at_append)[..1], lost);
    assert_eq!(after_commit("", "crash 2"), []);
    assert_eq!(
        after_commit("without UNSYNCED-TAIL; ", "lose-unsynced 2"),
        []
    );
    // Node 2 has never acknowledged the record that it loses.
    assert_eq!(after("isolate 3; ", "lose-unsynced 2; run 1s"), []);
    for end in ["", "crash 3; wipe 3; "] {
        assert_eq!(after("", &format!("{commit}; {end}lose-unsynced 2")), []);
    }
}

const REMOVAL: &str = "leader-of-two-removes-itself";

#[test]
#[cfg(feature = "full-tests")]
fn a_removed_voter_withholds_its_vote_whoever_has_led() {
    let stuck = [(NoActiveController, vec![REMOVAL])];
    let text = without_lines(
        &text_of("causes/follower-of-two-is-removed"),
        "expect violation",
    );
    assert_eq!(failures_of(&text), stuck);
    let after = |voters: &str, commands: &str| {
        failures(&format!(
            "controllers {voters}; set 1 controller.quorum.election.timeout.ms 200; format all initial-controllers; start all; \
             run until stable; expect leader 1; {commands}; run until ready within 20s else LIVE-1"
        ))
    };
    let removal = "isolate 1; try remove-voter 1; run 100ms; crash 1; heal";
    assert_eq!(after("1 2", &format!("{removal}; start 1")), stuck);
    assert_eq!(
        after("1 2 3", &format!("{removal}; crash 3; start 1")),
        stuck
    );
    assert_eq!(after("1 2 3", &format!("{removal}; start 1")), []);
    // Node 1 is merely down, or cut off with the same voters.
    for commands in [removal, "isolate 1; run 10s"] {
        assert_eq!(after("1 2", commands), [(NoActiveController, vec![])]);
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn shrinking_removes_the_requests_that_a_stalled_election_does_not_need() {
    let scenario = scenario::parse(
        "version 5\nenvironment ideal\ncontrollers 1 2\nset 1 controller.quorum.election.timeout.ms 200\n\
         format all initial-controllers\nstart all\nat 2s set-credential alice SCRAM-SHA-256\nat 3s isolate 1\n\
         try at 3s remove-voter 1\nat 3100ms crash 1\nat 4s heal\nat 4s start 1\nrun 5s\nrun until ready within 10s else LIVE-1\n",
    );
    let (filter, files) = (ViolationFilter::AnyViolation, InputFiles::new());
    let shrunk = search::shrink_until(
        &scenario.unwrap(),
        filter,
        &files,
        &find_sequentially,
        1_000_000,
    );
    let text = shrunk.unwrap().unwrap().scenario.to_string();
    assert!(
        text.contains("remove-voter 1") && !text.contains("alice"),
        "{text}"
    );
}

#[test]
fn forgotten_epochs_are_harmless_only_if_the_whole_run_has_only_clean_stops() {
    let text = without_lines(&text_of("causes/forgotten-old-epochs"), "expect violation");
    let cause = |name| [(EpochsIncomplete, vec![name])];
    assert_eq!(failures_of(&text), cause("forgotten-old-epochs"));
    for text in [
        format!("{text}crash 1\n"),
        text.replace("\nstop 1", "\ncrash 1"),
    ] {
        assert_eq!(failures_of(&text), cause("MISSING-EPOCHS"));
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_finding_does_not_depend_on_the_condition_that_a_scenario_waits_for() {
    let retired = "controllers 1; observers 2; release 3.9.2; format 1 standalone; format 2 no-initial-controllers; start all; \
                   run until registered 1 2 within 10s; stop 2; restart 1 on 4.4.0; run until active within 10s; try upgrade-feature metadata.version 25";
    for condition in ["feature metadata.version=25", "metadata-version 4.0-IV3"] {
        assert_eq!(
            failures(&format!(
                "{retired}; run until {condition} within 5s else LIVE-1"
            )),
            [(
                FeatureChangePending,
                vec!["retired-controller-blocks-upgrade"]
            )]
        );
    }
    let text = read_repo_file("simulations/findings/cleared-elr.scenario");
    let text = without_lines(&text, "|");
    assert_eq!(
        failures_of(&format!(
            "{text}run until partition orders 0 leader 11 within 5s else LIVE-2\n"
        )),
        [(NoProgress, vec!["cleared-elr"])]
    );
}

#[test]
fn the_storage_tool_refuses_an_unstable_level_unless_it_is_enabled() {
    for options in [
        "4.1.2 feature streams.version=1",
        "3.9.2 feature transaction.version=1",
        "3.9.2 feature transaction.version=2",
    ] {
        let refused = format!("controllers 1; refused format 1 with {options}");
        assert_eq!(failures(&refused), []);
    }
    let enabled = "controllers 1; set unstable.feature.versions.enable true; format 1 with 4.1.2 feature streams.version=1";
    assert_eq!(failures(enabled), []);
}

#[test]
fn a_follower_has_a_connection_to_break_between_two_fetches() {
    let text = "version 4\nrelease 3.9.2\ncontrollers 1 2 3\nformat all\nstart all\nrun until stable\n\
                admin set-credential alice SCRAM-SHA-256\nrun until stable\nbreak leader follower\nrun until stable\n";
    for seed in 1..=20 {
        run_scenario(text, &["--seed", &seed.to_string()]).assert_code(0);
    }
    let of_followers = text.replace("break leader follower", "run 1s\nbreak followers followers");
    let output = run_scenario(&of_followers, &[]);
    assert_ne!(output.code, 0);
    crate::support::assert_contains(&output.out, "neither fetches from the other");
}

#[test]
fn exhaust_goes_back_to_a_change_after_which_something_happens() {
    let folder = Workdir::new();
    folder.write(
        "a.scenario",
        "version 5\nenvironment ideal\ncontrollers 1 2 3\nformat all\nstart all\nrun until stable\ndelay leader to follower by 1ms\n\
         admin set-credential alice SCRAM-SHA-256\nrun until stable\nheal\nrun until stable\n",
    );
    let exhaust = |option: &str| {
        folder.run(&format!(
            "exhaust @a.scenario --crashes 0 --drops 0{option}"
        ))
    };
    exhaust("").assert_out(0, "line 8");
    exhaust(" --from-line 10").assert_code(2);
}
