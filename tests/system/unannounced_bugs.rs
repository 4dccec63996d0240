//! Tests that a known bug excuses only itself. Each is put into a release that is said to lack it, as by a regression in Kafka, and
//! no other known bug or finding may then be named for what it causes.

use std::collections::BTreeSet;

use engine::judge::{AcceptedBugs, Judgement, RunResult};
use engine::playback::{Options, StopRule, run_until};
use engine::run::BugOverrides;
use invariants::Symptom;
use invariants::known_failures::KnownFailure;
use kraftsim::property::{Checker, Generator, UpgradePath};
use kraftsim_tests::bug_search::read_searches;
use kraftsim_tests::museum::{RESULTS, search_target};
use kraftsim_tests::tier::overnight;
use rayon::prelude::*;
use releases::{KNOWN_BUGS, KnownBug, Release};
use scenario::{Scenario, parse};
use search::explore::{Exploration, Profile};
use search::{Failure, InputFiles, ScenarioInputs};

use crate::stored::{text_of, without_lines};
use crate::support::read_repo_file;

/// Each failure of a run with its causes.
type Attributed = Vec<(Failure, Vec<&'static str>)>;

/// The scenario of the first bug needs the second too. Fixing that one does remove the failures, so it is rightly named.
const JOINT_CAUSES: [(&KnownBug, &KnownBug); 2] = [
    (KnownBug::KAFKA_17973, KnownBug::VOTERS_AFTER_TRUNCATION),
    (KnownBug::KAFKA_19489, KnownBug::KAFKA_19719),
];

fn unannounced(bug: &KnownBug) -> BugOverrides {
    BugOverrides::default().with_unannounced(bug)
}

fn announced(bug: &KnownBug) -> BugOverrides {
    BugOverrides {
        with: vec![bug.id.to_owned()],
        without: Vec::new(),
    }
}

fn fixed(bug: &KnownBug) -> BugOverrides {
    BugOverrides {
        with: Vec::new(),
        without: vec![bug.id.to_owned()],
    }
}

fn attributed(judgement: &Judgement) -> Attributed {
    judgement
        .violations()
        .map(|entry| (Failure::of(&entry.violation), entry.causes.clone().unwrap()))
        .collect()
}

/// The failures that a scenario has only with the unannounced `bug`, and that it is known to cause.
fn failures_of_bug(scenario: &Scenario, release: Option<Release>, bug: &KnownBug) -> Attributed {
    let run = |bugs| {
        let mut options = Options {
            bug_overrides: bugs,
            ..Options::default()
        };
        options.release = release;
        let run = run_until(
            scenario,
            &options,
            StopRule::Stuck(determinism::Time::MAX),
            &mut |_| Err(String::new()),
        )
        .ok()?
        .run;
        let summary = run.check_summary();
        let exits = summary.process_exits.iter().map(|exit| &exit.violation);
        let all = summary.violations().iter().chain(exits);
        let listed = all.filter(|violation| {
            KnownFailure::of(bug).is_some_and(|row| Failure::of(violation).matches_known(row))
        });
        let violations: Vec<_> = listed.cloned().collect();
        (!violations.is_empty()).then(|| (violations, options, summary, run.world().events()))
    };
    let Some((mut violations, options, summary, events)) = run(unannounced(bug)) else {
        return Vec::new();
    };
    let (reference, ..) = run(fixed(bug)).unwrap_or_default();
    let mut seen: BTreeSet<_> = reference.iter().map(Failure::of).collect();
    violations.retain(|violation| seen.insert(Failure::of(violation)));
    let causes = ScenarioInputs::new(scenario, &options, &InputFiles::new()).causes(
        &violations,
        &summary,
        events,
    );
    violations.iter().map(Failure::of).zip(causes).collect()
}

fn judge_path(path: &UpgradePath, bugs: BugOverrides) -> Judgement {
    let verdict = Checker::of(AcceptedBugs::All, bugs).verdict(path);
    verdict.map_or_default(|verdict| verdict.judgement)
}

/// The results of several runs with one bug.
#[derive(Default)]
struct Tally {
    /// The number of failures that the bug has caused.
    caused: usize,
    misnamed: Vec<String>,
}

impl Tally {
    /// Checks those failures of a run that `is_caused` by the unannounced bug.
    fn of(run: &str, failures: Attributed, is_caused: impl Fn(&Failure) -> bool) -> Self {
        let caused: Attributed = failures
            .into_iter()
            .filter(|(failure, _)| is_caused(failure))
            .collect();
        let named = caused.iter().filter(|(_, causes)| !causes.is_empty());
        Tally {
            misnamed: named
                .map(|(failure, causes)| format!("{run}: {failure:?} is {causes:?}"))
                .collect(),
            caused: caused.len(),
        }
    }

    /// Other known bugs are at work in a random run too, so a judge that knows about `bug` says which failures are its own.
    fn of_random_run(
        run: &str,
        bug: &KnownBug,
        judge: impl Fn(BugOverrides) -> Attributed,
    ) -> Self {
        let failures = judge(unannounced(bug));
        if failures.is_empty() {
            return Tally::default();
        }
        let informed = judge(announced(bug));
        Tally::of(&format!("{bug}, {run}"), failures, |failure| {
            let mut equal = informed
                .iter()
                .filter(|(other, _)| other == failure)
                .peekable();
            equal.peek().is_some() && equal.all(|(_, causes)| *causes == [bug.id])
        })
    }

    fn add(mut self, other: Tally) -> Self {
        self.caused += other.caused;
        self.misnamed.extend(other.misnamed);
        self
    }

    #[track_caller]
    fn assert_all_unnamed(&self, at_least: usize) {
        assert!(self.misnamed.is_empty(), "{}", self.misnamed.join("\n"));
        assert!(self.caused >= at_least, "{} failures", self.caused);
    }
}

fn bugs_with_symptoms() -> impl Iterator<Item = &'static KnownBug> {
    KNOWN_BUGS
        .iter()
        .filter(|bug| KnownFailure::of(bug).is_some())
}

