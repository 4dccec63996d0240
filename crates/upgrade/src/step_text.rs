//! Steps as text: a scenario command, or the name of a procedure that takes several commands.
//!
//! What a seed decides has no command, so it follows as an item of its own, such as `random-order`.

use std::fmt;

use engine::operator::RollOrder;
use quorum_controller::request::Execution;
use records::NodeId;
use records::feature::KRAFT_VERSION;
use releases::Release;
use scenario::action::{ClientAction, NodeSelector, Nodes, UpgradeType};
use scenario::verbs::time::{Roll, Timing};
use scenario::{Action, Command, ExpectedOutcome};

use crate::step::{FeatureLevel, Mistake, NodeList, Step, UnsupportedStep};

/// The steps that are one word, or two with `unsupported`.
const PROCEDURES: [Step; 6] = [
    Step::UseBootstrapServers,
    Step::AddController,
    Step::Unsupported(UnsupportedStep::FirstStart),
    Step::Unsupported(UnsupportedStep::RemoveLastVoter),
    Step::Unsupported(UnsupportedStep::ReformatMajority),
    Step::Unsupported(UnsupportedStep::ReformatLeader),
];

const NO_STEP: &str = "a path cannot take this command. Its steps are `roll`, `restart`, and the `admin` requests for features and voters, \
    and `fault KIND` adds a fault to a step. For other commands, save the path with `explore --write`, and edit that scenario";

/// The variant with this name in Rust, in any letter case.
pub(crate) fn variant<T: Copy + fmt::Debug>(variants: &[T], word: &str) -> Option<T> {
    let mut variants = variants.iter().copied();
    variants.find(|variant| format!("{variant:?}").eq_ignore_ascii_case(word))
}

/// Parses a step. A command that names no release means `release`. The error says what is wrong, and what to do.
pub(crate) fn parse(text: &str, release: Release) -> Result<Step, String> {
    let words: Vec<&str> = text.split_whitespace().collect();
    let mut procedures = PROCEDURES.into_iter();
    if let Some(step) = procedures.find(|step| step.to_string() == words.join(" ")) {
        return Ok(step);
    }
    let node = |id: &str| {
        id.parse()
            .map(NodeId)
            .map_err(|_| "it needs the id of a controller")
    };
    Ok(match words[..] {
        ["retire", id] => Step::RetireController(node(id)?),
        ["replace", id] => Step::ReplaceController(node(id)?),
        ["unsupported", ref rest @ ..] => {
            Step::Unsupported(match parse_command(&rest.join(" "), release)? {
                Step::Roll(release, order) => UnsupportedStep::Roll(release, order),
                Step::Restart(release) => UnsupportedStep::Restart(release),
                Step::Upgrade(update) if update == FeatureLevel::new(KRAFT_VERSION, 1) => {
                    UnsupportedStep::UpgradeKRaftVersion
                }
                _ => return Err("`unsupported` takes a roll or restart of all nodes, or the upgrade of kraft.version".to_owned()),
            })
        }
        _ => parse_command(text, release)?,
    })
}

fn parse_command(text: &str, current: Release) -> Result<Step, String> {
    let scenario = scenario::parse(text).map_err(|problem| problem.to_string())?;
    let [statement] = scenario.statements().collect::<Vec<_>>()[..] else {
        return Err("write exactly one command".to_owned());
    };
    let (command, outcome) = (&statement.command.value, statement.expected_outcome());
    let step = match (command, outcome) {
        (_, ExpectedOutcome::Any) => {
            return Err(
                "each step has a known result, so leave out `try`, or write `refused`".to_owned(),
            );
        }
        (Command::Timing(Timing::Admin(request)) | Command::Action(Action::Client(request)), _) => {
            request_step(request, outcome == ExpectedOutcome::Refusal)?
        }
        (_, ExpectedOutcome::Refusal) => {
            return Err("only a request can be `refused`; for a release that cannot run, write `unsupported`".to_owned());
        }
        (Command::Timing(Timing::Roll(roll @ Roll { until: None, .. })), _) => roll_step(
            &roll.nodes,
            roll.is_leader_last,
            roll.release.unwrap_or(current),
        )?,
        (Command::Timing(Timing::Restart(nodes, release)), _) => {
            restart_step(nodes, release.unwrap_or(current))?
        }
        (Command::Timing(Timing::Upgrade(nodes, release)), _) => restart_step(nodes, *release)?,
        _ => return Err(NO_STEP.to_owned()),
    };
    match step.release() {
        Some(release) if release.runs_on_jars() && release != current => {
            Err("a text cannot name jars; pass their release to the builder's `roll`".to_owned())
        }
        _ => Ok(step),
    }
}

fn selectors(nodes: &Nodes) -> Vec<NodeSelector> {
    nodes.0.iter().map(|node| node.value).collect()
}

fn roll_step(nodes: &Nodes, is_leader_last: bool, release: Release) -> Result<Step, String> {
    use NodeSelector::{All, Brokers, Leader};
    Ok(match (&selectors(nodes)[..], is_leader_last) {
        ([All], _) => Step::Roll(release, RollOrder::LeaderLast),
        ([Leader, All], false) => Step::Roll(release, RollOrder::LeaderFirst),
        ([Brokers, All], false) => Step::Roll(release, RollOrder::BrokersFirst),
        _ => Step::RollNodes(release, NodeList::new(nodes, is_leader_last)?),
    })
}

fn restart_step(nodes: &Nodes, release: Release) -> Result<Step, String> {
    match selectors(nodes)[..] {
        [NodeSelector::All] => Ok(Step::Restart(release)),
        [NodeSelector::Number(_)] => roll_step(nodes, false, release),
        _ => Err(
            "a path restarts `all` nodes at once, or one id; write `roll` for others".to_owned(),
        ),
    }
}

