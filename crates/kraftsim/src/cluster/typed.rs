//! The typed interface of [`Cluster`]. Every call is translated to the scenario language, so the run can be replayed as a scenario.

use std::fmt;
use std::time::Duration;

use engine::judge::{Doubt, Judgement, Policy, Status};
use engine::observer::ResponseCode;
use engine::operator::{Operator, Pacing, VoterChange};
use engine::playback::{InputFiles, Options, StopRule, no_files, run_until};
use invariants::Violation;
use protocol::controller::Execution;
use records::NodeId;
use records::feature::METADATA_VERSION;
use releases::Release;
use scenario::action::{ClientAction, UpgradeType};
use scenario::{Problem, Spanned, parse};
use search::ScenarioInputs;

use super::Cluster;
use super::host::Script;

/// The nodes that a command applies to. `Leader` and `Followers` are resolved when the command runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Target {
    All,
    Node(NodeId),
    Leader,
    Followers,
}

/// An operation or a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Action {
    /// Formats voters with the `kafka-storage` of a release.
    Format(Target, Release),
    Start(Target, Release),
    /// A clean shutdown.
    Stop(Target),
    /// `kill -9`
    Crash(Target),
    /// A crash that loses unsynced data.
    PowerLoss(Target),
    /// Cuts all links of the nodes.
    Isolate(Target),
    /// Restores all links.
    Heal,
    /// See [`Cluster::roll`].
    Roll(Release),
    RunFor(Duration),
}

/// A condition on the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum State {
    /// Ready: a controller is active, and a metadata.version is committed.
    Working,
    /// Quiescent: a controller is active, and all running nodes are registered and have caught up.
    Quiet,
    Active(NodeId),
    Running(Target),
    Down(Target),
    Voter(NodeId),
    /// The logs have the same batches.
    SameLog(Target),
    /// The cluster has finished reacting: writes can commit, and no node that can reach the leader has anything left to do.
    Stable,
}

