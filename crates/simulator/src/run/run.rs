use std::collections::BTreeMap;

use bytes::Bytes;
use determinism::{Digest, Time};
use raft::message::Errors;
use records::NodeId;
use releases::Rules;

use super::action::{Action, Declaration};
use super::agent::Agent;
use super::answers::words;
use super::condition::Condition;
use super::duration;
use super::problem::Problem;
use super::roles::Roles;
use super::said::Said;
use super::setting::{Delays, Setting};
use super::span::Span;
use super::stopping::check_stopped;
use super::wishes::wish;
use crate::invariants::OwnInvariant;
use crate::observer::{Happening, JournalEntry, Observer};
use crate::world::{AdministratorAnswer, Detail, Machine, Question, World};
use crate::{DiskFault, SimDisk};

/// The files of a directory, with their relative paths.
pub type Files = Vec<(String, Bytes)>;

/// Maximum additional delay of a message with `random delays`.
const SPREAD: Time = Time::from_millis(5);

/// A world with its observer, and the methods that change it.
///
/// A run is a plain value, like its world. A clone behaves exactly like the original.
///
/// There are three groups of methods: *actions* ([`Self::perform`], [`Self::declare`], [`Self::ask`]), *time*
/// ([`Self::advance`]) and *inspection* ([`Self::holds`], [`Self::select`], [`Self::world`], [`Self::observer`], …).
#[derive(Clone, Debug)]
pub struct Run {
    world: World,
    observer: Observer,
    setting: Setting,
    pub(super) roles: Roles,
    /// The file contents that `copy` kept.
    pub(super) copies: BTreeMap<String, Bytes>,
    /// The disks that `back-up` kept.
    pub(super) backups: BTreeMap<String, SimDisk>,
    /// The files for the paths in actions.
    pub(super) given: BTreeMap<String, Files>,
    /// The shared files of all disks. A node can receive those of any other.
    pub(crate) shared: disk::SharedFiles,
    /// Number of formatting tools that have run. Each of them draws its own ids.
    pub(super) formats: u32,
    /// Planned crashes at disk operations: the node, the operation, and the position in the text.
    pub(super) armed: Vec<(NodeId, DiskFault, Span)>,
    /// Open requests by number.
    asked: BTreeMap<u32, (NodeId, String)>,
    answers: Vec<(String, AdministratorAnswer)>,
    quiet_answers: Vec<AdministratorAnswer>,
    said: Vec<Said>,
    sights: u64,
    turns: u64,
}

impl Run {
    /// Makes a run from a setting. All machines are configured, and no process is started.
    ///
    /// # Errors
    ///
    /// Fails if the configuration of a node is not valid.
    pub fn new(setting: Setting) -> Result<Self, Problem> {
        let mut run = Run::over(World::new(setting.seed), setting);
        run.configure_all()?;
        Ok(run)
    }

    /// Makes a run from a world with existing machines.
    pub fn over(mut world: World, setting: Setting) -> Self {
        world.set_wire(setting.wire);
        if setting.delays == Delays::Random {
            let rng = world.stream("delays");
            world.network_mut().spread_delays(rng, SPREAD);
        }
        let mut roles = Roles::default();
        roles.cluster(super::setting::CLUSTER_ID);
        Run {
            shared: super::sharing::pool(&mut world),
            world,
            observer: Observer::new(),
            setting,
            roles,
            copies: BTreeMap::new(),
            backups: BTreeMap::new(),
            given: BTreeMap::new(),
            formats: 0,
            armed: Vec::new(),
            asked: BTreeMap::new(),
            answers: Vec::new(),
            quiet_answers: Vec::new(),
            said: Vec::new(),
            sights: 0,
            turns: 0,
        }
    }

    // ── Doing ───────────────────────────────────────────────────────────────────────────────────────────────────────

