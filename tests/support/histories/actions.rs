//! Replays the operator actions recorded on a real Kafka cluster by translating them into scenario commands.

use records::NodeId;

use super::header::{Quorum, join_ids, quorum_setting, quoted};
use super::log::PARTITION;
use super::player::{Player, StepResult, has_active_controller, leader};
use super::recording::{LogEffect, log_effects};
use crate::recorded::histories::{
    Action, ConfigureNodes, FormatNodes, Nodes, Operation, RecordedAction, StartNodes, StopNodes,
    Wait, WipeNodes,
};

impl Player<'_> {
    /// Replays an action, and waits for its recorded effects on the metadata log.
    pub(super) fn replay_action(&mut self, entry: &RecordedAction) -> StepResult<()> {
        let mut pending = log_effects(entry);
        match &entry.action.operation {
            Operation::Format(action) => self.format(action)?,
            Operation::Start(action) => self.start(action, entry.number, &mut pending)?,
            Operation::Stop(action) => self.stop(action, &mut pending)?,
            Operation::Signal(action) => {
                let verb = action.scenario_verb();
                let nodes = self.nodes(&action.signal);
                if !nodes.is_empty() {
                    self.execute(&format!("{verb} {}", join_ids(&nodes)))?;
                }
            }
            Operation::Wipe(action) => self.wipe(action)?,
            Operation::Configure(action) => self.configure(action)?,
            Operation::Wait(action) => self.wait(&action.wait)?,
            Operation::KillDuring(action) => return self.kill_during_write(entry, action),
            Operation::InterruptActivation(_) => return self.interrupt_activation(entry),
            Operation::Tool(tool) => {
                self.delay_pending_registrations(&pending)?;
                self.replay_tool(entry, tool, &mut pending)?;
            }
            Operation::Save(action) => self.await_recorded_cleanup(&action.save)?,
        }
        self.await_effects(&pending)?;
        self.run_idle_period(&entry.action)
    }

    /// Blocks the controller registrations in `pending`, so that they can be released in the recorded order.
    pub(super) fn delay_pending_registrations(
        &mut self,
        pending: &[LogEffect<'_>],
    ) -> StepResult<()> {
        for effect in pending {
            if let LogEffect::Generated(batch) = effect {
                for id in batch.registered_controllers() {
                    if self.sim.node(id).is_some() {
                        self.delay_registration(id)?;
                    }
                }
            }
        }
        Ok(())
    }

    /// Simulates the time for which the recorder waited for the log to become idle after the action.
    fn run_idle_period(&mut self, action: &Action) -> StepResult<()> {
        if !matches!(
            action.operation,
            Operation::Tool(_) | Operation::Start(_) | Operation::Stop(_)
        ) {
            return Ok(());
        }
        let millis = (action.idle_secs.unwrap_or(0.7) * 1000.0) as u64;
        self.execute(&format!("run {millis}ms")).map(|_| ())
    }

    /// Resolves an action's node selector to controller ids. `last` selects those that were stopped last.
    fn nodes(&self, selector: &Nodes) -> Vec<NodeId> {
        let all = self.recording.controllers();
        let name = match selector {
            Nodes::Ids(ids) => {
                let ids = ids.iter().copied().map(NodeId);
                return ids.filter(|id| all.contains(id)).collect();
            }
            Nodes::Named(name) => name.as_str(),
        };
        match name {
            "controllers" => self.recording.voters(),
            "all" => all,
            "leader" => self.sim.run.leader().into_iter().collect(),
            "last" => self.last_stopped.clone(),
            "stopped" => {
                let running = self.running();
                all.into_iter().filter(|id| !running.contains(id)).collect()
            }
            // `brokers` selects no controller, and recordings use no other selector.
            _ => Vec::new(),
        }
    }

    fn wipe(&mut self, action: &WipeNodes) -> StepResult<()> {
        for id in self.nodes(&action.wipe) {
            self.execute(&match action.scope.as_deref() {
                Some("metadata") => format!("remove {id}:__cluster_metadata-0"),
                _ => format!("wipe {id}"),
            })?;
        }
        Ok(())
    }

    fn format(&mut self, action: &FormatNodes) -> StepResult<()> {
        let nodes = &self.nodes(&action.format);
        if nodes.is_empty() {
            return Ok(());
        }
        let quorum = action
            .quorum
            .as_ref()
            .unwrap_or(&self.recording.spec.quorum);
        let mut arguments = vec![format!("format {}", join_ids(nodes))];
        if let Some(version) = &action.version {
            arguments.push(format!("with {version}"));
        }
        if let "standalone" | "initial-controllers" | "no-initial-controllers" = quorum.as_str() {
            arguments.push(quorum.clone());
        }
        if let Some(version) = &action.release_version {
            arguments.push(format!("metadata-version {version}"));
        }
        let features = action.features.iter();
        arguments.extend(features.map(|feature| format!("feature {feature}")));
        let command = arguments.join(" ");
        for line in self.execute(&command)? {
            if !line.contains("formatted with") {
                self.report_difference(line);
            }
        }
        for id in nodes {
            self.register_directory_id(*id);
        }
        Ok(())
    }

    /// Assigns a placeholder, such as `<dir-1>`, to a node's current directory id, unless it already has one.
    pub(super) fn register_directory_id(&mut self, id: NodeId) {
        if let Some(machine) = self.sim.run.world().machine(id) {
            self.id_placeholders.add_machine(machine);
        }
    }

    /// Whether the recording shows that node `id`, started in action `number`, either registered late or never registered because one
    /// of the next two actions stopped it.
    pub(super) fn should_delay_registration(&self, number: u64, id: NodeId) -> bool {
        let later_actions = self.recording.actions().iter();
        let later_actions = later_actions.skip_while(|entry| entry.number <= number);
        for (index, entry) in later_actions.enumerate() {
            if let Some(position) = log_effects(entry)
                .iter()
                .position(|effect| is_registration_of(effect, id))
            {
                // If the next action is a wait that begins with the registration, the node registered promptly. A delay would
                // reorder the registration after an auto-join.
                return (index, position) != (0, 0)
                    || !matches!(entry.action.operation, Operation::Wait(_));
            }
            let is_stopped = match &entry.action.operation {
                Operation::Stop(stop) => stop.stopped.contains(&id.0),
                Operation::KillDuring(kill) => kill.killed == Some(id.0),
                _ => false,
            };
            if is_stopped {
                return index < 2;
            }
        }
        false
    }

    fn start(
        &mut self,
        action: &StartNodes,
        number: u64,
        pending: &mut Vec<LogEffect<'_>>,
    ) -> StepResult<()> {
        let mut stopped_nodes = self.nodes(&action.start);
        stopped_nodes.retain(|id| self.sim.node(*id).is_none());
        if stopped_nodes.is_empty() {
            return Ok(());
        }
        let command = match &action.version {
            Some(version) => format!("start {} on {version}", join_ids(&stopped_nodes)),
            None => format!("start {}", join_ids(&stopped_nodes)),
        };
        self.execute(&command)?;
        for id in &stopped_nodes {
            self.register_directory_id(*id);
            if !pending.iter().any(|effect| is_registration_of(effect, *id))
                && self.should_delay_registration(number, *id)
            {
                self.delay_registration(*id)?;
            }
        }
        let registrations = pending.iter().filter(
            |effect| matches!(effect, LogEffect::Generated(batch) if !batch.registered_controllers().is_empty()),
        );
        let elections = pending.iter().filter(|effect| effect.is_election());
        if registrations.count() > 1 || elections.count() > 1 {
            // The recorded nodes registered one after the other, in separate batches or after another election.
            for id in &stopped_nodes {
                self.delay_registration(*id)?;
            }
        }
        if let Some(&LogEffect::NewLeader(candidate, batch)) = pending.first() {
            self.favour_candidate(candidate)?;
            self.await_new_epoch(candidate, batch)?;
            self.heal()?;
            pending.remove(0);
        } else if leader(self.sim.run.world()).is_none() {
            self.execute("run 10s")?;
        }
        Ok(())
    }

    fn stop(&mut self, action: &StopNodes, pending: &mut Vec<LogEffect<'_>>) -> StepResult<()> {
        let all = self.recording.controllers();
        let stopped = action.stopped.iter().copied().map(NodeId);
        let stopped: Vec<NodeId> = stopped
            .filter(|id| all.contains(id) && self.sim.node(*id).is_some())
            .collect();
        if stopped.is_empty() {
            return Ok(());
        }
        let next_leader = match pending.first() {
            Some(LogEffect::NewLeader(candidate, batch)) => Some((*candidate, *batch)),
            _ => None,
        };
        // The simulation must elect the recorded next leader, or no leader if the recording has none.
        if let Some((candidate, _)) = next_leader {
            self.favour_candidate(candidate)?;
        } else if self
            .sim
            .run
            .leader()
            .is_some_and(|id| stopped.contains(&id))
        {
            // No node has this id, so all vote requests are dropped.
            self.favour_candidate(NodeId(-1))?;
        }
        let verb = action.scenario_verb();
        self.execute(&format!("{verb} {}", join_ids(&stopped)))?;
        self.last_stopped.clone_from(&stopped);
        for id in &stopped {
            self.cancel_registration_delay(*id);
        }
        if let Some((candidate, batch)) = next_leader {
            self.await_new_epoch(candidate, batch)?;
            pending.remove(0);
        }
        self.heal()
    }

    fn configure(&mut self, action: &ConfigureNodes) -> StepResult<()> {
        for id in &self.nodes(&action.configure) {
            for (key, value) in &action.config {
                self.execute(&format!("set {id} {key} {}", quoted(value)))?;
            }
            let Some(name) = &action.quorum else {
                continue;
            };
            let quorum = Quorum::from_name(name);
            let unused_key = match quorum {
                Quorum::Static => "bootstrap.servers",
                Quorum::Dynamic => "voters",
            };
            self.execute(&quorum_setting(self.recording, *id, quorum))?;
            self.execute(&format!("set {id} controller.quorum.{unused_key} \"\""))?;
        }
        Ok(())
    }

    fn wait(&mut self, condition: &Wait) -> StepResult<()> {
        match condition {
            Wait::Seconds(seconds) => {
                let millis = (seconds * 1000.0) as u64;
                self.execute(&format!("run {millis}ms")).map(|_| ())
            }
            Wait::CaughtUp { .. } => self.await_catch_up(),
            Wait::LogStart { .. } => {
                self.await_log_cleanup(&[self.sim.run.leader().unwrap_or(NodeId(1))])
            }
            Wait::Snapshots { .. } => self.execute("run 3s").map(|_| ()),
        }
    }

    /// Waits until `nodes` have deleted their first log segment.
    pub(super) fn await_log_cleanup(&mut self, nodes: &[NodeId]) -> StepResult<()> {
        let first_segment = format!("{PARTITION}/{:020}.log", 0);
        for &id in nodes {
            let condition = format!("no file {id}:__cluster_metadata-0/{:020}.log", 0);
            self.run_until(&condition, 150, |world| {
                let disk = world.machine(id).map(world::Machine::disk);
                disk.is_some_and(|disk| disk.peek(&first_segment).is_none())
            })?;
        }
        Ok(())
    }

    /// Waits for log cleanup on each node whose recorded directory, saved under `label`, lacks its first segment.
    fn await_recorded_cleanup(&mut self, label: &str) -> StepResult<()> {
        let mut nodes_to_clean = Vec::new();
        let saved = self.recording.outcome.directories.get(label);
        for (node, files) in saved.into_iter().flatten() {
            let name = format!("data/__cluster_metadata-0/{:020}.log", 0);
            let has_first_segment = files.iter().any(|file| file.name == name);
            let id = NodeId(node.parse().unwrap_or(-1));
            let machine = self.sim.run.world().machine(id);
            let first_segment = machine
                .and_then(|machine| machine.disk().peek(&format!("{PARTITION}/{:020}.log", 0)));
            if !has_first_segment && first_segment.is_some() && self.sim.node(id).is_some() {
                nodes_to_clean.push(id);
            }
        }
        self.await_log_cleanup(&nodes_to_clean)
    }

    /// Waits until the high watermark of every running controller has reached the leader's log end offset.
    pub(super) fn await_catch_up(&mut self) -> StepResult<()> {
        let Some(leader) = self.sim.run.leader().and_then(|id| self.sim.node(id)) else {
            return self.execute("run 3s").map(|_| ());
        };
        let end = leader.replica().log_end_offset();
        for id in self.running() {
            let condition = format!("committed at-least {end} on {id}");
            let has_caught_up = self.run_until(&condition, 30, |world| {
                let node = world.machine(id).and_then(world::Machine::node);
                node.and_then(|node| node.replica().high_watermark()) >= Some(end)
            })?;
            if !has_caught_up {
                self.report_difference(format!("node {id} does not catch up"));
            }
        }
        Ok(())
    }

    pub(super) fn await_effects(&mut self, pending: &[LogEffect<'_>]) -> StepResult<()> {
        for effect in pending {
            match effect {
                LogEffect::NewLeader(candidate, batch) => {
                    self.elect(*candidate)?;
                    self.await_commit(batch.end())?;
                }
                LogEffect::Injected(action, from, to) => {
                    self.inject_batches(&format!("{action}/{from}-{to}"), "")?;
                }
                LogEffect::Generated(batch) => {
                    let nodes = batch.registered_controllers();
                    if nodes.is_empty() {
                        self.await_commit(batch.end())?;
                    } else {
                        self.allow_registration(&nodes)?;
                    }
                }
            }
        }
        Ok(())
    }

    /// Injects the recorded batches at `path` through the active controller. `options` is empty or ` uncommitted`.
    pub(super) fn inject_batches(&mut self, path: &str, options: &str) -> StepResult<()> {
        let id = self.recording.id();
        // Uncommitted batches need an isolated leader: it is active, but cannot commit (`no writable`).
        let condition = if options.is_empty() {
            "active"
        } else {
            "active and no writable"
        };
        self.run_until(condition, 30, has_active_controller)?;
        let command = format!(
            "write ../../tests/kafka-recordings/histories/{id}/result.json/{path}{options}"
        );
        for line in self.execute(&command)? {
            if line.starts_with("not written") || line.starts_with("warning") {
                self.report_difference(line);
            }
        }
        Ok(())
    }
}

pub(super) fn is_registration_of(effect: &LogEffect<'_>, id: NodeId) -> bool {
    matches!(effect, LogEffect::Generated(batch) if batch.registered_controllers().contains(&id))
}