#[test]
#[cfg(feature = "full-tests")]
fn no_bug_of_the_museum_is_named_as_another() {
    let with_scenario = bugs_with_symptoms().filter_map(|bug| Some((bug, bug.scenario?)));
    let tallies = with_scenario
        .collect::<Vec<_>>()
        .into_par_iter()
        .map(|(bug, path)| {
            let text = without_lines(&read_repo_file(path), &format!("with {bug}"));
            // The scenario's own releases reach the bug for certain, and the newest has other known bugs.
            let mut runs = vec![(text.clone(), None)];
            if !text.contains("\nrelease 4.4.0\n") && text.contains("\nrelease ") {
                runs.push((text.clone(), Some(Release::V4_4_0)));
            }
            // This meets the precondition of the finding that has the most symptoms.
            let by_newer_tool = text.replace("\nformat all\n", "\nformat all with 4.4.0\n");
            runs.extend((by_newer_tool != text).then_some((by_newer_tool, Some(Release::V4_3_1))));
            let tallies = runs.into_iter().map(|(text, release)| {
                let mut failures = failures_of_bug(&parse(&text).unwrap(), release, bug);
                failures.retain(|(_, causes)| {
                    !JOINT_CAUSES
                        .iter()
                        .any(|(own, other)| *own == bug && *causes == [other.id])
                });
                Tally::of(&format!("{bug} on {release:?}"), failures, |_| true)
            });
            tallies.fold(Tally::default(), Tally::add)
        });
    tallies
        .reduce(Tally::default, Tally::add)
        .assert_all_unnamed(80);
}

/// A snapshot has replaced the record of the first level, which is the finding's workaround, or it has not.
#[test]
fn a_stale_bootstrap_file_is_not_taken_for_an_old_record_in_the_log() {
    for (history, without_regression) in [
        ("Snapshots", RunResult::Passed),
        ("None", RunResult::KnownBug),
    ] {
        let text = format!(
            "on 3.9.2; level 4; voters 1; history {history}; no-clients; upgrade metadata.version=3.9-IV0; roll 4.4.0"
        );
        let path = UpgradePath::parse(1, &text).unwrap();
        assert_eq!(
            judge_path(&path, BugOverrides::default()).result(),
            without_regression,
            "{text}"
        );
        let judgement = judge_path(&path, unannounced(KnownBug::KAFKA_19192));
        assert_eq!(judgement.result(), RunResult::Failed, "{judgement}");
        assert!(judgement.known_bugs().is_empty(), "{judgement}");
    }
}

