//! The scenario commands that make no sense in a path, each with what to write instead.

use scenario::action::{
    ClientAction, Declaration, DiskAction, FormatVoters, MetadataRequest, NetworkAction, PowerLoss,
    ProcessAction,
};
use scenario::verbs::assertion::Assertion;
use scenario::verbs::time::Timing;
use scenario::{Action, Command, ExpectedOutcome};

const IN_A_SCENARIO: &str = "save the rehearsal with `--write DIR`, and add it to that scenario";
const PRINTS: &str = "check the state with `expect`, or print it with `--verbose`";

/// What to do in place of the step; `None` if a path takes it.
pub(super) fn advice(command: &Command, outcome: ExpectedOutcome) -> Option<&'static str> {
    if outcome != ExpectedOutcome::Effect && !command.is_request() {
        return Some("in a path, `try` and `refused` stand only before a request");
    }
    match command {
        Command::Declaration(declaration) => of_declaration(declaration),
        Command::Action(Action::Client(request)) | Command::Timing(Timing::Admin(request)) => {
            request.items().iter().find_map(of_request)
        }
        Command::Action(Action::Process(action)) => of_process(action),
        Command::Action(Action::Disk(DiskAction::Format(format))) => {
            matches!(format.voters, Some(FormatVoters::FlawedControllers(_)))
                .then_some(IN_A_SCENARIO)
        }
        Command::Action(Action::Disk(DiskAction::Wipe(_))) => None,
        Command::Action(Action::Disk(_)) => {
            Some("change a copy of the files, and rehearse on that")
        }
        Command::Action(Action::Network(NetworkAction::Single { .. })) => Some(IN_A_SCENARIO),
        Command::Timing(timing) => of_timing(timing),
        Command::Inspection(_) => Some(PRINTS),
        Command::Assertion(Assertion::Expect(_, Some(_))) => Some("leave out `else`"),
        Command::Assertion(Assertion::Violation(_)) => {
            Some("name its known bug in an `accept` line")
        }
        Command::Action(Action::Network(_) | Action::Machine(_) | Action::Let(..))
        | Command::Assertion(_) => None,
    }
}

fn of_declaration(declaration: &Declaration) -> Option<&'static str> {
    Some(match declaration {
        Declaration::Set { .. } | Declaration::Unset { .. } | Declaration::StartTime(..) => {
            return None;
        }
        Declaration::Controllers(_)
        | Declaration::Observers(_)
        | Declaration::Brokers(_)
        | Declaration::Quorum(_) => "the nodes are those of the `config` lines",
        Declaration::Release(_) => "name the release in each step",
        Declaration::Clock(_) => "write `now TIME`",
        _ => IN_A_SCENARIO,
    })
}

fn of_request(request: &ClientAction) -> Option<&'static str> {
    const OF_A_BROKER: &str =
        "a path takes the requests of an admin client; its brokers send their own";
    match request {
        ClientAction::DescribeQuorum | ClientAction::DescribeFeatures(_) => Some(PRINTS),
        ClientAction::InjectException | ClientAction::Metadata(MetadataRequest::Flawed(..)) => {
            Some(IN_A_SCENARIO)
        }
        ClientAction::RegisterBrokers(_)
        | ClientAction::AmendBrokers(_)
        | ClientAction::BrokerHeartbeat(_)
        | ClientAction::StartBroker(..)
        | ClientAction::StopBroker(_)
        | ClientAction::Metadata(
            MetadataRequest::RegisterBroker { .. }
            | MetadataRequest::RegisterFlawedBroker { .. }
            | MetadataRequest::Heartbeat { .. }
            | MetadataRequest::AlterPartition { .. }
            | MetadataRequest::AssignDirectory { .. }
            | MetadataRequest::AllocateProducerIds(_),
        ) => Some(OF_A_BROKER),
        _ => None,
    }
}

fn of_process(action: &ProcessAction) -> Option<&'static str> {
    match action {
        ProcessAction::Stop(_, Some(_)) => Some("write `stop`, or `crash`"),
        ProcessAction::CrashAt(..) => Some("`--crash-each` kills each node at each disk operation"),
        ProcessAction::FailAt(..)
        | ProcessAction::Ignore(..)
        | ProcessAction::Flip { .. }
        | ProcessAction::Disarm(_)
        | ProcessAction::LoseUnsynced(_, PowerLoss { at: Some(_), .. }) => Some(IN_A_SCENARIO),
        _ => None,
    }
}

fn of_timing(timing: &Timing) -> Option<&'static str> {
    match timing {
        Timing::At(..) | Timing::After(..) | Timing::When(..) => {
            Some("the steps follow each other: wait with `run` or `run until`")
        }
        Timing::RunUntil(_, _, Some(_)) | Timing::RunWhile(_, _, Some(_)) => {
            Some("leave out `else`")
        }
        Timing::Roll(roll) if roll.until.is_some() => {
            Some("leave out `until`: a roll waits until the cluster is stable after each node")
        }
        Timing::MakeLeader(..) => Some("`--leader ID` chooses the first leader"),
        Timing::Repeat(..) => Some("repeat the step itself"),
        Timing::Write { .. } => Some(IN_A_SCENARIO),
        _ => None,
    }
}
