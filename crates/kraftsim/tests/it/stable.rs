//! `stable` keeps its word on the runs of the random profiles, which were not written with it in mind.

use std::collections::BTreeMap;

use crate::tier::{by_tier, sample, scaled};
use determinism::{Rng, Time};
use engine::playback::{Sim, no_files};
use engine::run::Run;
use kraftsim::Release;
use scenario::action::{Action, NetworkAction, Nodes, ProcessAction};
use scenario::condition::{Condition, Fact};
use scenario::verbs::time::Timing;
use scenario::{Command, Problem, Scenario};
use search::explore::{BugOverrides, Exploration, Profile, SeedOutcome};
use world::Machine;

const RELEASES: [&[Release]; 4] = [
    &[Release::V4_4_0],
    &[Release::V3_9_2],
    &[Release::V4_0_2, Release::V4_1_2],
    &[Release::V3_9_2, Release::V4_4_0],
];
const PROFILES: [Profile; 9] = [
    Profile::Bootstrap,
    Profile::Quorum,
    Profile::Membership,
    Profile::Brokers,
    Profile::Combined,
    Profile::Admin,
    Profile::Storage,
    Profile::Voters,
    Profile::Directories,
];
const MINUTE: Time = Time::from_secs(60);

/// Runs of every profile without a violation, with the known bugs fixed.
fn runs() -> impl Iterator<Item = (String, SeedOutcome)> {
    let count = scaled(1, 4, 60);
    let cases = (1..=count).flat_map(|seed| PROFILES.map(|profile| (seed, profile)));
    sample(2, cases).into_iter().filter_map(|(seed, profile)| {
        let releases = RELEASES[seed as usize % RELEASES.len()];
        let bugs = BugOverrides::default().without_known_bugs(releases);
        let exploration = Exploration::new(profile, releases, bugs).unwrap();
        let outcome = exploration.run_seed(seed);
        let is_clean = outcome.violations.is_empty();
        is_clean.then(|| (format!("{profile} {seed} on {releases:?}"), outcome))
    })
}

/// Repeats a run up to `end`, without its checks. Faults that have begun stay, and the others are cancelled.
fn run_until(script: &[Command], end: Time) -> Result<Run, Problem> {
    let is_declaration = |command: &&Command| matches!(command, Command::Declaration(_));
    let header: Vec<_> = script.iter().take_while(is_declaration).cloned().collect();
    let text = Scenario::from_commands("", &header).to_string();
    let mut sim = Sim::begin(&text)?;
    let never = Condition::all([Fact::Writable, Fact::Down(Nodes::all())]);
    for command in &script[header.len()..] {
        let left = end.since(sim.run.now().min(end));
        match command {
            _ if left == Time::ZERO => break,
            Command::Timing(Timing::At(at, _)) if *at >= end => {}
            Command::Timing(Timing::RunFor(length) | Timing::RunWhile(_, length, _)) => {
                sim.poll(&never, left.min(*length))?;
            }
            Command::Timing(Timing::RunUntil(condition, within, _)) => {
                sim.poll(condition, left.min(*within))?;
            }
            Command::Assertion(_) => {}
            _ => drop(sim.enter(&command.to_string(), &mut no_files)?),
        }
    }
    sim.enter("disarm all\nclock all steady", &mut no_files)?;
    Ok(sim.run)
}

/// What must not change in a stable cluster, as the leader sees it, by name.
fn state(run: &Run) -> BTreeMap<&'static str, String> {
    let Some(leader) = run.active_process() else {
        return BTreeMap::new();
    };
    let image = leader.newest_image();
    let partitions = image.topics().iter().flat_map(|topic| {
        let partitions = topic.partitions();
        partitions.map(|partition| (topic.name(), partition.partition_id, &partition.isr))
    });
    let followers = run.processes().filter(|node| {
        let round_trip = run.world().fetch_round_trip(node.id(), leader.id());
        !run.world().machine(node.id()).unwrap().is_paused()
            && round_trip.is_some_and(|time| time < Time::from_secs(1))
    });
    let epochs: Vec<_> = followers.map(|node| (node.id(), node.epoch())).collect();
    BTreeMap::from([
        ("leader", format!("{:?}", leader.leader_and_epoch())),
        ("epochs", format!("{epochs:?}")),
        (
            "voters",
            format!("{:?} {}", leader.voters(), leader.kraft_version()),
        ),
        (
            "controllers",
            format!("{:?}", image.cluster().controllers().collect::<Vec<_>>()),
        ),
        (
            "brokers",
            format!("{:?}", image.cluster().brokers().collect::<Vec<_>>()),
        ),
        ("ISRs", format!("{:?}", partitions.collect::<Vec<_>>())),
        ("features", format!("{:?}", image.features())),
    ])
}

fn partition_leaders(run: &Run) -> Vec<i32> {
    let active = run.active_process().into_iter();
    let topics = active.flat_map(|node| node.newest_image().topics().iter());
    topics
        .flat_map(|topic| topic.partitions().map(|partition| partition.leader))
        .collect()
}