    /// Performs an action now. `span` is its position in the text; it is 0..0 for an action without text.
    ///
    /// # Errors
    ///
    /// Fails if the action is impossible in the current state, such as a change of the disk of a running process.
    pub fn perform(&mut self, action: &Action, span: &Span) -> Result<(), Problem> {
        match action {
            Action::Disk(disk) => self.disk(disk, span),
            Action::Process(process) => {
                self.process(process, span);
                Ok(())
            }
            Action::Network(network) => {
                self.network(network, span);
                Ok(())
            }
            Action::Machine(machine) => {
                self.machine(machine, span);
                Ok(())
            }
            Action::Client(client) => self.client(client, span),
        }
    }

    /// Changes the description of the world. Running processes keep the configuration of their start.
    ///
    /// # Errors
    ///
    /// Fails if the configuration of a node is not valid.
    pub fn declare(&mut self, declaration: &Declaration, span: &Span) -> Result<(), Problem> {
        self.setting.take(declaration, span);
        match declaration {
            Declaration::Set { .. } | Declaration::Unset { .. } => self.configure_all(),
            _ => Ok(()),
        }
    }

    /// Changes the rules of every release for processes that start from now on. No scenario can say this: what comes of it
    /// cannot be written down as one.
    pub fn change_rules(&mut self, change: fn(&mut Rules)) {
        self.setting.change_rules(change);
    }

    /// From now on this must hold, too.
    pub fn add_invariant(&mut self, invariant: impl OwnInvariant + 'static) {
        self.observer.add_invariant(invariant);
    }

    /// Sends a request to a node. The journal will contain the response, together with `command`.
    pub fn ask(&mut self, node: NodeId, question: Question, command: String) {
        let wish = wish(&question);
        let number = self.world.ask(node, question);
        self.asked.insert(number, (node, command));
        self.report_request(number, node, wish.as_ref());
        self.look(node);
    }

    /// Sends a request to a node without a journal entry for the response: see [`Self::take_quiet_answers`].
    pub fn ask_quietly(&mut self, node: NodeId, question: Question) {
        self.world.ask(node, question);
        self.look(node);
    }

    /// The new responses to requests from `ask_quietly`.
    pub fn take_quiet_answers(&mut self) -> Vec<AdministratorAnswer> {
        std::mem::take(&mut self.quiet_answers)
    }

    /// Provides the files for a path that `load` and `write` use.
    pub fn give(&mut self, path: &str, files: Files) {
        self.given.insert(path.to_owned(), files);
    }

    /// Configures all machines. Running processes keep the configuration of their start.
    fn configure_all(&mut self) -> Result<(), Problem> {
        for id in self.setting.nodes() {
            let release = match self.world.machine(id) {
                Some(machine) => machine.rules().release,
                None => self.setting.process_release(None),
            };
            let config = self.setting.config(id, release)?;
            self.world.add(config, self.setting.rules(release));
            self.world.set_wall_clock(id, self.setting.clock_ms);
        }
        Ok(())
    }

    // ── Letting time pass ───────────────────────────────────────────────────────────────────────────────────────────

    /// Advances time up to `deadline`, or until `until` holds, and returns whether it holds. `until` is checked after
    /// every event and every action. All kinds of runs use this loop.
    ///
    /// At each moment, all events of the world come first. Then the agent performs its actions one by one, and the
    /// effects of an action at this moment come before the next action.
    ///
    /// # Errors
    ///
    /// Returns the error of the agent, or says that the run was interrupted: see [`until_stopped`](super::until_stopped).
    pub fn advance(
        &mut self,
        deadline: Time,
        agent: &mut (impl Agent + ?Sized),
        mut until: impl FnMut(&Run) -> bool,
    ) -> Result<bool, Problem> {
        loop {
            if until(self) {
                return Ok(true);
            }
            check_stopped(self.turns)?;
            let event = self.world.next_at().unwrap_or(Time::MAX);
            let action = agent.next_at().unwrap_or(Time::MAX).max(self.now());
            if event <= action && event <= deadline {
                self.turns += 1;
                self.world.step();
                self.note_sights();
                let touched = self.look_at_touched();
                agent.touched(self, touched)?;
            } else if action <= deadline {
                self.turns += 1;
                self.world.pass_to(action);
                agent.woken(self)?;
            } else {
                self.world.pass_to(deadline);
                return Ok(until(self));
            }
        }
    }

