//! The results in shards, resume files and coverage files are all reported, and profiles and rule sets are read.

use std::fs;

use determinism::Digest;
use serde_json::{Value, json};

use super::{files_of, releases_since};
use crate::workdir::{Workdir, assert_contains, list, strings_at};

/// Edits a shard and renews its checksum, as if another kraftsim had written it.
fn edit_shard(files: &Workdir, name: &str, change: impl Fn(&mut Value)) {
    let mut shard = files.read_json(name);
    shard.as_object_mut().unwrap().remove("checksum");
    change(&mut shard);
    let (text, mut digest) = (shard.to_string(), Digest::new());
    digest.write_bytes(text.as_bytes());
    let signed = format!("{{\"checksum\":{},{}", digest.value(), &text[1..]);
    files.write(name, signed);
}

/// Checks the report of a single shard against its file.
fn assert_reported(files: &Workdir, name: &str, release: &str) {
    let shard = files.read_json(name);
    let (stored, report) = (&shard["summary"], files.json(&format!("merge {name}")));
    let ranges = stored["hashes"].as_object().unwrap().values();
    let ran: u64 = ranges.map(|hashes| list(hashes).len() as u64).sum();
    let results = report["results"].as_object().unwrap().values();
    let total: u64 = results.filter_map(Value::as_u64).sum();
    assert_eq!(total, ran, "{name}");
    assert_eq!(report["ran"], ran, "{name}");
    for key in ["failed", "new", "events"] {
        assert!(
            stored[key].is_null() || report[key] == stored[key],
            "{name}: {key}"
        );
    }
    for (result, count) in stored["results"].as_object().into_iter().flatten() {
        assert_eq!(&report["results"][result], count, "{name}: {result}");
    }
    assert_eq!(
        list(&report["failures"]).len(),
        list(&stored["failures"]).len()
    );

    let [from, to] = ["from", "to"].map(|key| shard["seeds"][key].as_u64().unwrap());
    // No known bug is accepted, whatever the shard's release has accepted by default.
    let known_bugs = report["results"]["known-bug"].as_u64().unwrap();
    let is_accepted = list(&report["known_bugs_hit"])
        .iter()
        .all(|bug| bug["acceptance"] == "explicitly");
    let is_clean = stored["failed"] == 0 && (known_bugs == 0 || is_accepted);
    let expected = match (is_clean, ran == to - from) {
        (true, true) => 0,
        (true, false) => 2,
        _ => 1,
    };
    let text = files.expect(&format!("merge {name}"), expected, &[]);
    assert_eq!(report["passed"], expected == 0, "{name}: {text}");
    assert_contains(&text, &format!("kraftsim {release} ran {ran} of"));
    for failure in list(&stored["distinct"]) {
        let [id, symptom] =
            ["id", "symptom"].map(|key| failure["violation"][key].as_str().unwrap());
        let seed = &failure["seeds"][0];
        assert_contains(&text, &format!("{id} {symptom} in seeds {seed}"));
    }
    let entries = |key: &str| stored[key].as_array().into_iter().flatten();
    let causes = entries("failed_for").flat_map(|entry| list(&entry[0]));
    for cause in causes.chain(entries("excused").map(|entry| &entry[0])) {
        assert_contains(&text, cause.as_str().unwrap());
    }
}

#[test]
fn every_result_of_every_shard_is_reported() {
    for release in releases_since("0.1.1") {
        let (files, mut count) = (files_of(release), 0);
        for entry in fs::read_dir(files.join("shards")).unwrap() {
            let name = format!("shards/{}", entry.unwrap().file_name().display());
            // These archives are laid over the shards of their predecessors.
            if release < "0.1.5" || files.read_json(&name)["kraftsim"] == release {
                assert_reported(&files, &name, release);
                count += 1;
            }
        }
        assert!(count >= 6, "{release}");
    }
}

#[test]
fn shards_of_several_releases_and_campaigns_are_reported_together() {
    let files = files_of("0.1.5");
    files.write("first.json", files_of("0.1.1").read("shards/bug-1.json"));
    let line = "merge first.json shards/bug-2.json --report page.html --coverage new.tsv";
    let rerun = "--profile bootstrap --kafka 4.4.0 --with KAFKA-20839 --seeds 448";
    let parts = ["kraftsim 0.1.1 and 0.1.5 ran 4 of 4 seeds", rerun];
    files.expect(line, 1, &parts);
    assert_contains(&files.read("page.html"), "KAFKA-20839");
    assert_contains(&files.read("new.tsv"), "\n4\t");

    // A failure in a campaign of fewer files is not lost.
    let line = "merge shards/tiny-1.json shards/tiny-2.json first.json";
    let report = files.json(line);
    assert_eq!(report["failed"], 0);
    assert_eq!(report["foreign"][0]["failed"], 1);
    assert_eq!(report["passed"], false);
    assert_eq!(files.status(line), 1);
}

#[test]
fn an_unfinished_shard_is_not_continued_with_other_runs() {
    let files = files_of("0.1.4");
    let before = files.read("shards/tiny-2.json");
    let options = "--profile profiles/tiny.toml --kafka 4.4.0 --new-only --seeds 1..25";
    let line = format!("explore {options} --shard 2/3 --out shards/tiny-2.json");
    let advice = [
        "continue it with kraftsim 0.1.4",
        "kraftsim merge shards/tiny-2.json",
    ];
    files.expect(&line, 2, &advice);
    assert_eq!(files.read("shards/tiny-2.json"), before);
}

