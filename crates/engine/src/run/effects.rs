//! Tracks each command until it has taken effect or no longer can.

use std::collections::BTreeSet;

use determinism::Time;
use records::NodeId;
use releases::definitions::Definitions;
use releases::{Release, split_listener_prefix};
use scenario::{Problem, Span};
use world::{Direction, DiskFault, DnsResult, FaultEffect, LinkState, Network};

use super::declared_settings::DeclaredSettings;
use crate::observer::ResponseCode;

/// The errors that Kafka can return even after it has appended a request's records, so the change may still be committed.
pub(super) const AMBIGUOUS_ERRORS: [&str; 4] = [
    "REQUEST_TIMED_OUT",
    "NOT_CONTROLLER",
    "NOT_LEADER_OR_FOLLOWER",
    "UNKNOWN_SERVER_ERROR",
];

/// The result of a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    /// A format, a start or a request has succeeded.
    Succeeded,
    Refused(Refusal),
    /// The command failed with an error after which its change may still take effect.
    Undecided(Refusal),
    /// A request was sent and got no response, so its change may be committed.
    Unanswered,
    /// The fault needs time, and none has passed. A later line that fails at once can be the reason.
    NoTime,
    /// The command has missed a node that it names, and has affected others.
    Partial,
    None,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Refusal {
    Format,
    Start(NodeId),
    /// The sequence number of the request; `None` if the admin tool refused before sending it.
    Request(Option<u32>),
}

/// The delayed effect that a command is expected to have.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Expectation {
    Fault(NodeId, DiskFault),
    /// A degraded disk (such as full or slow), with the number of operations that had been degraded before this command.
    DiskState(NodeId, u64),
    /// A link impairment, with the number of matching messages before it was set, and whether the link is between two brokers.
    Link(Direction, Impairment, u64, bool),
    /// The index of a network rule that drops or delays messages.
    Rule(usize),
    Property(NodeId, String),
    /// The id of a known bug that was added or removed.
    Bug(String),
    DefaultRelease,
    StartTime,
    /// A response to the request with this sequence number.
    Response(u32),
    /// Like `Response`, but the response must report an injected error.
    InjectedError(u32),
    /// A pause, with the time at which it began.
    Pause(NodeId, Time),
    /// A clock drift, with the time at which it began.
    Drift(NodeId, Time),
}

