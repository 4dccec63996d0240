//! Profile `limits`: requests with boundary values, and entities that are deleted and recreated. Faults make nodes replay the same
//! records one at a time, in bulk, and from snapshots. Some seeds also report defects that lose no data (`pedantic`).

use determinism::{Rng, Time};
use invariants::Symptom;
use scenario::action::{ClientAction, NetworkAction, Nodes, ProcessAction};

use super::limit_requests::{
    BOUNDARY_REQUESTS, DISRUPTIONS, GUARD_REQUESTS, LIFE_CYCLES, SEQUENCES, expand_template,
};
use super::metadata::{CLEANING_INTERVAL, finish_checked_requests, register_brokers};
use super::outcome::SeedOutcome;
use crate::workload::{Cluster, ClusterShape, Draw, SCRIPTED_BROKERS, crash, isolate, stop};

/// The duration of a fault, which exceeds the fetch timeout.
const FAULT_DURATION: Time = Time::from_secs(4);

pub(super) fn run_seed(mut shape: ClusterShape) -> SeedOutcome {
    let mut rng = shape.rng("limits");
    let has_short_logs = rng.chance(1, 4);
    // A batch of 10,000 records does not fit into a small segment.
    let disruption = rng.choose(DISRUPTIONS);
    let disruption = (!has_short_logs && rng.chance(1, 6)).then_some(disruption);
    if has_short_logs {
        shape = shape.with_short_logs();
    } else if rng.chance(1, 3) {
        shape = shape.with_settings(&[("metadata.log.max.record.bytes.between.snapshots", "4000")]);
    }
    if rng.chance(1, 4) {
        shape.is_pedantic = true;
        shape = shape.with_observers(1);
    }
    // A real controller would fence the scripted brokers, which send no periodic heartbeats, between two requests.
    let shape = shape.with_settings(&[("broker.session.timeout.ms", "600000")]);
    let life_cycles = LIFE_CYCLES.iter().filter(|_| rng.chance(1, 2));
    let mut templates: Vec<&str> = life_cycles.flat_map(|group| group.repeat(2)).collect();
    templates.extend(BOUNDARY_REQUESTS.iter().filter(|_| rng.chance(1, 3)));
    templates.push(LIFE_CYCLES[0][0]);
    templates.extend(GUARD_REQUESTS.iter().filter(|_| rng.chance(1, 2)));
    let mut sequences = SEQUENCES.to_vec();
    sequences.retain(|_| rng.chance(1, 2));
    let mut cluster = shape.forked_cluster();
    cluster.start_all();
    let mut workload = Workload {
        cluster: &mut cluster,
        rng,
        templates,
        sequences,
        has_short_logs,
    };
    let result = workload.run(disruption);
    finish_checked_requests(cluster, &shape, result)
}

/// Sends requests and injects faults. Its methods return `None` after a failure that ends the run.
struct Workload<'a> {
    cluster: &'a mut Cluster,
    rng: Rng,
    templates: Vec<&'static str>,
    /// The sequences that are still to be sent.
    sequences: Vec<&'static [&'static str]>,
    has_short_logs: bool,
}

impl Workload<'_> {
    fn run(&mut self, disruption: Option<&[&str]>) -> Option<()> {
        register_brokers(self.cluster)?;
        if let Some(templates) = disruption {
            self.send_all(templates)?;
            self.send("delete-topic c")?;
        }
        for _ in 0..self.rng.range(2, 4) {
            self.send_requests()?;
            self.inject_fault()?;
            self.cluster.await_controller()?;
            // The check of each request's effect (LIN-3) relies on the node's image, so stop once an image is wrong.
            let mut violations = self.cluster.violations().iter();
            if violations.any(|violation| violation.breach.symptom() == Symptom::ImageDiffers) {
                return None;
            }
            self.cluster.await_catch_up()?;
            for broker in SCRIPTED_BROKERS {
                self.cluster
                    .send_and_wait(ClientAction::BrokerHeartbeat(broker))?;
            }
        }
        self.cluster.audit();
        Some(())
    }

    fn send(&mut self, template: &str) -> Option<()> {
        self.cluster
            .send_and_wait(expand_template(template, &mut self.rng))?;
        self.cluster.await_controller().map(drop)
    }

    fn send_all(&mut self, templates: &[&str]) -> Option<()> {
        templates
            .iter()
            .try_for_each(|template| self.send(template))
    }

    fn send_requests(&mut self) -> Option<()> {
        if let Some(sequence) = self.sequences.pop() {
            self.send("delete-topic s")?;
            self.send_all(sequence)?;
        }
        for _ in 0..self.rng.range(5, 30) {
            let template = self.rng.choose(&self.templates);
            self.send(template)?;
        }
        Some(())
    }

    /// Makes a node replay or fetch many records at once, or changes the leader.
    fn inject_fault(&mut self) -> Option<()> {
        let leader = self.cluster.run.leader()?;
        let others = self.cluster.others(leader);
        let follower = self.rng.pick(&others).filter(|_| others.len() > 1).copied();
        self.cluster.director.count_fault();
        match (self.rng.below(5), follower) {
            (0, Some(follower)) => {
                self.cluster.act(isolate(follower));
                self.send_requests()?;
                if self.has_short_logs {
                    self.cluster.run_for(CLEANING_INTERVAL);
                }
            }
            (1, Some(follower)) => self.cluster.act(crash(follower)),
            (2, Some(_)) => self.cluster.act(isolate(leader)),
            (3, _) => self.cluster.act(ProcessAction::Crash(Nodes::all())),
            _ => self.cluster.act(stop(leader)),
        }
        self.cluster.run_for(FAULT_DURATION);
        self.cluster.act(NetworkAction::Heal);
        self.cluster.run_for(Time::from_secs(1));
        Some(())
    }
}