fn request_step(request: &ClientAction, is_refused: bool) -> Result<Step, String> {
    let id = |selector| match selector {
        NodeSelector::Number(id) => Ok(id),
        _ => Err("a path must know its voters, so name the node by its id"),
    };
    let (step, mistake) = match request {
        ClientAction::UpdateFeature {
            feature,
            level,
            change,
            execution: Execution::Apply,
        } => {
            let update = FeatureLevel::parse(&feature.value, &level.value);
            let update = update.map_err(|error| error.to_string())?;
            match change {
                UpgradeType::Upgrade => (Step::Upgrade(update), Mistake::Upgrade(update)),
                UpgradeType::Downgrade => (Step::Downgrade(update), Mistake::Downgrade(update)),
                UpgradeType::UnsafeDowngrade if !is_refused => {
                    return Err(
                        "Kafka does not implement `unsafe`; leave it out, or write `refused`"
                            .to_owned(),
                    );
                }
                UpgradeType::UnsafeDowngrade => {
                    (Step::Downgrade(update), Mistake::UnsafeDowngrade(update))
                }
            }
        }
        ClientAction::AddVoter(node) => {
            let id = id(node.value)?;
            (Step::AddVoter(id), Mistake::AddVoter(id))
        }
        ClientAction::RemoveVoter {
            node,
            directory: None,
        } => {
            let id = id(node.value)?;
            (Step::RemoveVoter(id), Mistake::RemoveVoter(id))
        }
        _ => return Err(NO_STEP.to_owned()),
    };
    Ok(if is_refused {
        Step::Mistake(mistake)
    } else {
        step
    })
}

impl Step {
    /// The step with the item that follows it; `None` if that does not fit.
    pub(crate) fn with_option(self, words: &[&str]) -> Option<Step> {
        use RollOrder::{LeaderLast, Random};
        Some(match (self, words) {
            (Step::Roll(release, LeaderLast), ["random-order"]) => Step::Roll(release, Random),
            (Step::PartialRoll(release, LeaderLast, count), ["random-order"]) => {
                Step::PartialRoll(release, Random, count)
            }
            (Step::Unsupported(UnsupportedStep::Roll(release, LeaderLast)), ["random-order"]) => {
                Step::Unsupported(UnsupportedStep::Roll(release, Random))
            }
            (Step::Roll(release, order), ["stop-after", count]) => {
                Step::PartialRoll(release, order, count.parse().ok()?)
            }
            (Step::Mistake(Mistake::Upgrade(update)), ["old-node-down"]) => {
                Step::Mistake(Mistake::UpgradeWhileOldNodeIsDown(update))
            }
            _ => return None,
        })
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Step::Start => f.write_str("start all"),
            Step::Roll(release, RollOrder::LeaderLast) => write!(f, "roll to {release}"),
            Step::Roll(release, RollOrder::LeaderFirst) => {
                write!(f, "roll leader all to {release}")
            }
            Step::Roll(release, RollOrder::BrokersFirst) => {
                write!(f, "roll brokers all to {release}")
            }
            Step::Roll(release, _) => write!(f, "roll to {release}; random-order"),
            Step::PartialRoll(release, order, count) => {
                write!(f, "{}; stop-after {count}", Step::Roll(release, order))
            }
            Step::RollNodes(release, list) => Timing::Roll(Roll {
                nodes: Nodes(list.selectors().map(scenario::Spanned::unspanned).collect()),
                is_leader_last: list.is_leader_last,
                release: Some(release),
                until: None,
            })
            .fmt(f),
            Step::Restart(release) => write!(f, "restart all on {release}"),
            Step::Upgrade(update) => write!(f, "admin upgrade-feature {update}"),
            Step::Downgrade(update) => write!(f, "admin downgrade-feature {update}"),
            Step::AddVoter(id) => write!(f, "admin add-voter {id}"),
            Step::RemoveVoter(id) => write!(f, "admin remove-voter {id}"),
            Step::UseBootstrapServers => f.write_str("use-bootstrap-servers"),
            Step::AddController => f.write_str("add-controller"),
            Step::RetireController(id) => write!(f, "retire {id}"),
            Step::ReplaceController(id) => write!(f, "replace {id}"),
            Step::Mistake(mistake) => write!(f, "refused {mistake}"),
            Step::Unsupported(step) => write!(f, "unsupported {step}"),
        }
    }
}

impl fmt::Display for Mistake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Mistake::Upgrade(update) => Step::Upgrade(update).fmt(f),
            Mistake::Downgrade(update) => Step::Downgrade(update).fmt(f),
            Mistake::UnsafeDowngrade(update) => write!(f, "{} unsafe", Step::Downgrade(update)),
            Mistake::UpgradeWhileOldNodeIsDown(update) => {
                write!(f, "{}; old-node-down", Step::Upgrade(update))
            }
            Mistake::AddVoter(id) => Step::AddVoter(id).fmt(f),
            Mistake::RemoveVoter(id) => Step::RemoveVoter(id).fmt(f),
        }
    }
}

impl fmt::Display for UnsupportedStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::FirstStart => f.write_str("first-start"),
            Self::Roll(release, order) => Step::Roll(release, order).fmt(f),
            Self::Restart(release) => Step::Restart(release).fmt(f),
            Self::UpgradeKRaftVersion => Step::Upgrade(FeatureLevel::new(KRAFT_VERSION, 1)).fmt(f),
            Self::RemoveLastVoter => f.write_str("remove-last-voter"),
            Self::ReformatMajority => f.write_str("reformat-majority"),
            Self::ReformatLeader => f.write_str("reformat-leader"),
        }
    }
}
