//! Tests that a generated run and its saved scenario get one verdict, and that a search has one result however it is run.

use engine::run::BugOverrides;
use kraftsim::Release;
use kraftsim::judge::{AcceptedBugs, Judgement};
use kraftsim::property::{Checker, Generator};
use kraftsim_tests::bug_search::exploration;
use kraftsim_tests::cli::run_line;
use kraftsim_tests::tier::{by_tier, overnight, scaled};
use rayon::prelude::*;
use serde_json::Value;

const SEARCHES: [&str; 2] = ["--kafka 4.2.1", "--from 3.9.2 --to 4.4.0"];

fn entries(judgement: &Judgement) -> Vec<String> {
    let entries = judgement.violations();
    entries
        .map(|entry| format!("{}: {:?}", entry.violation, entry.causes))
        .collect()
}

fn assert_same_as_saved(judgement: &Judgement, hash: u64, text: &str) {
    let saved = kraftsim::judge(text).unwrap();
    assert_eq!(entries(&saved), entries(judgement), "{text}");
    assert_eq!(saved.kind(), judgement.kind(), "{text}");
    // Hashing takes another run, so a sample has to do for those that pass.
    if !saved.passed() || hash.is_multiple_of(8) {
        assert_eq!(kraftsim::play(text).unwrap().hash, hash, "{text}");
    }
}

#[test]
fn a_seed_has_the_hash_the_violations_and_the_causes_of_its_scenario() {
    let mix = campaign::ProfileKind::mix();
    let profiles = mix
        .iter()
        .flat_map(|(profile, slots)| vec![profile.name(); *slots]);
    let profiles: Vec<_> = profiles.collect();
    let hits = (1..=scaled(2, 20, 2_000)).into_par_iter().filter(|seed| {
        let release = [Release::V4_4_0, Release::V4_2_1][*seed as usize % 2];
        let profile = profiles[*seed as usize * 37 % profiles.len()];
        let outcome = exploration(profile, &[release], BugOverrides::default()).run_seed(*seed);
        let verdict = outcome.verdict(AcceptedBugs::NONE);
        assert_same_as_saved(&verdict, outcome.hash, &outcome.scenario().to_string());
        !verdict.passed()
    });
    assert!(hits.count() >= scaled(0, 2, 100));
}

#[test]
fn a_path_has_the_hash_the_violations_and_the_causes_of_its_scenario() {
    let generator = Generator::new([Release::V3_9_2], [Release::V4_4_0]);
    let hits = (1..=scaled(1, 16, 500)).into_par_iter().filter(|seed| {
        let verdict = Checker::strict()
            .verdict(&generator.generate(*seed).unwrap())
            .unwrap();
        assert_same_as_saved(
            &verdict.judgement,
            verdict.hash,
            &verdict.scenario().to_string(),
        );
        !verdict.judgement.passed()
    });
    assert!(hits.count() >= scaled(0, 2, 100));
}

/// The status and the JSON keys that every command has.
fn verdict(line: &str, keys: &[&str]) -> (u8, Vec<Value>) {
    let output = run_line(&format!("{line} --json --jobs 1"));
    let document = output.json();
    let keys = ["result", "passed", "known_bugs_hit"].iter().chain(keys);
    (output.code, keys.map(|key| document[key].clone()).collect())
}

#[test]
#[cfg(feature = "full-tests")]
fn run_gives_a_written_seed_the_verdict_of_explore() {
    let folder = tempfile::tempdir().unwrap();
    for (number, search) in SEARCHES.into_iter().enumerate() {
        let (seed, _) =
            kraftsim_tests::bug_search::first_seed(search, |report| report["passed"] == false);
        let file = folder.path().join(format!("{number}.scenario"));
        let file = file.display();
        let explore = format!("explore {search} --seed {seed} --no-failures --write {file}");
        let found = verdict(&explore, &["hash"]);
        assert_eq!(found, verdict(&format!("run {file}"), &["hash"]));
        assert_eq!((found.0, &found.1[0]), (1, &"known-bug".into()));
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_resumed_or_merged_search_has_the_verdict_of_an_uninterrupted_one() {
    let seeds = by_tier(2, 6, overnight(12, 250));
    for search in &SEARCHES[..by_tier(1, 2, 2)] {
        let folder = tempfile::tempdir().unwrap();
        let dir = folder.path().display();
        let explore = format!("explore {search} --seeds {seeds}");
        let keys = ["results", "failed", "excused", "violations", "checks"];
        let whole = |accept| verdict(&format!("{explore} --no-failures {accept}"), &keys);
        let (strict, lenient) = (whole(""), whole("--accept all"));
        assert!(strict.0 == 1 && lenient.0 == 0 || seeds == 2);

        for (name, accept, other, expected) in [
            ("a", "", "all", &lenient),
            ("b", "--accept all", "none", &strict),
        ] {
            for shard in 1..=2 {
                run_line(&format!(
                    "{explore} {accept} --shard {shard}/2 --out {dir}/{name}{shard}"
                ));
            }
            let merge = format!("merge --no-failures {dir}/{name}1 {dir}/{name}2");
            assert_eq!(
                &verdict(&format!("{merge} --accept {other}"), &keys),
                expected
            );
            assert_eq!(
                &verdict(&merge, &keys),
                if name == "a" { &strict } else { &lenient }
            );
        }

        let resume = format!("--resume --effort 0 --failures {dir}/failures");
        run_line(&format!("explore {search} --seeds {} {resume}", seeds / 2));
        for _ in 0..2 {
            let (status, values) = verdict(&format!("{explore} {resume}"), &keys[..1]);
            assert_eq!((status, &values[..]), (strict.0, &strict.1[..4]));
        }
    }
}