/// An admin request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Request<'a> {
    /// Upgrades metadata.version to a version such as `4.4-IV2`.
    UpgradeMetadataVersion(&'a str),
    UpgradeFeature(&'a str, i16),
    DowngradeFeature(&'a str, i16),
    AddVoter(NodeId),
    RemoveVoter(NodeId),
    DescribeQuorum,
}

/// The response of a controller.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Response {
    pub code: ResponseCode,
    /// The response as text, or the error code with its message.
    pub message: String,
}

/// Why a call of the typed interface failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// A command cannot be executed or has no effect, an expectation failed, or a wait timed out.
    #[error(transparent)]
    Failed(#[from] Problem),
    /// A request got an error code.
    #[error("the request was refused: {}", .0.message)]
    Refused(Response),
    /// The first invariant violation that was not declared as expected.
    #[error("{0}")]
    Violated(Box<Violation>),
}

impl Cluster {
    /// Performs an action.
    ///
    /// # Errors
    ///
    /// If an invariant is violated, if a format or a start is refused, or if the action has no effect, such as a crash of the leader
    /// while there is no leader.
    pub fn apply(&mut self, action: Action) -> Result<(), Error> {
        let warning_count = self.sim.warnings().len();
        let result = match action {
            Action::Format(nodes, release) => self.format(&nodes.to_string(), release),
            Action::Start(nodes, release) => self.start(&nodes.to_string(), release),
            Action::Stop(nodes) => self.stop(&nodes.to_string()),
            Action::Crash(nodes) => self.crash(&nodes.to_string()),
            Action::PowerLoss(nodes) => self.execute(&format!("lose-unsynced {nodes}")),
            Action::Isolate(nodes) => self.execute(&format!("isolate {nodes}")),
            Action::Heal => self.execute("heal"),
            Action::Roll(release) => self.roll(release).map(|_| Vec::new()),
            Action::RunFor(length) => self.run_for(length).map(|()| Vec::new()),
        };
        let warning = self
            .sim
            .warnings()
            .get(warning_count)
            .filter(|_| !matches!(action, Action::Roll(_)));
        let warning = warning.or(self.sim.ineffective()).cloned();
        self.check_result(result.and(warning.map_or(Ok(()), Err)))
    }

    /// Lets simulated time pass until the cluster is in this state. A timeout is an error.
    pub fn wait_until(&mut self, state: State, timeout: Duration) -> Result<(), Error> {
        let result = self.run_until(&state.to_string(), timeout);
        self.check_result(result.map(drop))
    }

    /// Fails unless the cluster is in this state now.
    pub fn expect(&mut self, state: State) -> Result<(), Error> {
        let result = self.execute(&format!("expect {state}"));
        self.check_result(result.map(drop))
    }

    /// Sends a request to the leader, and waits for its response. Any code but `NONE` is [`Error::Refused`].
    pub fn request(&mut self, request: Request<'_>) -> Result<Response, Error> {
        let response = self.send(request);
        match self.check_result(response)? {
            response if response.code == ResponseCode::NONE => Ok(response),
            refusal => Err(Error::Refused(refusal)),
        }
    }

    fn send(&mut self, request: Request<'_>) -> Result<Response, Problem> {
        let journal_start = self.journal().len();
        let mut script = Script::new(self);
        let mut operator = Operator::new(&mut script, Pacing::LIBRARY);
        let mut update = |feature: &str, level: String, change| {
            let request = ClientAction::UpdateFeature {
                feature: Spanned::unspanned(feature.to_owned()),
                level: Spanned::unspanned(level),
                change,
                execution: Execution::Apply,
            };
            operator.update_feature(&request, ResponseCode::NONE.name, Vec::new())
        };
        match request {
            Request::UpgradeMetadataVersion(name) => {
                update(METADATA_VERSION, name.to_owned(), UpgradeType::Upgrade)
            }
            Request::UpgradeFeature(name, level) => {
                update(name, level.to_string(), UpgradeType::Upgrade)
            }
            Request::DowngradeFeature(name, level) => {
                update(name, level.to_string(), UpgradeType::Downgrade)
            }
            Request::AddVoter(id) => operator.change_voters(VoterChange::Add(id)),
            Request::RemoveVoter(id) => operator.change_voters(VoterChange::Remove(id)),
            Request::DescribeQuorum => operator.request(&ClientAction::DescribeQuorum),
        }?;
        let output = script.output;
        self.response_to(&request.to_string(), journal_start, output)
    }

    /// Fails if an invariant was violated, an expectation failed or a safety check stopped, at any time of the run.
    pub fn check(&self) -> Result<(), Error> {
        self.sim.run.check_drivers()?;
        self.check_violations()?;
        let stop = self.sim.judge().stopped_checks().next();
        let stop = stop.map(|skip| Doubt::from(skip).to_string());
        let failure = self.sim.failures().first().cloned();
        let failure = failure.or(stop.map(|message| Problem::new(0..0, message)));
        Ok(failure.map_or(Ok(()), Err)?)
    }

    /// The verdict on the run so far, with the result of each invariant. Under the default policy, an unexpected exit fails,
    /// and only the known bugs of the cluster's `accept` lines do not.
    ///
    /// Failures are attributed to known Kafka bugs by replaying [`Self::scenario`]. If the replay differs from this run, for example
    /// after [`Self::propose`], no failure is attributed. An injected bug that has not changed the run leaves it without a verdict.
    pub fn judge(&self, policy: Policy) -> Judgement {
        let mut judgement = self.sim.judge();
        self.mark_as_read(&judgement);
        let declared = std::mem::replace(&mut judgement.policy, policy);
        let policy = &mut judgement.policy;
        if policy.accepted == Policy::default().accepted {
            policy.accepted = declared.accepted;
        }
        if policy.exits == Policy::default().exits {
            policy.exits = declared.exits;
        }
        policy.accepted_stops.extend(declared.accepted_stops);
        self.attribute(&mut judgement);
        if judgement.passed()
            && let Ok(scenario) = parse(self.scenario())
        {
            let (options, files) = (Options::default(), InputFiles::new());
            let inputs = ScenarioInputs::new(&scenario, &options, &files);
            let unused = search::unused_changes([&inputs.effects_on(&judgement, None)]);
            if !unused.is_empty() && self.is_replayed_by(&scenario) {
                judgement.unused_changes = unused;
            }
        }
        judgement
    }

    fn is_replayed_by(&self, scenario: &scenario::Scenario) -> bool {
        let world = self.sim.run.world();
        let stop = StopRule::Stuck(world.now());
        run_until(scenario, &Options::default(), stop, &mut no_files)
            .is_ok_and(|trial| trial.run.world().hash() == world.hash())
    }

    pub(super) fn attribute(&self, judgement: &mut Judgement) {
        if judgement.needs_causes()
            && let Ok(scenario) = parse(self.scenario())
            && (self.sim.run.has_real_node() || self.is_replayed_by(&scenario))
        {
            ScenarioInputs::new(&scenario, &Options::default(), &InputFiles::new())
                .attribute(judgement, self.sim.run.world().events());
        }
    }

    /// Fails for the first violation that is neither expected nor accepted.
    fn check_violations(&self) -> Result<(), Error> {
        let mut judgement = self.sim.judge();
        self.mark_as_read(&judgement);
        if judgement.policy.accepted != Policy::default().accepted
            || judgement.with_status(Status::Expected).next().is_some()
        {
            self.attribute(&mut judgement);
        }
        let failure = judgement.failures().next();
        failure.map_or(Ok(()), |entry| {
            Err(Error::Violated(Box::new(entry.violation.clone())))
        })
    }

    /// Returns `result`, unless a JVM driver failed or an invariant was violated. Those come first, as the likely cause of other errors.
    fn check_result<T>(&self, result: Result<T, Problem>) -> Result<T, Error> {
        self.sim.run.check_drivers()?;
        if self.sim.unexpected_violations().next().is_some() {
            self.check_violations()?;
        }
        Ok(result?)
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Target::All => f.write_str("all"),
            Target::Node(id) => write!(f, "{id}"),
            Target::Leader => f.write_str("leader"),
            Target::Followers => f.write_str("followers"),
        }
    }
}

impl fmt::Display for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            State::Stable => f.write_str("stable"),
            State::Working => f.write_str("ready"),
            State::Quiet => f.write_str("quiescent"),
            State::Active(id) => write!(f, "active {id}"),
            State::Running(nodes) => write!(f, "running {nodes}"),
            State::Down(nodes) => write!(f, "down {nodes}"),
            State::Voter(id) => write!(f, "voter {id}"),
            State::SameLog(nodes) => write!(f, "same-log {nodes}"),
        }
    }
}

impl fmt::Display for Request<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Names are quoted, so that the scenario parser reads each as one token.
        match self {
            Request::UpgradeMetadataVersion(name) => {
                write!(f, "upgrade-feature metadata.version {name:?}")
            }
            Request::UpgradeFeature(name, level) => write!(f, "upgrade-feature {name:?} {level}"),
            Request::DowngradeFeature(name, level) => {
                write!(f, "downgrade-feature {name:?} {level}")
            }
            Request::AddVoter(id) => write!(f, "add-voter {id}"),
            Request::RemoveVoter(id) => write!(f, "remove-voter {id}"),
            Request::DescribeQuorum => f.write_str("describe-quorum"),
        }
    }
}
