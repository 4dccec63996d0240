//! The [`Cluster`] type and its text-based interface.

mod host;
mod typed;
mod unread;

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::time::Duration;

use determinism::Time;
use engine::observer::{EventData, JournalEntry, JournalEvent, ResponseCode};
use engine::playback::Sim;
use invariants::{CustomInvariant, Symptom};
use records::NodeId;
use releases::{Release, Rules};
use scenario::action::{Declaration, EnvironmentKind, QuorumKind};
use scenario::condition::{Condition, Fact};
use scenario::verbs::assertion::Assertion;
use scenario::{Command, Problem, parse_command_with_any_names};
use world::DownReason;

pub use self::typed::{Action, Error, Request, Response, State, Target};

/// Identifies a violation that a caller has been told of.
type ReadViolation = (&'static str, Symptom, Option<NodeId>);

/// The timeout of a request in the scenario language.
const STEP_TIMEOUT: Duration = Duration::from_secs(30);

/// A simulated cluster of controllers, driven from Rust.
///
/// There are two interfaces. The typed one ([`Self::apply`], [`Self::wait_until`], [`Self::expect`], [`Self::request`]) returns an
/// [`Error`] for everything that goes wrong, including a violated invariant. The other methods take text in the scenario
/// language (`docs/scenarios.md`), such as `"1 3"`, `"leader"` or `"all"` for nodes. They return an error for a failed
/// expectation or a timeout, and leave violations to [`Self::check`] and [`Self::judge`]. Dropping a cluster
/// panics if it has a violation that none of these has reported.
///
/// ```
/// use std::time::Duration;
/// use kraftsim::judge::{Policy, RunResult};
/// use kraftsim::{Cluster, QuorumKind, Release};
///
/// let mut cluster = Cluster::strict(7, 3, QuorumKind::Dynamic)?;
/// cluster.format("all", Release::V4_3_1)?;
/// cluster.start("all", Release::V4_3_1)?;
/// assert!(cluster.run_until("ready", Duration::from_secs(10))?);
///
/// let leader = cluster.leader().expect("a working cluster has one").to_string();
/// cluster.crash(&leader)?;
/// assert!(cluster.run_until("ready", Duration::from_secs(10))?);
/// cluster.start(&leader, Release::V4_3_1)?;
///
/// assert!(cluster.roll(Release::V4_4_0)?);
/// assert_eq!(cluster.ask("upgrade-feature metadata.version 4.4-IV2")?, "NONE");
/// let judgement = cluster.judge(Policy::default());
/// assert_eq!(judgement.result(), RunResult::Passed, "{judgement}");
/// # Ok::<(), kraftsim::Problem>(())
/// ```
pub struct Cluster {
    pub(crate) sim: Sim,
    read: RefCell<BTreeSet<ReadViolation>>,
}

impl Cluster {
    /// Creates controllers 1 to `voters` with empty disks, and checks every invariant. The seed decides
    /// delays and elections: the same seed gives the same run.
    ///
    /// # Errors
    /// If there is no voter.
    pub fn strict(seed: u64, voters: u8, quorum: QuorumKind) -> Result<Self, Problem> {
        Self::strict_in(EnvironmentKind::LAN, seed, voters, quorum)
    }

    /// Like [`Self::strict`], with this network and these disks. [`Self::strict`] uses [`EnvironmentKind::LAN`].
    ///
    /// # Errors
    /// If there is no voter, or a range of times is not valid.
    pub fn strict_in(
        environment: EnvironmentKind,
        seed: u64,
        voters: u8,
        quorum: QuorumKind,
    ) -> Result<Self, Problem> {
        Self::described(&declarations(environment, seed, voters, quorum))
    }

    /// Creates a cluster from scenario declarations, one per line, such as `controllers 1 2 3`, `observers 4` and `quorum dynamic`.
    ///
    /// # Errors
    /// If a line is not a valid declaration.
    pub fn described(declarations: &str) -> Result<Self, Problem> {
        let locate = |problem: Problem| problem.with_line(declarations);
        let scenario = scenario::parse(declarations).map_err(locate)?;
        scenario::check(&scenario).map_err(locate)?;
        if let Some(statement) = scenario
            .statements()
            .find(|statement| !matches!(statement.command.value, Command::Declaration(_)))
        {
            let problem = Problem::new(
                statement.command.span.clone(),
                "this command does not describe the cluster",
            );
            return Err(locate(
                problem.with_suggestion("give it to `Cluster::execute`"),
            ));
        }
        let header = format!("{}\n", declarations.trim_end());
        Ok(Cluster {
            sim: Sim::begin(&header)?,
            read: RefCell::default(),
        })
    }

    // ── Actions ─────────────────────────────────────────────────────────────────────────────────────────────────────

    /// Executes commands of the scenario language, one per line, and returns their output.
    ///
    /// # Errors
    /// If a command cannot be parsed or executed, an expectation fails, a wait times out, or a condition that an earlier
    /// `never` command forbids becomes true. The error has the number of the line in `commands`.
    pub fn execute(&mut self, commands: &str) -> Result<Vec<String>, Problem> {
        let mut reject_load = |path: &str| Err(format!("{path}: only a scenario file can load"));
        let result = self.with_expectations(|sim| sim.enter(commands, &mut reject_load));
        result
            .and_then(|output| output)
            .map_err(|problem| problem.with_line(commands))
    }

    /// Makes a release that runs real Kafka jars available to [`Self::execute`]. Methods that take a release bind it automatically.
    ///
    /// # Errors
    /// If the release's name is already bound to other jars.
    pub fn bind(&mut self, release: Release) -> Result<(), Problem> {
        self.sim.run.bind(release)
    }

    /// Runs `operation` on the simulation. The outer error reports invalid input, and the inner error an expectation that failed meanwhile.
    fn with_expectations<T>(
        &mut self,
        operation: impl FnOnce(&mut Sim) -> Result<T, Problem>,
    ) -> Result<Result<T, Problem>, Problem> {
        let previous_count = self.sim.failures().len();
        let result = operation(&mut self.sim)?;
        let failure = self.sim.failures().get(previous_count).cloned();
        Ok(failure.map_or(Ok(result), Err))
    }

    /// Formats the nodes as voters, with the `kafka-storage` defaults of release `tool`. For other options, use `execute("format 4 …")`.
    ///
    /// # Errors
    /// If there are no such nodes, or they are running.
    pub fn format(&mut self, nodes: &str, tool: Release) -> Result<Vec<String>, Problem> {
        self.bind(tool)?;
        let voters = match self.sim.run.spec().quorum {
            QuorumKind::Static => "",
            QuorumKind::Dynamic => " initial-controllers",
        };
        self.execute(&format!("format {nodes} with {tool}{voters}"))
    }

    /// Starts processes.
    ///
    /// # Errors
    /// If there are no such nodes.
    pub fn start(&mut self, nodes: &str, release: Release) -> Result<Vec<String>, Problem> {
        self.bind(release)?;
        self.execute(&format!("start {nodes} on {release}"))
    }

    /// Stops processes cleanly, and waits until they have exited.
    ///
    /// # Errors
    /// If there are no such nodes.
    pub fn stop(&mut self, nodes: &str) -> Result<Vec<String>, Problem> {
        self.execute(&format!("stop {nodes}"))
    }

    /// Kills processes, as kill -9 does.
    ///
    /// # Errors
    /// If there are no such nodes.
    pub fn crash(&mut self, nodes: &str) -> Result<Vec<String>, Problem> {
        self.execute(&format!("crash {nodes}"))
    }

    /// Sends an admin request to the leader: `upgrade-feature metadata.version 4.4-IV2`, `add-voter 4`,
    /// `describe-quorum`. Returns the name of Kafka's error code (`NONE` on success), followed by any error message.
    ///
    /// # Errors
    /// If the request is not understood, cannot be sent, or gets no response.
    pub fn ask(&mut self, request: &str) -> Result<String, Problem> {
        let journal_start = self.journal().len();
        let output = self.execute(request)?;
        self.run_until("requests-completed", STEP_TIMEOUT)?;
        let response = self.response_to(request, journal_start, output)?;
        Ok(response.message)
    }

    /// The last response in the journal from `journal_start` on. Without one, the `output` of the request says why.
    fn response_to(
        &self,
        request: &str,
        journal_start: usize,
        output: Vec<String>,
    ) -> Result<Response, Problem> {
        let mut entries = self.journal()[journal_start..].iter().rev();
        let response = entries.find_map(|entry| match (&entry.what, &entry.data) {
            (JournalEvent::Answered { outcome, .. }, EventData::Response(_, code))
                if *code != ResponseCode::DISCONNECTED =>
            {
                Some(Response {
                    code: *code,
                    message: outcome.clone(),
                })
            }
            _ => None,
        });
        response.ok_or_else(|| {
            let problem = Problem::new(0..request.len(), format!("`{request}` got no response"));
            output.into_iter().fold(problem, Problem::with_suggestion)
        })
    }

    // ── Advancing time ──────────────────────────────────────────────────────────────────────────────────────────────

    /// Lets simulated time pass.
    ///
    /// # Errors
    /// If `length` exceeds the maximum duration of a scenario.
    pub fn run_for(&mut self, length: Duration) -> Result<(), Problem> {
        self.execute(&format!("run {}us", length.as_micros()))
            .map(drop)
    }

    /// Lets simulated time pass until a condition of the scenario language holds, such as `active 2` (node 2 is the active controller).
    /// [`Self::try_run_until`] is for a condition that may never hold.
    ///
    /// Returns `true`, with one exception: a wait for `exited N` returns `false` if a crash injected at a disk operation killed the
    /// node. Such a node is down, but did not exit on its own.
    ///
    /// # Errors
    /// If the condition is not understood, or does not hold in time.
    pub fn run_until(&mut self, condition: &str, timeout: Duration) -> Result<bool, Problem> {
        let parsed = parse_condition(condition)?;
        if self.try_run_until(condition, timeout)? {
            return Ok(true);
        }
        let run = &self.sim.run;
        let has_crashed = |id| {
            run.world()
                .machine(id)
                .and_then(world::Machine::down_reason)
                .is_some_and(DownReason::crashed_at_disk)
        };
        if let [clause] = &parsed.clauses[..]
            && let Fact::Exited(nodes, None) = &clause.fact
            && nodes
                .0
                .iter()
                .flat_map(|selector| run.select(selector.value))
                .all(has_crashed)
        {
            return Ok(false);
        }
        // Record the failed expectation, so that replaying the scenario fails too.
        self.execute(&format!("expect {parsed}"))
            .map(|_| true)
            .map_err(|failure| {
                Problem::new(
                    0..condition.len(),
                    format!("timed out after {timeout:?}: {}", failure.message),
                )
            })
    }

    /// Like [`Self::run_until`], but returns `Ok(false)` on a timeout.
    ///
    /// # Errors
    /// If the condition is not understood, or a condition that an earlier `never` command forbids becomes true.
    pub fn try_run_until(&mut self, condition: &str, timeout: Duration) -> Result<bool, Problem> {
        let condition = parse_condition(condition)?;
        let timeout = Time::from_micros(u64::try_from(timeout.as_micros()).unwrap_or(u64::MAX / 2));
        self.with_expectations(|sim| sim.poll(&condition, timeout))?
    }

    // ── Queries ─────────────────────────────────────────────────────────────────────────────────────────────────────

    /// The node whose controller is active, or `None` if no controller is active.
    pub fn active(&self) -> Option<NodeId> {
        self.sim.run.active()
    }

    /// The leader with the highest epoch, or `None` if no node is a leader.
    pub fn leader(&self) -> Option<NodeId> {
        self.sim.run.leader()
    }

    pub fn nodes(&self) -> Vec<NodeId> {
        self.sim.run.spec().nodes()
    }

    /// All events of the run, in order.
    pub fn journal(&self) -> &[JournalEntry] {
        self.sim.run.observer().journal()
    }

    /// The commands and output so far, as a scenario file that `kraftsim run` can replay.
    pub fn scenario(&self) -> &str {
        self.sim.text()
    }

    // ── Custom invariants and rules ─────────────────────────────────────────────────────────────────────────────────

    /// Adds an invariant, which is checked from now on.
    pub fn must_hold(&mut self, invariant: impl CustomInvariant + 'static) {
        let id = invariant.id();
        self.sim.add_comment(&format!(
            "From here on, a program checks its own invariant {id}. This file does not."
        ));
        self.sim.run.add_invariant(Box::new(invariant));
    }

    /// Models a proposed change to Kafka by editing the [`Rules`] (modelled behaviours) of processes that start from now on.
    /// [`Self::scenario`] does not contain the change.
    pub fn propose(&mut self, change: fn(&mut Rules)) {
        self.sim.add_comment("From here on, a program changes the rules. This file does not, so its output can differ.");
        self.sim.run.change_rules(change);
    }
}

fn declarations(environment: EnvironmentKind, seed: u64, voters: u8, quorum: QuorumKind) -> String {
    let node_ids: Vec<String> = (1..=voters).map(|id| id.to_string()).collect();
    let (node_ids, name) = (node_ids.join(" "), quorum.name());
    // Only random delays make a run in `ideal` depend on its seed.
    let delays = if environment == EnvironmentKind::Ideal {
        "random delays"
    } else {
        ""
    };
    let environment = Declaration::Environment(environment);
    format!("seed {seed}\ncontrollers {node_ids}\nquorum {name}\n{environment}\n{delays}")
}

fn parse_condition(text: &str) -> Result<Condition, Problem> {
    match parse_command_with_any_names(&format!("expect {text}"))? {
        Command::Assertion(Assertion::Expect(condition, None)) => Ok(condition),
        _ => Err(Problem::new(
            0..text.len(),
            format!("`{text}` is not a condition"),
        )),
    }
}