    /// Waits until a condition holds, but at most for `within`. If it does not hold in time, the result describes the
    /// actual state, and the invariant `broken` is violated, if one is given.
    ///
    /// # Errors
    ///
    /// Returns the error of the agent.
    pub fn wait(
        &mut self,
        condition: &Condition,
        within: Time,
        broken: Option<&str>,
        agent: &mut (impl Agent + ?Sized),
    ) -> Result<Result<(), String>, Problem> {
        let deadline = self.now() + within;
        if self.advance(deadline, agent, |run| run.holds(condition))? {
            return Ok(Ok(()));
        }
        let found = self.found(condition);
        Ok(Err(self.broken(
            broken,
            format!(
                "`{condition}` did not hold within {}: {found}",
                duration::print(within)
            ),
        )))
    }

    /// Advances time by `length`, while a condition must hold. If it stops holding, the run ends early, the result
    /// describes the actual state, and the invariant `broken` is violated, if one is given.
    ///
    /// # Errors
    ///
    /// Returns the error of the agent.
    pub fn stay(
        &mut self,
        condition: &Condition,
        length: Time,
        broken: Option<&str>,
        agent: &mut (impl Agent + ?Sized),
    ) -> Result<Result<(), String>, Problem> {
        let deadline = self.now() + length;
        if !self.advance(deadline, agent, |run| !run.holds(condition))? {
            return Ok(Ok(()));
        }
        let found = self.found(condition);
        Ok(Err(self.broken(
            broken,
            format!("`{condition}` did not go on holding: {found}"),
        )))
    }

    /// Checks whether a condition holds now. If not, the result describes the actual state, and the invariant
    /// `broken` is violated, if one is given.
    pub fn expect(&mut self, condition: &Condition, broken: Option<&str>) -> Result<(), String> {
        if self.holds(condition) {
            return Ok(());
        }
        let found = self.found(condition);
        Err(self.broken(broken, format!("expected {condition}; {found}")))
    }

    /// Reports the violation of an invariant that is checked by waiting.
    fn broken(&mut self, id: Option<&str>, what: String) -> String {
        if let Some(id) = id {
            self.observer.judge(self.world.now(), id, what.clone());
        }
        what
    }

    /// Advances time by `length` without an agent.
    pub fn run_for(&mut self, length: Time) {
        self.run_until(length, |_| false);
    }

    /// Advances time without an agent until the condition holds, but at most by `within`. Returns whether it holds.
    pub fn run_until(&mut self, within: Time, until: impl FnMut(&Run) -> bool) -> bool {
        let deadline = self.now() + within;
        // Without an agent, only a signal ends a run early.
        self.advance(deadline, &mut (), until).unwrap_or(false)
    }

    /// Updates the observer after an action has changed a machine.
    pub(crate) fn look(&mut self, id: NodeId) {
        self.note_sights();
        if let Some(machine) = self.world.machine(id) {
            self.observer.look(self.world.now(), machine);
        }
    }

    /// Records messages and disk operations in the journal from now on. Disk operations are recorded from the next
    /// start of a process.
    pub fn keep_sights(&mut self, detail: Detail) {
        if detail.progress {
            self.observer.keep_progress();
        }
        self.world.keep_sights(detail);
    }

    fn note_sights(&mut self) {
        if !self.world.has_sights() {
            return;
        }
        for (at, node, sight) in self.world.take_sights() {
            self.sights += 1;
            self.observer.note(at, node, Happening::Saw(sight));
        }
    }