#[test]
#[cfg(feature = "full-tests")]
fn the_failure_of_a_new_shard_can_be_run_under_another_revision() {
    let files = Workdir::new();
    let search = "explore --profile bootstrap --new-only --with MUTANT-BOOTSTRAP-LACKS-A-RECORD --seeds 1..4";
    files.expect(&format!("{search} --shard 1/1 --out shard"), 1, &[]);
    let original = files.read("shard");
    let other_revision: fn(&mut Value) = |shard| shard["revision"] = json!(campaign::REVISION + 1);
    let other_build: fn(&mut Value) = |shard| shard["summary"]["hashes"]["1"][0] = json!(1);
    for change in [other_revision, other_build] {
        files.write("shard", &original);
        edit_shard(&files, "shard", change);
        let failure = &files.json("merge shard")["distinct"][0];
        let command = failure["command"].as_str().unwrap();
        let run = files.run_result(command.strip_prefix("kraftsim run ").unwrap());
        let ids = strings_at(&run["violations"], "id");
        assert!(ids.contains(&failure["id"].as_str().unwrap()), "{ids:?}");
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_new_failure_folder_is_repeated_without_its_seed() {
    let files = Workdir::new();
    let search = "explore --profile bootstrap --new-only --with MUTANT-BOOTSTRAP-LACKS-A-RECORD --seeds 1..4 --effort 0";
    let report = files.json(search);
    let folder = report["distinct"][0]["folder"].as_str().unwrap();
    let line = format!("run {folder}/shrunk.scenario");
    let stored = files.read_json(&format!("{folder}/failure.json"));
    assert_eq!(stored["again"], json!([format!("kraftsim {line}")]));
    assert_eq!(files.status(&line), 1);
}

#[test]
fn the_lines_of_a_resume_file_are_kept_and_reported_but_skip_no_seed() {
    for release in releases_since("0.1.0") {
        let files = files_of(release);
        let stored = files.read("failures/seeds-that-ran.txt");
        let (bug, first, program) = if release < "0.2.0" {
            ("KAFKA-20839", 447, "0.1.5")
        } else {
            ("KAFKA-16842", 2, release)
        };
        let line = &format!(
            "explore --profile bootstrap --kafka 4.4.0 --with {bug} --seed {first} --effort 0 --resume"
        );
        let report = files.json(line);
        assert_eq!(report["ran"], 1);
        assert_eq!(report["failed_earlier"], json!([]));
        let search = &report["other_revisions"][0];
        assert_eq!(search["ran"][0]["from"], first, "{release}");
        let failed = json!([{"from": first + 1, "to": first + 2}]);
        assert_eq!(search["failed"], failed, "{release}");

        let text = files.output(line).1;
        assert_contains(&text, "ran all of these seeds");
        assert_contains(&text, &format!("kraftsim {program} repeats them"));
        assert_eq!(text.matches("an earlier search").count(), 1, "{text}");
        let written = files.read("failures/seeds-that-ran.txt");
        let is_kept = |line| written.lines().any(|other| other == line);
        assert!(stored.lines().all(is_kept));
    }
}

#[test]
fn a_coverage_file_keeps_every_point_and_count() {
    let counts = |text: String| -> Vec<(u64, String)> {
        let rows = text.lines().filter_map(|line| line.split_once('\t'));
        rows.map(|(count, point)| (count.parse().unwrap(), point.to_owned()))
            .collect()
    };
    for release in releases_since("0.1.0") {
        let files = files_of(release);
        let before = counts(files.read("coverage.tsv"));
        files.json("explore --profile tiny --seeds 1 --no-failures --coverage coverage.tsv");
        let after = counts(files.read("coverage.tsv"));
        assert!(before.len() > 20 && before != after);
        for (count, point) in before {
            let is_kept =
                |(new, other): &(u64, String)| *other == point && (count..=count + 1).contains(new);
            assert!(after.iter().any(is_kept), "{release}: {point}");
        }
    }
}

#[test]
fn the_profiles_of_every_release_are_read() {
    for release in releases_since("0.1.0") {
        let files = files_of(release);
        for entry in fs::read_dir(files.join("profiles")).unwrap() {
            let text = fs::read_to_string(entry.unwrap().path()).unwrap();
            campaign::ProfileKind::from_toml("stored", &text).unwrap();
        }
        let report = files.json("explore --profile profiles/tiny.toml --seeds 1 --no-failures");
        assert_eq!(report["ran"], 1, "{release}");
    }
}

#[test]
fn a_rule_set_selects_the_same_bootstrap_source() {
    for release in releases_since("0.1.2") {
        let files = files_of(release);
        for (rules, source) in [
            ("legacy-wins.toml", "legacy-file"),
            ("4.4.0+both_files=LegacyFile", "legacy-file"),
            ("simulations/kip-1170/final.toml", "zero-checkpoint"),
        ] {
            let outcome =
                &files.run_result(&format!("state-4.scenario --kafka {rules}"))["outcome"];
            assert_eq!(outcome["bootstrap_source"], source, "{release}: {rules}");
        }
    }
}