/// Waits for `condition`, and lists what changes in the minute after it. `None` if it does not come to hold.
fn changes_after(mut run: Run, condition: Fact) -> Option<Vec<&'static str>> {
    let condition = Condition::from(condition);
    if !run.run_until(MINUTE + MINUTE, |run| run.holds(&condition)) {
        return None;
    }
    let before = state(&run);
    run.run_for(MINUTE);
    let after = state(&run);
    let names = before
        .keys()
        .filter(|name| after.get(*name) != before.get(*name));
    Some(names.copied().collect())
}

/// Whether a fault waits for a message that has yet to be sent. Packet loss does, and can cause an election at any time.
fn has_future_fault(script: &[Command], end: Time) -> bool {
    let (mut has_rule, mut lossy_links) = (false, Vec::new());
    for command in script {
        match (command, command.deferred().unwrap_or(command)) {
            (Command::Timing(Timing::At(at, _)), _) if *at >= end => {}
            (_, Command::Action(Action::Network(action))) => match action {
                NetworkAction::Single { .. } => has_rule = true,
                NetworkAction::Loss {
                    parts_per_million,
                    link,
                    ..
                } => {
                    lossy_links.retain(|other| *other != link);
                    lossy_links.extend((*parts_per_million > 0).then_some(link));
                }
                NetworkAction::Heal => (has_rule, lossy_links) = (false, Vec::new()),
                _ => {}
            },
            _ => {}
        }
    }
    has_rule || !lossy_links.is_empty()
}

#[test]
#[cfg(feature = "full-tests")]
fn nothing_changes_once_a_run_is_stable() {
    let (mut stable_count, mut early_count, mut failures) = (0, 0, Vec::new());
    for (name, outcome) in runs() {
        let mut rng = Rng::from_seed(outcome.hash);
        for _ in 0..2 {
            let end =
                Time::from_micros(1 + rng.below(outcome.simulated.as_micros().min(30_000_000)));
            if has_future_fault(&outcome.script, end) {
                continue;
            }
            let run = run_until(&outcome.script, end).unwrap();
            if early_count == 0 {
                let changes = changes_after(run.clone(), Fact::Writable);
                early_count += changes.map_or(0, |changes| changes.len());
            }
            let Some(changes) = changes_after(run, Fact::Stable) else {
                continue;
            };
            stable_count += 1;
            failures
                .extend((!changes.is_empty()).then(|| format!("{name}, until {end}: {changes:?}")));
        }
    }
    assert!(
        failures.is_empty(),
        "of {stable_count}:\n{}",
        failures.join("\n")
    );
    assert!(stable_count >= 20, "only {stable_count} runs became stable");
    assert!(early_count > 0, "the same check fails for `writable`");
}

#[test]
#[cfg(feature = "full-tests")]
fn a_run_becomes_stable_after_its_faults_and_stays_so() {
    let (stable, mut count, mut failures) = (Fact::Stable.into(), 0, Vec::new());
    for (name, outcome) in runs().filter(|(_, outcome)| outcome.recovered_in.is_some()) {
        let mut run = run_until(&outcome.script, outcome.simulated + Time::from_micros(1)).unwrap();
        count += 1;
        // A run can end before the restarts that a majority needs.
        if !run.run_until(MINUTE, |run| run.holds(&Fact::Writable.into())) {
            let start = ProcessAction::Start(Nodes::all(), None);
            run.perform(&start.into(), &(0..0)).unwrap();
        }
        let has_failed = if run.run_until(MINUTE + MINUTE, |run| run.holds(&stable)) {
            // The periodic election of preferred leaders is no reaction, so `stable` does not wait for it.
            let leaders = partition_leaders(&run);
            run.run_until(MINUTE, |run| !run.holds(&stable)) && partition_leaders(&run) == leaders
        } else {
            // The profile `directories` also makes directories that no server can load, which is outside the fault model.
            let mut exits = run.world().machines().filter_map(Machine::down_reason);
            let is_unloadable = name.starts_with(Profile::Directories.name())
                && exits.any(world::DownReason::is_error_exit);
            !is_unloadable && !run.has_late_voter()
        };
        failures.extend(
            has_failed.then(|| format!("{name}, at {}: {}", run.now(), run.explain(&stable))),
        );
    }
    assert!(failures.is_empty(), "of {count}:\n{}", failures.join("\n"));
    assert!(
        count >= by_tier(1, 25, 25),
        "only {count} runs had no violation"
    );
}

/// The first delayed heartbeat comes after the end of the session, and unfences the broker again.
#[test]
fn a_slow_link_is_stable_only_once_its_first_messages_have_arrived() {
    let text = "version 5\nenvironment ideal\ncontrollers 1\nbrokers 11\nset broker.session.timeout.ms 3000\n\
                set broker.heartbeat.interval.ms 1000\nformat all\nstart all\nrun until stable\nrun 900ms\n\
                delay 11 to 1 by 5s\ndelay 1 to 11 by 5s\nrun until stable\nrun while unfenced 11 for 30s\n";
    assert_eq!(kraftsim::play(text).unwrap().failures, []);
}

#[test]
fn a_heartbeat_that_waits_for_a_slow_commit_leaves_the_cluster_stable() {
    let text = "version 5\nenvironment lan sync 100ms..150ms\ncontrollers 1 2 3\nbrokers 11\nformat all\nstart all\nrun until stable\n\
                run while stable for 30s\n";
    assert_eq!(kraftsim::play(text).unwrap().failures, []);
}