    fn look_at_touched(&mut self) -> Option<NodeId> {
        let touched = self.world.touched().map(Machine::id);
        if let Some(machine) = self.world.touched() {
            self.observer.look(self.world.now(), machine);
        } else {
            self.hear_answers();
        }
        touched
    }

    /// Records the new responses.
    fn hear_answers(&mut self) {
        for (number, answer) in self.world.take_answers() {
            if let Some((node, command)) = self.asked.remove(&number) {
                self.report_answer(number, node, &answer);
                let what = Happening::Answered {
                    command: command.clone(),
                    outcome: words(&answer),
                };
                self.observer.note(self.world.now(), node, what);
                self.answers.push((command, answer));
            } else {
                self.quiet_answers.push(answer);
            }
        }
    }

    // ── Looking ─────────────────────────────────────────────────────────────────────────────────────────────────────

    /// The current state of the world.
    pub fn world(&self) -> &World {
        &self.world
    }

    /// The world, for changes that no action can make. The observer notices them at the next event of that machine.
    pub fn world_mut(&mut self) -> &mut World {
        &mut self.world
    }

    /// The observer with its journal and invariants.
    pub fn observer(&self) -> &Observer {
        &self.observer
    }

    /// The journal at the end of the run.
    pub fn into_journal(self) -> Vec<JournalEntry> {
        self.observer.into_journal()
    }

    /// The description of the world.
    pub fn setting(&self) -> &Setting {
        &self.setting
    }

    /// Simulated time since the run began.
    pub fn now(&self) -> Time {
        self.world.now()
    }

    /// The placeholders for ids.
    pub fn roles(&self) -> &Roles {
        &self.roles
    }

    /// The responses with their commands, in the order of arrival.
    pub fn answers(&self) -> &[(String, AdministratorAnswer)] {
        &self.answers
    }

    /// Number of messages and disk operations in the journal.
    pub fn sights(&self) -> u64 {
        self.sights
    }

    /// Number of events and of actions of the agent while time advanced.
    pub(crate) fn turns(&self) -> u64 {
        self.turns
    }

    /// A clone with an empty journal. Its cost does not depend on the length of the run.
    pub(crate) fn clone_without_journal(&mut self) -> Run {
        let journal = self.observer.replace_journal(Vec::new());
        let clone = self.clone();
        self.observer.replace_journal(journal);
        clone
    }

    /// Whether the last response was a success.
    pub(crate) fn is_granted(&self) -> bool {
        let last = self.answers.last();
        last.is_some_and(|(_, answer)| words(answer) == Errors::NONE.to_string())
    }

    /// The hash of the run. It covers every event, the resulting states, and the violations.
    pub fn hash(&self) -> u64 {
        let mut digest = Digest::new();
        digest.write_u64(self.world.hash());
        for violation in self.observer.invariants().violations() {
            digest.write_bytes(violation.id.as_bytes());
            digest.write_u64(violation.at.as_micros());
            digest.write_bytes(violation.what.as_bytes());
        }
        digest.value()
    }

    /// The output of the actions since the last call.
    pub fn take_said(&mut self) -> Vec<Said> {
        std::mem::take(&mut self.said)
    }

    // ── What the actions of other files use ─────────────────────────────────────────────────────────────────────────

    /// Records a declaration. The caller makes the corresponding change.
    pub(crate) fn take_in(&mut self, declaration: &Declaration) {
        self.setting.take(declaration, &(0..0));
    }

    pub(crate) fn observer_mut(&mut self) -> &mut Observer {
        &mut self.observer
    }

    pub(super) fn say(&mut self, line: impl Into<String>) {
        self.said.push(Said::Line(line.into()));
    }

    /// Adds a warning that an action has no effect.
    pub(super) fn warn(&mut self, span: &Span, why: String) {
        self.said
            .push(Said::Warning(Problem::new(span.clone(), why)));
    }
}