impl Expectation {
    /// Whether a run that does not track effects waits for this one too.
    pub(super) fn is_always_tracked(&self) -> bool {
        matches!(self, Self::Fault(..))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Impairment {
    Cut,
    Delay(Time),
    Bandwidth(u64),
    Loss(u32),
    Dns(DnsResult),
}

impl Impairment {
    pub(super) fn is_in_force(self, network: &Network, direction: Direction) -> bool {
        match self {
            Impairment::Cut => network.state(direction) == LinkState::Cut,
            Impairment::Delay(delay) => network.delay(direction) == delay,
            Impairment::Bandwidth(rate) => network.bandwidth(direction) == Some(rate),
            Impairment::Loss(rate) => network.loss(direction) == rate,
            Impairment::Dns(to) => network.dns_result(direction) == to,
        }
    }

    /// The number of messages so far to which this kind of impairment applies.
    pub(super) fn affected_message_count(self, network: &Network, direction: Direction) -> u64 {
        let traffic = network.traffic(direction);
        match self {
            Impairment::Cut => traffic.cut,
            Impairment::Delay(_) | Impairment::Bandwidth(_) => traffic.passed,
            Impairment::Loss(_) => traffic.at_risk,
            Impairment::Dns(_) => traffic.misdirected,
        }
    }
}

#[derive(Clone, Debug)]
pub(super) struct PendingEffect {
    /// The group id. A command such as `isolate` is effective if any effect in its group occurs.
    pub(super) group: u32,
    pub(super) span: Span,
    pub(super) expected: Expectation,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Effects {
    /// Whether all effects are tracked. If false, as in random runs, only disk faults are.
    pub(crate) is_tracked: bool,
    /// The position of the command that is being performed.
    pub(super) span: Span,
    pub(super) group: u32,
    pub(super) pending: Vec<PendingEffect>,
    /// The groups that have had an effect and still have pending members.
    effective: BTreeSet<u32>,
    results: Vec<(Effect, Problem)>,
    pub(crate) overlaps: super::crash_overlaps::CrashOverlaps,
    pub(super) settings: DeclaredSettings,
    /// The leader and the epoch of the last `mark-leader`.
    pub(super) marked_leader: Option<(NodeId, i32)>,
}

impl Effects {
    /// Starts a new group, for a command or for a part of a command that must have an effect by itself.
    pub(crate) fn begin(&mut self, span: &Span) {
        (self.span, self.group) = (span.clone(), self.group + 1);
    }

    /// A problem at the position of the current command.
    pub(super) fn problem(&self, message: impl Into<String>) -> Problem {
        Problem::new(self.span.clone(), message)
    }

    pub(super) fn record(&mut self, effect: Effect, why: impl Into<String>) {
        if self.is_tracked {
            self.results.push((effect, self.problem(why)));
        }
    }

    pub(crate) fn no_effect(&mut self, why: impl Into<String>) {
        self.record(Effect::None, why);
    }

    pub(super) fn add_pending(&mut self, expected: Expectation) {
        if self.is_tracked || expected.is_always_tracked() {
            let (group, span) = (self.group, self.span.clone());
            self.pending.push(PendingEffect {
                group,
                span,
                expected,
            });
        }
    }

    /// Takes the results that have been determined since the last call.
    pub(crate) fn take(&mut self) -> Vec<(Effect, Problem)> {
        std::mem::take(&mut self.results)
    }

    /// Settles pending effects. `has_happened` returns whether an effect occurred, or `None` if it is still pending.
    pub(super) fn settle(&mut self, mut has_happened: impl FnMut(&Expectation) -> Option<bool>) {
        let mut failed = Vec::new();
        self.pending.retain(|pending| {
            let result = has_happened(&pending.expected);
            self.effective
                .extend((result == Some(true)).then_some(pending.group));
            failed.extend((result == Some(false)).then(|| pending.clone()));
            result.is_none()
        });
        let open_groups: BTreeSet<u32> = self.pending.iter().map(|pending| pending.group).collect();
        failed.retain(|pending| {
            self.is_tracked
                && !open_groups.contains(&pending.group)
                && !self.effective.contains(&pending.group)
        });
        for pending in failed {
            let effect = match pending.expected {
                Expectation::Response(_) => Effect::Unanswered,
                Expectation::Pause(..) | Expectation::Drift(..) => Effect::NoTime,
                _ => Effect::None,
            };
            self.results.push((effect, pending.no_effect_problem()));
        }
        self.effective.retain(|group| open_groups.contains(group));
    }

    /// Records that a process or the storage tool of this release has read the configuration of a node.
    pub(super) fn record_config_read(&mut self, id: NodeId, release: Release) {
        self.settings.add_reader(id, release);
        let defines = |release, key: &str| {
            Definitions::of(release)
                .get(split_listener_prefix(key).1)
                .is_some()
        };
        // A key that no release defines is assumed to belong to a plug-in, which reads it.
        let is_read = |key: &str| {
            defines(release, key) || !Release::ALL.iter().any(|other| defines(*other, key))
        };
        self.settle(|expected| match expected {
            Expectation::Property(node, key) => (*node == id && is_read(key)).then_some(true),
            Expectation::Bug(_) => Some(true),
            _ => None,
        });
    }

    /// Records that a start or a format uses the default release, unless `explicit_release` overrides it.
    pub(super) fn record_release_use(&mut self, explicit_release: Option<Release>) {
        if explicit_release.is_none() {
            self.settle(|expected| (*expected == Expectation::DefaultRelease).then_some(true));
        }
    }

    /// Registers the pending effect of a declaration. An earlier one for the same setting can no longer take effect.
    pub(super) fn supersede(&mut self, new: Expectation) {
        self.settle(|expected| (*expected == new).then_some(false));
        self.add_pending(new);
    }

    /// Adds advice to the latest result.
    pub(crate) fn suggest(&mut self, advice: String) {
        if let Some((_, problem)) = self.results.last_mut() {
            problem.suggestion = Some(advice);
        }
    }

    /// Adds Kafka's explanation to the latest result, if that is a refusal. `response` begins with the name of `code`.
    pub(super) fn explain_refusal(&mut self, code: ResponseCode, response: &str) {
        if let Some((Effect::Refused(_), problem)) = self.results.last_mut() {
            problem.message += response.strip_prefix(code.name).unwrap_or_default();
        }
    }

    /// Returns whether a command was waiting for this response.
    pub(super) fn record_response_code(&mut self, number: u32, code: ResponseCode) -> bool {
        let is_request = |pending: &PendingEffect| {
            matches!(pending.expected, Expectation::Response(request) | Expectation::InjectedError(request)
            if request == number)
        };
        let Some(at) = self.pending.iter().position(is_request) else {
            return false;
        };
        let is_injected = matches!(self.pending[at].expected, Expectation::InjectedError(_));
        let (name, refusal) = (code.name, Refusal::Request(Some(number)));
        let (effect, why) = match code {
            _ if is_injected && name == "UNKNOWN_SERVER_ERROR" => {
                (Effect::Succeeded, "the error was raised".to_owned())
            }
            _ if is_injected => (
                Effect::None,
                format!("the controller did not raise the error: {name}"),
            ),
            ResponseCode::NONE => (Effect::Succeeded, "the request was granted".to_owned()),
            ResponseCode::DISCONNECTED => (
                Effect::Unanswered,
                "the connection was closed before a response".to_owned(),
            ),
            _ if AMBIGUOUS_ERRORS.contains(&name) => (
                Effect::Undecided(refusal),
                format!("the response is {name}, after which a change can still be committed"),
            ),
            _ => (
                Effect::Refused(refusal),
                format!("the request was refused with {name}"),
            ),
        };
        self.results
            .push((effect, Problem::new(self.pending.remove(at).span, why)));
        true
    }
}

pub(super) fn is_bit_flip(fault: &DiskFault) -> bool {
    matches!(fault.effect, FaultEffect::FlipBit(_))
}

impl PendingEffect {
    pub(super) fn no_effect_problem(&self) -> Problem {
        let why = match &self.expected {
            Expectation::Fault(id, fault) if is_bit_flip(fault) => &format!(
                "node {id} never read the content of such a file; it reads its log at a start"
            ),
            Expectation::Fault(id, _) => &format!("node {id} never did this operation"),
            Expectation::DiskState(id, _) => {
                &format!("node {id} did no disk operation that this state changes")
            }
            Expectation::Link(.., true) => {
                "replication between brokers is not simulated, so these links are unused"
            }
            Expectation::Link(..) => "no message used these links during the fault",
            Expectation::Rule(_) => "no message matched",
            Expectation::DefaultRelease => {
                "no format or first start has taken this release; a node keeps its last one"
            }
            Expectation::StartTime => {
                "no process has started with this time; it applies only to later starts"
            }
            Expectation::Bug(_) => "no process has started since",
            Expectation::Property(_, key) => {
                &format!("no process that reads {key} has started with this value")
            }
            Expectation::Pause(..) | Expectation::Drift(..) => {
                "no time has passed while this was in force"
            }
            Expectation::Response(_) | Expectation::InjectedError(_) => {
                "the run ended before the response; `run until requests-completed` waits for it"
            }
        };
        let problem = Problem::new(self.span.clone(), why);
        match self.expected {
            Expectation::Response(_) => problem.with_suggestion(
                "write `admin` before it to wait for the response, or `try` to allow this",
            ),
            _ => problem,
        }
    }
}
