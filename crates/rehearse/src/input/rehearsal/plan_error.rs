//! Words the mistakes in the steps of a rehearsal.

use records::NodeId;
use scenario::{Problem, duration};
use terminal::Diagnosis;

use crate::input::given::no_such_node;
use crate::planning::{MAX_PERMUTED_NODES, MAX_WAIT, PlanError, PlanErrorKind as Kind};

const ANOTHER_THEN: &str = "for a release after a restart, add another --then";

/// `nodes` are the ids of the given nodes.
pub(super) fn diagnosis(error: impl Into<PlanError>, nodes: &[NodeId]) -> Diagnosis {
    let PlanError { kind, location } = error.into();
    location
        .into_iter()
        .fold(describe(kind, nodes), Diagnosis::at)
}

/// The error of a scenario command, without its position.
pub fn of_problem(problem: Problem) -> Diagnosis {
    let advice = problem.suggestion.into_iter();
    advice.fold(Diagnosis::new(problem.message), Diagnosis::advice)
}

fn describe(kind: Kind, nodes: &[NodeId]) -> Diagnosis {
    let error = |message: &str| Diagnosis::new(message);
    match kind {
        Kind::NoSuchNode(id) => no_such_node(nodes, id),
        Kind::NoRelease(id) => error(&format!("no release is given for node {id}"))
            .expected(format!("--on RELEASE for all nodes, or --on {id}=RELEASE")),
        Kind::TwoReleases(node, first, second) => {
            let target = node.map_or("all nodes".to_owned(), |id| format!("node {id}"));
            error(&format!("two releases for {target} in one step: {first} and {second}"))
                .expected("one release for all nodes, and at most one for each node")
                .advice(ANOTHER_THEN)
        }
        Kind::UnusedRelease(release) => error(&format!(
            "{release} is given for all nodes, but every node has its own release"
        ))
            .expected("a node without a release of its own")
            .advice(format!("remove one of them; {ANOTHER_THEN}")),
        Kind::TooManyOrders(count) => error(&format!(
            "every order of {count} nodes, and at most {MAX_PERMUTED_NODES} are permuted"
        ))
        .advice("name some orders, one run each: --roll RELEASE 2,3,1"),
        Kind::TwoRollsInEveryOrder => {
            error("two rolls are to be tried in every order").advice("try them one after the other")
        }
        Kind::OrderWithoutRoll => {
            error("`every-order` must follow a roll of the controllers")
        }
        Kind::RolledTwice(id) => {
            error(&format!("node {id} is rolled twice")).expected("each node once")
        }
        Kind::BrokerWithoutRelease(id) => error(&format!(
            "node {id} is only a broker, and this roll gives it no release"
        ))
        .advice(format!(
            "use --roll-brokers, or name it: --roll {id}=RELEASE {id}"
        )),
        Kind::StartOrderWithoutStart => error("--start-order must follow a start of all nodes")
            .expected("--on RELEASE --start-order …, or --then RELEASE --start-order …"),
        Kind::Command(problem) => of_problem(problem),
        Kind::ReleaseVersionIsNumber(number) => {
            error(&format!("the release version `{number}` is a bare number"))
                .expected("a release such as 4.0 or 4.4, or a name such as 4.4-IV2")
                .advice("kafka-features takes levels only for single features")
        }
        Kind::UnknownNodes => error("a release, a new configuration or a disk needs nodes that are the same in every seed")
            .advice("name them by their ids, or as `controllers`, which a roll takes with the leader last"),
        Kind::UnreadConfig(id) => error(&format!("no later step starts node {id}, so it never reads this"))
            .advice("add a `roll` or a `restart`; a `set` for the first start stands before `start all`"),
        Kind::InvalidConfig(id, why) => {
            error(&format!("no release of the path accepts this for node {id}: {why}"))
        }
        Kind::FixedProperty(key) => {
            error(&format!("{key} cannot be changed here")).advice("change it in the node's file")
        }
        Kind::LinkOfBrokers(from, to) => error(&format!(
            "nodes {from} and {to} are only brokers, and simulated brokers send nothing to each other"
        ))
        .advice("name a link to a controller"),
        Kind::TooLong => error(&format!("a path waits for at most {} in all", duration::print(MAX_WAIT))),
        Kind::NoBrokerToRoll => {
            error("there is no broker to roll: none is given, and the metadata name no other one")
                .at("--roll-brokers")
                .advice("--roll upgrades combined nodes")
        }
        Kind::AlreadyRunning(id) => error(&format!(
            "node {id} is already running, so it cannot be started"
        ))
        .advice("stop it first, or restart it"),
        Kind::AlreadyStopped(id) => error(&format!("node {id} is stopped already"))
            .advice(format!("start it first: --start {id}")),
        Kind::AlreadyFormatted(id) => error(&format!("node {id} is formatted already"))
            .advice(format!("to replace its disk, write: format {id} again")),
        Kind::NoBrokerGiven => error("this step names the brokers, and none is given")
            .advice("give their configurations with -c, or remove the step"),
    }
}
