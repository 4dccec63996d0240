//! Tests the scenario condition `writable` against an actual write in a clone of the run.

use determinism::{Rng, Time};
use quorum_controller::ControllerRequest;
use records::metadata::{NoOpRecord, VersionedRecord};
use scenario::condition::Fact;
use scenario::parse;
use world::{AdminRequest, AdminResponse};

use super::generator::scenario;
use crate::playback::sim::Sim;
use crate::playback::tests::no_files;
use crate::playback::{Options, StopRule, run_until};
use crate::run::Run;

/// How long the active controller takes to commit a write; `None` if it does not within a second.
fn commit_time(run: &Run) -> Option<Time> {
    let mut clone = run.clone();
    // Disarm the disk faults that have not fired yet, because `writable` ignores them.
    for id in run.spec().nodes() {
        clone.world_mut().disk_mut(id)?.disarm();
    }
    let record = VersionedRecord::new(0, NoOpRecord::default());
    let request = ControllerRequest::WriteRecords(vec![record]);
    clone.send_unrecorded(run.active()?, AdminRequest::Controller(request));
    let response = (0..100).find_map(|_| {
        clone.run_for(Time::from_millis(10));
        clone.take_unrecorded_responses().pop()
    });
    matches!(response?, AdminResponse::Controller(Ok(_))).then(|| clone.now().since(run.now()))
}

#[test]
fn each_obstacle_prevents_a_commit() {
    // Node 1 is the leader, and needs node 2 for a majority.
    let start = "environment ideal;controllers 1 2 3;set 1 controller.quorum.election.timeout.ms 200;format all initial-controllers;start all;\
        run until quiescent and leader 1 within 10s;kill 3";
    let harmless = [
        "run 1s",
        "delay 1 to 2 by 100ms",
        "drop vote-request",
        "resolve 2 to nothing;run 1s",
        "disk 2 slow 5ms",
    ];
    let obstacles = [
        "pause 1",
        "pause 2",
        "kill 2",
        "cut 1 to 2",
        "cut 2 to 1",
        "drop fetch-request",
        "drop data-fetch-response",
        "strand fetch-response for 1ms",
        "delay 2 to 1 by 3s",
        "limit 1 to 2 to 10 bytes per second",
        "resolve 1 to nothing",
        "resolve 1 to 3",
        "disk 1 full",
        "disk 1 slow 1h",
        "disk 2 slow 1h",
        "disk 2 read-only",
        "cut 1 2;run 600ms;heal",
        "kill 2;format 2 no-initial-controllers again;start 2;run 1s",
        "start 3;run 1s;pause 1;run until active 2 within 20s;kill leader;resume 1",
    ];
    for fault in harmless.iter().chain(&obstacles) {
        let scenario = parse(&format!("{start};{fault}").replace(';', "\n")).unwrap();
        let stop = StopRule::Stuck(Time::MAX);
        let trial = run_until(&scenario, &Options::default(), stop, &mut no_files).unwrap();
        let run = trial.run;
        assert!(
            trial.is_complete && run.holds(&Fact::Ready.into()),
            "{fault}"
        );
        let results = [
            run.holds(&Fact::Writable.into()),
            commit_time(&run).is_some(),
        ];
        assert_eq!(results, [harmless.contains(fault); 2], "{fault}");
    }
}

#[test]
fn writable_predicts_a_commit_in_generated_runs() {
    let (writable, mut mismatches, mut counts) = (Fact::Writable.into(), Vec::new(), [0; 2]);
    // With seeds 73 and 212, a leader resigns just after it resumes.
    for seed in super::seeds(40).chain([73, 212]) {
        let (header, mut lines) = scenario(&mut Rng::from_seed(seed as u64), 12);
        // Drop clock jumps: they expire many timers at once, and `writable` ignores timers.
        lines.retain(|line| !line.contains("forward"));
        let (scenario, mut load) = (parse(&(header + &lines.join("\n"))).unwrap(), no_files);
        let mut sim = Sim::unchecked(&scenario, &Options::default(), &mut load).unwrap();
        for statement in scenario.statements() {
            // A command that cannot be executed is left out.
            sim.execute(statement).ok();
            let run = &sim.run;
            // Skip this state, because a pending request can change the voters before the write arrives.
            if run.world().pending_admin_requests() > 0 {
                continue;
            }
            let (is_writable, time) = (run.holds(&writable), commit_time(run));
            counts[usize::from(is_writable)] += usize::from(run.active().is_some());
            // A fault can clear while the write is pending. In that case, `writable` must become true before the commit.
            let agrees = time.map_or(!is_writable, |time| {
                run.clone().run_until(time, |later| later.holds(&writable))
            });
            if !agrees {
                mismatches.push(format!(
                    "seed {seed}, after `{}`: {time:?}, {}\n{scenario}",
                    statement.command,
                    run.explain(&writable)
                ));
            }
        }
    }
    assert!(
        mismatches.is_empty() && (super::IS_DEFAULT_TIER || counts.iter().all(|count| *count > 20)),
        "{counts:?} {}",
        mismatches.join("\n")
    );
}
