//! Translates the recorded actions into commands of a scenario.

use records::NodeId;

use super::header::{Quorum, ids, quorum_settings, quoted};
use super::log::PARTITION;
use super::player::{Player, StepResult, leader};
use super::recording::{Item, items};
use crate::recorded::Batch;
use crate::recorded::lived::{
    Action, ConfigureNodes, FormatNodes, Nodes, Operation, RecordedAction, StartNodes, StopNodes,
    Wait, WipeNodes,
};

impl Player<'_, '_, '_> {
    /// Repeats an action, and waits for its recorded effects.
    pub(super) fn act(&mut self, entry: &RecordedAction) -> StepResult<()> {
        let mut pending = items(entry);
        match &entry.action.operation {
            Operation::Format(action) => self.format(action)?,
            Operation::Start(action) => self.start(action, entry.n, &mut pending)?,
            Operation::Stop(action) => self.stop(action, &mut pending)?,
            Operation::Signal(action) => {
                let verb = if action.name == "STOP" {
                    "pause"
                } else {
                    "resume"
                };
                let nodes = self.nodes(&action.signal);
                if !nodes.is_empty() {
                    self.execute(&format!("{verb} {}", ids(&nodes)))?;
                }
            }
            Operation::Wipe(action) => self.wipe(action)?,
            Operation::Configure(action) => self.configure(action)?,
            Operation::Wait(action) => self.wait(&action.wait)?,
            Operation::KillDuring(action) => return self.kill_during(entry, action),
            Operation::InterruptActivation(_) => return self.interrupt_activation(entry),
            Operation::Tool(tool) => {
                self.hold_unregistered(&pending)?;
                self.tool(entry, tool, &mut pending)?;
            }
            Operation::Save(action) => self.save(&action.save)?,
        }
        self.await_effect(&pending)?;
        self.quiet(&entry.action)
    }

    /// Delays registrations that came later in the recording.
    pub(super) fn hold_unregistered(&mut self, pending: &[Item<'_>]) -> StepResult<()> {
        for item in pending {
            if let Item::Generated(batch) = item {
                for id in batch.registered() {
                    if self.session.node(id).is_some() {
                        self.hold(id)?;
                    }
                }
            }
        }
        Ok(())
    }

    /// Waits, because the recorder waited until nothing was appended to the log for some time.
    fn quiet(&mut self, action: &Action) -> StepResult<()> {
        if !matches!(
            action.operation,
            Operation::Tool(_) | Operation::Start(_) | Operation::Stop(_)
        ) {
            return Ok(());
        }
        let millis = (action.quiet.unwrap_or(0.7) * 1000.0) as u64;
        self.execute(&format!("run {millis}ms")).map(|_| ())
    }

    /// The controllers that an action names.
    fn nodes(&self, selector: &Nodes) -> Vec<NodeId> {
        let all = self.recording.controllers();
        let word = match selector {
            Nodes::Ids(ids) => {
                let ids = ids.iter().copied().map(NodeId);
                return ids.filter(|id| all.contains(id)).collect();
            }
            Nodes::Named(word) => word.as_str(),
        };
        match word {
            "controllers" => self.recording.voters(),
            "all" => all,
            "leader" => self.session.leader().into_iter().collect(),
            "last" => self.last_stopped.clone(),
            "stopped" => {
                let running = self.running();
                all.into_iter().filter(|id| !running.contains(id)).collect()
            }
            // Brokers, and words that no recording contains.
            _ => Vec::new(),
        }
    }

    fn wipe(&mut self, action: &WipeNodes) -> StepResult<()> {
        for id in self.nodes(&action.wipe) {
            self.execute(&match action.what.as_deref() {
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
        let mut words = vec![format!("format {}", ids(nodes))];
        if let Some(version) = &action.version {
            words.push(format!("with {version}"));
        }
        if [
            "standalone",
            "initial-controllers",
            "no-initial-controllers",
        ]
        .contains(&quorum.as_str())
        {
            words.push(quorum.clone());
        }
        if let Some(version) = &action.release_version {
            words.push(format!("metadata-version {version}"));
        }
        let features = action.features.iter();
        words.extend(features.map(|feature| format!("feature {feature}")));
        let command = words.join(" ");
        for line in self.execute(&command)? {
            if !line.contains("formatted with") {
                self.differ(line);
            }
        }
        for id in nodes {
            self.learn_directory(*id);
        }
        Ok(())
    }

    /// Gives a name to the current directory id of a node.
    pub(super) fn learn_directory(&mut self, id: NodeId) {
        if let Some(machine) = self.session.world().machine(id) {
            self.names.directory_of(machine);
        }
    }

    /// Whether the recorded process, started in action `number`, registered in a later action or was stopped before it
    /// could. If it kept running and never registered, the model must reproduce that without a delay.
    pub(super) fn should_delay_registration(&self, number: u64, id: NodeId) -> bool {
        let later = self.recording.actions().iter();
        let later = later.skip_while(|entry| entry.n <= number);
        for (index, entry) in later.enumerate() {
            if let Some(at) = items(entry).iter().position(|item| registers(item, id)) {
                // A registration at the start of an immediately following wait was not late. Delaying it would let an
                // auto-join overtake it.
                return (index, at) != (0, 0)
                    || !matches!(entry.action.operation, Operation::Wait(_));
            }
            let is_gone = match &entry.action.operation {
                Operation::Stop(stop) => stop.stopped.contains(&id.0),
                Operation::KillDuring(kill) => kill.killed == Some(id.0),
                _ => false,
            };
            if is_gone {
                return index < 2;
            }
        }
        false
    }

    fn start(
        &mut self,
        action: &StartNodes,
        number: u64,
        pending: &mut Vec<Item<'_>>,
    ) -> StepResult<()> {
        let down: Vec<NodeId> = self
            .nodes(&action.start)
            .into_iter()
            .filter(|id| self.session.node(*id).is_none())
            .collect();
        if down.is_empty() {
            return Ok(());
        }
        let command = match &action.version {
            Some(version) => format!("start {} on {version}", ids(&down)),
            None => format!("start {}", ids(&down)),
        };
        self.execute(&command)?;
        for id in &down {
            self.learn_directory(*id);
            if !pending.iter().any(|item| registers(item, *id))
                && self.should_delay_registration(number, *id)
            {
                self.hold(*id)?;
            }
        }
        let batches = pending.iter().filter(
            |item| matches!(item, Item::Generated(batch) if !batch.registered().is_empty()),
        );
        let epochs = pending
            .iter()
            .filter(|item| matches!(item, Item::NewLeader(..)));
        if batches.count() > 1 || epochs.count() > 1 {
            // They registered one after the other, in separate batches or after another election.
            for id in &down {
                self.hold(*id)?;
            }
        }
        if let Some(index) = pending
            .iter()
            .position(|item| matches!(item, Item::NewLeader(..)))
            && pending[..index].is_empty()
            && let Item::NewLeader(wanted, batch) = pending[index].clone()
        {
            self.favour_candidate(wanted)?;
            if self.await_leader(wanted)? {
                self.await_activation(batch)?;
            }
            self.heal()?;
            pending.remove(index);
        } else if leader(self.session.world()).is_none() {
            self.execute("run 10s")?;
        }
        Ok(())
    }

    fn stop(&mut self, action: &StopNodes, pending: &mut Vec<Item<'_>>) -> StepResult<()> {
        let all = self.recording.controllers();
        let stopped = action.stopped.iter().copied().map(NodeId);
        let stopped: Vec<NodeId> = stopped
            .filter(|id| all.contains(id) && self.session.node(*id).is_some())
            .collect();
        if stopped.is_empty() {
            return Ok(());
        }
        let next = match pending.first() {
            Some(Item::NewLeader(wanted, batch)) => Some((*wanted, *batch)),
            _ => None,
        };
        // The next leader must be the same as in the recording. If there was none, there must be none here.
        if let Some((wanted, _)) = next {
            self.favour_candidate(wanted)?;
        } else if self
            .session
            .leader()
            .is_some_and(|id| stopped.contains(&id))
        {
            self.favour_candidate(NodeId(-1))?;
        }
        let verb = if action.how.as_deref() == Some("term") {
            "stop"
        } else {
            "crash"
        };
        self.execute(&format!("{verb} {}", ids(&stopped)))?;
        self.last_stopped.clone_from(&stopped);
        for id in &stopped {
            self.forget_held(*id);
        }
        if let Some((wanted, batch)) = next {
            if self.await_leader(wanted)? {
                self.await_activation(batch)?;
            }
            pending.remove(0);
        }
        self.heal()
    }

    fn configure(&mut self, action: &ConfigureNodes) -> StepResult<()> {
        for id in &self.nodes(&action.configure) {
            for (key, value) in &action.config {
                self.execute(&format!("set {id} {key} {}", quoted(value)))?;
            }
            let Some(word) = &action.quorum else {
                continue;
            };
            let quorum = Quorum::of(word);
            let other = match quorum {
                Quorum::Static => "bootstrap.servers",
                Quorum::Dynamic => "voters",
            };
            for line in quorum_settings(self.recording, *id, quorum) {
                self.execute(&line)?;
            }
            self.execute(&format!("set {id} controller.quorum.{other} \"\""))?;
        }
        Ok(())
    }

    fn wait(&mut self, what: &Wait) -> StepResult<()> {
        match what {
            Wait::Seconds(seconds) => {
                let millis = (seconds * 1000.0) as u64;
                self.execute(&format!("run {millis}ms")).map(|_| ())
            }
            Wait::CaughtUp { .. } => self.await_catch_up(),
            Wait::LogStart { .. } => {
                self.await_log_cleanup(&[self.session.leader().unwrap_or(NodeId(1))])
            }
            Wait::Snapshots { .. } => self.execute("run 3s").map(|_| ()),
        }
    }

    /// Nodes clean their logs at different times. Waits until these nodes have deleted their first segments.
    pub(super) fn await_log_cleanup(&mut self, nodes: &[NodeId]) -> StepResult<()> {
        for id in nodes {
            let id = *id;
            let first = format!("{PARTITION}/{:020}.log", 0);
            self.until(
                &format!("no file {id}:__cluster_metadata-0/{:020}.log", 0),
                150,
                move |world| {
                    let disk = world.machine(id).map(simulator::Machine::disk);
                    disk.is_some_and(|disk| disk.look(&first).is_none())
                },
            )?;
        }
        Ok(())
    }

    /// Waits for the logs that were already cleaned when the recorder saved the directories.
    fn save(&mut self, label: &str) -> StepResult<()> {
        let mut cleaned = Vec::new();
        let saved = self.recording.outcome.directories.get(label);
        for (node, files) in saved.into_iter().flatten() {
            let first = format!("data/__cluster_metadata-0/{:020}.log", 0);
            let has_first_segment = files.iter().any(|file| file.name == first);
            let id = NodeId(node.parse().unwrap_or(-1));
            let ours = self.session.world().machine(id);
            let ours =
                ours.and_then(|machine| machine.disk().look(&format!("{PARTITION}/{:020}.log", 0)));
            if !has_first_segment && ours.is_some() && self.session.node(id).is_some() {
                cleaned.push(id);
            }
        }
        self.await_log_cleanup(&cleaned)
    }

    /// Waits until every running controller has the whole log of the leader.
    pub(super) fn await_catch_up(&mut self) -> StepResult<()> {
        let Some(leader) = self.session.leader().and_then(|id| self.session.node(id)) else {
            return self.execute("run 3s").map(|_| ());
        };
        let end = leader.replica().log_end_offset();
        for id in self.running() {
            let has_caught_up = self.until(
                &format!("committed at-least {end} on {id}"),
                30,
                move |world| {
                    let node = world.machine(id).and_then(simulator::Machine::node);
                    node.and_then(|node| node.replica().high_watermark()) >= Some(end)
                },
            )?;
            if !has_caught_up {
                self.differ(format!("node {id} does not catch up"));
            }
        }
        Ok(())
    }

    /// Waits for the effects of an action one after the other.
    pub(super) fn await_effect(&mut self, pending: &[Item<'_>]) -> StepResult<()> {
        for item in pending {
            match item {
                Item::NewLeader(wanted, batch) => {
                    self.elect(*wanted)?;
                    self.await_activation(batch)?;
                }
                Item::Injected(action, from, to) => {
                    self.write(&format!("{action}/{from}-{to}"), "")?;
                }
                Item::Generated(batch) => {
                    let nodes = batch.registered();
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

    /// Gives the recorded records to the active controller.
    pub(super) fn write(&mut self, path: &str, options: &str) -> StepResult<()> {
        let id = self.recording.id();
        // Batches that stay uncommitted are written by an isolated leader.
        let state = if options.is_empty() {
            "active"
        } else {
            "active and no writable"
        };
        self.until(state, 30, |world| {
            leader(world)
                .and_then(|id| world.machine(id)?.node())
                .is_some_and(node::Node::is_active)
        })?;
        let command = format!("write ../../tests/lived/{id}/result.json/{path}{options}");
        for line in self.execute(&command)? {
            if line.starts_with("not written") || line.starts_with("warning") {
                self.differ(line);
            }
        }
        Ok(())
    }

    /// Waits after an election until the first batch of the leader is committed and its controller is active.
    pub(super) fn await_activation(&mut self, batch: &Batch) -> StepResult<()> {
        self.await_commit(batch.end()).map(drop)
    }
}

pub(super) fn registers(item: &Item<'_>, id: NodeId) -> bool {
    matches!(item, Item::Generated(batch) if batch.registered().contains(&id))
}