#[test]
fn a_bug_that_exits_before_a_finding_can_is_named_with_it() {
    let text = "on 3.9.2; level 4; voters 1; history None; no-clients; upgrade metadata.version=3.9-IV0; roll 4.0.0";
    let judgement = judge_path(
        &UpgradePath::parse(1, text).unwrap(),
        BugOverrides::default(),
    );
    assert_eq!(
        attributed(&judgement)[0].1,
        ["first-level-too-old", "KAFKA-19192"]
    );
}

#[test]
#[cfg(feature = "full-tests")]
fn a_lost_voter_explains_an_outage_only_if_the_others_are_no_majority() {
    let causes = |outage: &str| {
        let text = format!(
            "version 3\ncontrollers 1 2 3\nquorum static\nformat all\nstart all\nrun 12s\nstop 3\nformat 3 again\nstart 3\nrun 1s\n\
             upgrade-feature kraft.version 1\nrun 2s\n{outage} else LIVE-1\n"
        );
        let mut failures = attributed(&kraftsim::judge(&text).unwrap());
        let (failure, causes) = failures.remove(0);
        assert_eq!(failure.symptom, Symptom::NoActiveController);
        causes
    };
    assert_eq!(
        causes("stop 2\nrun 10s\nrun until active within 10s"),
        ["voter-of-a-lost-directory"]
    );
    assert!(causes("crash all\nstart all\nrun until active within 1ms").is_empty());
}

/// The resignation recurs in every schedule, and only then can the regression refuse a pre-vote.
#[test]
fn a_resignation_by_a_known_bug_does_not_excuse_what_follows_it() {
    let scenario = parse(&text_of("causes/pre-vote-after-a-resignation")).unwrap();
    let failures = failures_of_bug(&scenario, None, KnownBug::KAFKA_20895);
    let [(failure, causes)] = &failures[..] else {
        panic!("{failures:?}");
    };
    assert_eq!((failure.symptom, causes), (Symptom::SlowHandover, &vec![]));
}

/// The recorded seed of each bug, and those after it, run with all known bugs of their release.
#[test]
#[cfg(feature = "long-tests")]
fn no_bug_is_named_as_another_in_random_runs() {
    let searches = read_searches(RESULTS).unwrap();
    let hits: Vec<_> = bugs_with_symptoms()
        .filter_map(|bug| Some((bug, searches.get(bug.id)?.median.as_ref()?)))
        .filter_map(|(bug, hit)| Some((bug, hit, hit.profile.parse::<Profile>().ok()?)))
        .collect();
    let tallies = hits.into_par_iter().flat_map(|(bug, hit, profile)| {
        let releases = search_target(bug).releases(&hit.profile);
        let seeds = hit.seed..hit.seed + overnight(3, 40);
        seeds.into_par_iter().map(move |seed| {
            Tally::of_random_run(&format!("{} {seed}", hit.profile), bug, |bugs| {
                let exploration = Exploration::new(profile, &releases, bugs).unwrap();
                attributed(&exploration.run_seed(seed).verdict(AcceptedBugs::All))
            })
        })
    });
    tallies
        .reduce(Tally::default, Tally::add)
        .assert_all_unnamed(30);
}

#[test]
#[cfg(feature = "long-tests")]
fn no_bug_is_named_as_another_on_upgrade_paths() {
    let generator = Generator::new([Release::V3_9_2], [Release::V4_4_0]);
    let bugs: Vec<_> = bugs_with_symptoms()
        .filter(|bug| !bug.is_in(Release::V4_4_0))
        .collect();
    let tallies = (0..overnight(3, 30) * bugs.len())
        .into_par_iter()
        .map(|index| {
            let (bug, seed) = (bugs[index % bugs.len()], index as u64);
            let path = generator.generate(seed).unwrap();
            Tally::of_random_run(&path.to_text(), bug, |bugs| {
                attributed(&judge_path(&path, bugs))
            })
        });
    tallies
        .reduce(Tally::default, Tally::add)
        .assert_all_unnamed(overnight(5, 50));
}
