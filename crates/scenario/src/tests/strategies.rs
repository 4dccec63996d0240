//! Proptest strategies for scenarios.

use determinism::Time;
use disk::DiskState;
use proptest::collection::vec;
use proptest::option;
use proptest::prelude::*;
use proptest::sample::select;
use protocol::controller::Execution;
use protocol::delivery::Wire;
use strum::VariantArray;

use super::arguments::{
    Gen, any_text, feature, file, fixed_node, id, metadata_version, node, nodes, release, time,
    word,
};
use super::conditions::condition;
use crate::action::{
    ClientAction, ClockChange, Declaration, DiskAction, DiskPoint, EnvironmentKind, Format,
    FormatVoters, LinkEnds, MachineAction, MessageFault, MessageKind, MessageRange, NetworkAction,
    PausedThread, PowerLoss, ProcessAction, QuorumKind, ReformatPolicy, TruncateTo, UpgradeType,
};
use crate::verbs::assertion::Assertion;
use crate::verbs::inspection::Inspection;
use crate::verbs::process::OPERATIONS;
use crate::verbs::time::{ElseInvariant, Roll, Timing, WriteUntil};
use crate::{Action, Command, ExpectedOutcome, Scenario, ScenarioLine, Spanned, Statement};

fn environment() -> impl Strategy<Value = EnvironmentKind> {
    let range = || {
        let micros = (0..9_000_u64, 0..9_000_u64);
        option::of(
            micros.prop_map(|(min, more)| (Time::from_micros(min), Time::from_micros(min + more))),
        )
    };
    let lan = (range(), range()).prop_map(|(link, sync)| EnvironmentKind::Lan { link, sync });
    prop_oneof![Just(EnvironmentKind::Ideal), lan]
}

fn spanned(text: Gen<String>) -> Gen<Spanned<String>> {
    text.prop_map(Spanned::unspanned).boxed()
}

fn declaration() -> Gen<Declaration> {
    prop_oneof![
        any_text().prop_map(Declaration::Title),
        vec(any_text(), 1..4).prop_map(Declaration::Shows), // labels for summary tables
        any::<u64>().prop_map(Declaration::Seed),
        any::<u64>().prop_map(Declaration::FormatSeed),
        vec(id(), 1..4).prop_map(Declaration::Controllers),
        vec(id(), 1..4).prop_map(Declaration::Observers),
        vec(id(), 1..4).prop_map(Declaration::Brokers),
        release().prop_map(Declaration::Release),
        select(vec![QuorumKind::Static, QuorumKind::Dynamic]).prop_map(Declaration::Quorum),
        (option::of(fixed_node()), spanned(word()), any_text())
            .prop_map(|(node, key, value)| Declaration::Set { node, key, value }),
        (option::of(fixed_node()), spanned(word()))
            .prop_map(|(node, key)| Declaration::Unset { node, key }),
        (0..4_102_444_800_000_i64).prop_map(Declaration::Clock),
        spanned(word()).prop_map(Declaration::With), // enables a known bug
        spanned(word()).prop_map(Declaration::Without),
        Just(Declaration::Accept(vec!["KAFKA-17333".into()])),
        Just(Declaration::RandomDelays),
        (0..900_u64, 0..3_u64).prop_map(|(min, spread)| Declaration::StartTime(
            Time::from_secs(min),
            Time::from_secs(min + spread)
        )),
        (0..60_000_u64).prop_map(|millis| Declaration::Latency(None, Time::from_millis(millis))),
        environment().prop_map(Declaration::Environment),
        Just(Declaration::Strict),
        Just(Declaration::Pedantic),
        any::<u32>().prop_map(Declaration::SmallAppends),
        select(vec![Wire::On, Wire::Off]).prop_map(Declaration::Wire), // message serialization
    ]
    .boxed()
}

prop_compose! {
    fn format()(
        nodes in nodes(),
        release in option::of(release()),
        voters in option::of(select(vec![FormatVoters::Standalone, FormatVoters::InitialControllers, FormatVoters::NoInitialControllers])),
        cluster_id in option::of(any_text()),
        metadata_version in option::of(metadata_version()),
        features in vec(feature(), 0..3),
        scram in vec(any_text(), 0..3),
        formatted in option::of(select(vec![ReformatPolicy::Again, ReformatPolicy::IgnoreFormatted])),
    ) -> Format {
        Format { nodes, release, voters, cluster_id, metadata_version, features, scram, formatted }
    }
}

fn disk() -> Gen<DiskAction> {
    let name = || spanned(any_text());
    let keep = prop_oneof![
        any::<u64>().prop_map(TruncateTo::Bytes),
        any::<u32>().prop_map(TruncateTo::Batches),
        Just(TruncateTo::ControlBatches),
        (any::<u32>(), any::<u32>())
            .prop_map(|(batches, records)| TruncateTo::Records { batches, records }),
    ];
    prop_oneof![
        format().prop_map(DiskAction::Format),
        (fixed_node(), name(), option::of(any_text()))
            .prop_map(|(node, path, into)| DiskAction::Load { node, path, into }),
        (file(), name()).prop_map(|(file, name)| DiskAction::Copy { file, name }),
        (file(), name()).prop_map(|(file, name)| DiskAction::Put { file, name }),
        file().prop_map(DiskAction::Remove),
        (file(), keep).prop_map(|(file, keep)| DiskAction::Truncate { file, keep }),
        (file(), any::<u64>()).prop_map(|(file, byte)| DiskAction::Corrupt { file, byte }),
        nodes().prop_map(DiskAction::Wipe),
        (fixed_node(), fixed_node()).prop_map(|(a, b)| DiskAction::Swap(a, b)),
        (fixed_node(), fixed_node()).prop_map(|(from, to)| DiskAction::Clone { from, to }),
        (fixed_node(), name(), any::<bool>()).prop_map(|(node, name, is_synced_only)| {
            DiskAction::BackUp {
                node,
                name,
                is_synced_only,
            }
        }),
        (fixed_node(), name()).prop_map(|(node, name)| DiskAction::Restore { node, name }),
    ]
    .boxed()
}

fn process() -> Gen<ProcessAction> {
    let point = || {
        let operation = select(OPERATIONS.map(|(_, operation)| operation).to_vec());
        let target = option::of((operation, any_text()));
        (target, 1..u32::MAX).prop_map(|(target, nth)| DiskPoint { what: target, nth })
    };
    prop_oneof![
        (nodes(), option::of(release())).prop_map(|(nodes, on)| ProcessAction::Start(nodes, on)),
        (nodes(), option::of(time())).prop_map(|(nodes, limit)| ProcessAction::Stop(nodes, limit)),
        nodes().prop_map(ProcessAction::Crash),
        (nodes(), point()).prop_map(|(nodes, point)| ProcessAction::CrashAt(nodes, point)),
        (nodes(), point()).prop_map(|(nodes, point)| ProcessAction::FailAt(nodes, point)),
        (nodes(), point()).prop_map(|(nodes, point)| ProcessAction::Ignore(nodes, point)),
        (nodes(), point(), any::<u64>()).prop_map(|(nodes, at, bit)| ProcessAction::Flip {
            nodes,
            at,
            bit
        }),
        nodes().prop_map(ProcessAction::Disarm),
        (nodes(), option::of(point()), option::of(any::<u64>())).prop_map(|(nodes, at, torn)| {
            ProcessAction::LoseUnsynced(nodes, PowerLoss { at, torn })
        }),
        (nodes(), option::of(time()))
            .prop_map(|(nodes, length)| ProcessAction::Pause(nodes, length)),
        nodes().prop_map(ProcessAction::Resume),
        (nodes(), select(PausedThread::VARIANTS), time())
            .prop_map(|(nodes, thread, length)| ProcessAction::PauseThread(nodes, thread, length)),
    ]
    .boxed()
}

fn network() -> Gen<NetworkAction> {
    let link = || (node(), node()).prop_map(|(from, to)| LinkEnds { from, to });
    let range = prop_oneof![
        Just(MessageRange::All),
        (any::<u32>(), 0..9u32).prop_map(|(count, after)| MessageRange::Next { count, after }),
    ];
    let fault = prop_oneof![
        Just(MessageFault::Dropped),
        time().prop_map(MessageFault::Delayed),
        time().prop_map(MessageFault::Stranded), // delivered late, on a closed connection
    ];
    let kind = select(MessageKind::VARIANTS);
    prop_oneof![
        (node(), node()).prop_map(|(a, b)| NetworkAction::Cut(a, b)),
        link().prop_map(NetworkAction::CutOneWay),
        nodes().prop_map(NetworkAction::Isolate),
        vec(nodes(), 2..4).prop_map(NetworkAction::Split),
        (node(), node()).prop_map(|(a, b)| NetworkAction::Break(a, b)),
        (node(), node()).prop_map(|(a, b)| NetworkAction::HealLink(a, b)), // repairs a link
        link().prop_map(NetworkAction::HealOneWay),
        Just(NetworkAction::Heal),
        (link(), time()).prop_map(|(link, by)| NetworkAction::Delay(link, by)),
        (link(), any::<u64>()).prop_map(|(link, bytes)| NetworkAction::Limit(link, bytes)),
        (0..1_000_000_u32, option::of(link()), any::<bool>()).prop_map(
            |(parts_per_million, link, is_one_way)| {
                let is_one_way = is_one_way && link.is_some();
                NetworkAction::Loss {
                    parts_per_million,
                    link,
                    is_one_way,
                }
            }
        ),
        (node(), option::of(node()), option::of(nodes())).prop_map(|(name, to, on)| {
            NetworkAction::Resolve {
                name,
                spares_itself: to.is_some() == on.is_some(),
                to,
                on,
            }
        }),
        (fault, kind, option::of(link()), range).prop_map(|(fault, kind, link, range)| {
            NetworkAction::Single {
                fate: fault,
                kind,
                link,
                which: range,
            }
        }),
    ]
    .boxed()
}

fn machine() -> Gen<MachineAction> {
    let change = prop_oneof![
        time().prop_map(ClockChange::Forward),
        time().prop_map(ClockChange::Back),
        time().prop_map(ClockChange::Gains),
        time().prop_map(ClockChange::Loses),
        Just(ClockChange::Steady),
    ];
    let state = prop_oneof![
        Just(DiskState::Full),
        Just(DiskState::ReadOnly),
        time().prop_map(DiskState::Slow),
        Just(DiskState::Healthy),
    ];
    prop_oneof![
        (nodes(), change).prop_map(|(nodes, change)| MachineAction::Clock(nodes, change)),
        (nodes(), state).prop_map(|(nodes, state)| MachineAction::Disk(nodes, state)),
    ]
    .boxed()
}

fn client() -> Gen<ClientAction> {
    let change = select(vec![
        UpgradeType::Upgrade,
        UpgradeType::Downgrade,
        UpgradeType::UnsafeDowngrade,
    ]);
    let text = || spanned(any_text());
    let execution = select(vec![Execution::Apply, Execution::ValidateOnly]);
    let update = (word(), "[0-9]{1,3}", change, execution);
    let update = update.prop_map(|(feature, level, change, execution)| {
        let [feature, level] = [feature, level].map(Spanned::unspanned);
        ClientAction::UpdateFeature {
            feature,
            level,
            change,
            execution,
        }
    });
    prop_oneof![
        node().prop_map(ClientAction::AddVoter),
        (node(), text())
            .prop_map(|(node, directory)| ClientAction::AddVoterWithDirectory { node, directory }),
        (node(), option::of(text()))
            .prop_map(|(node, directory)| ClientAction::RemoveVoter { node, directory }),
        node().prop_map(ClientAction::UnregisterController),
        release().prop_map(ClientAction::RegisterBrokers),
        release().prop_map(ClientAction::AmendBrokers),
        Just(ClientAction::DescribeQuorum),
        Just(ClientAction::InjectException),
        node().prop_map(ClientAction::DescribeFeatures),
        id().prop_map(|id| ClientAction::BrokerHeartbeat(id.value)),
        (text(), 1..9u32)
            .prop_map(|(name, partitions)| ClientAction::CreateTopic { name, partitions }),
        text().prop_map(ClientAction::DeleteTopic),
        (text(), text(), text()).prop_map(|(topic, key, value)| ClientAction::SetTopicConfig {
            topic,
            key,
            value
        }),
        update,
    ]
    .boxed()
}

fn inspection() -> Gen<Inspection> {
    prop_oneof![
        nodes().prop_map(Inspection::Files),
        (nodes(), option::of(any::<i64>())).prop_map(|(nodes, from)| Inspection::Log(nodes, from)),
        Just(Inspection::Quorum),
        nodes().prop_map(Inspection::Image),
        (node(), node()).prop_map(|(a, b)| Inspection::Diff(a, b)),
        nodes().prop_map(Inspection::Registrations),
        nodes().prop_map(Inspection::Callbacks),
        Just(Inspection::Timeline),
        nodes().prop_map(Inspection::Versions),
    ]
    .boxed()
}

fn else_clause() -> Gen<ElseInvariant> {
    option::of(word().prop_map(Spanned::unspanned)).boxed()
}

fn assertion() -> Gen<Assertion> {
    prop_oneof![
        (condition(), else_clause()).prop_map(|(c, invariant)| Assertion::Expect(c, invariant)),
        condition().prop_map(Assertion::Never),
        Just(Assertion::Audit),
        any_text().prop_map(|id| Assertion::Violation(Spanned::unspanned(id))),
    ]
    .boxed()
}

fn action() -> Gen<Action> {
    prop_oneof![
        disk().prop_map(Action::Disk),
        process().prop_map(Action::Process),
        network().prop_map(Action::Network),
        machine().prop_map(Action::Machine),
        client().prop_map(Action::Client),
    ]
    .boxed()
}

fn immediate_command() -> Gen<Command> {
    prop_oneof![
        declaration().prop_map(Command::Declaration),
        action().prop_map(Command::Action),
        inspection().prop_map(Command::Inspection),
        assertion().prop_map(Command::from),
    ]
    .boxed()
}

/// Whether the command declares nodes. After `when`, its keyword could be parsed as a node selector of the condition.
fn declares_nodes(command: &Command) -> bool {
    use Declaration::{Brokers, Controllers, Observers};
    matches!(
        command,
        Command::Declaration(Controllers(_) | Observers(_) | Brokers(_))
    )
}

prop_compose! {
    fn roll()(
        nodes in nodes(),
        is_leader_last in any::<bool>(),
        release in option::of(release()),
        until in option::of(condition()),
    ) -> Roll {
        Roll { nodes, is_leader_last, release, until }
    }
}

fn timing() -> Gen<Timing> {
    let boxed = || immediate_command().prop_map(Box::new);
    let until = select(vec![WriteUntil::Committed, WriteUntil::Logged]);
    let unambiguous = boxed().prop_filter("ambiguous", |command| !declares_nodes(command));
    prop_oneof![
        time().prop_map(Timing::RunFor),
        (condition(), time(), else_clause())
            .prop_map(|(until, within, invariant)| Timing::RunUntil(until, within, invariant)),
        (condition(), time(), else_clause()).prop_map(|(condition, length, invariant)| {
            Timing::RunWhile(condition, length, invariant)
        }),
        (nodes(), option::of(release())).prop_map(|(nodes, on)| Timing::Restart(nodes, on)),
        (nodes(), release()).prop_map(|(nodes, release)| Timing::Upgrade(nodes, release)),
        roll().prop_map(Timing::Roll),
        Just(Timing::MarkLeader),
        (node(), time()).prop_map(|(node, within)| Timing::MakeLeader(node, within)),
        client().prop_map(Timing::Admin),
        (spanned(any_text()), until).prop_map(|(path, until)| Timing::Write { path, until }),
        (time(), boxed()).prop_map(|(at, command)| Timing::At(at, command)),
        (0..1000_u32, boxed()).prop_map(|(step, command)| Timing::After(step, command)),
        (condition(), unambiguous).prop_map(|(when, command)| Timing::When(when, command)),
    ]
    .boxed()
}

fn comment() -> Gen<String> {
    "( [a-z|\"#]{1,8}){0,3}".boxed()
}

fn output() -> Gen<Vec<String>> {
    vec("([ ]{0,3}[a-z|#\"]{1,8}){0,3}", 0..3).boxed()
}

fn line(command: Gen<Command>, output: Gen<Vec<String>>) -> Gen<ScenarioLine> {
    let outcome = select(vec![
        ExpectedOutcome::Effect,
        ExpectedOutcome::Any,
        ExpectedOutcome::Refusal,
    ]);
    let statement = (outcome, command, option::of(comment()), output).prop_map(
        |(outcome, command, comment, expected)| {
            ScenarioLine::Statement(Statement {
                demand: Spanned::unspanned(outcome),
                command: Spanned::unspanned(command),
                comment,
                expected: Spanned::unspanned(expected),
            })
        },
    );
    prop_oneof![1 => Just(ScenarioLine::Blank), 1 => comment().prop_map(ScenarioLine::Comment), 6 => statement]
        .boxed()
}

pub(super) fn scenario() -> Gen<Scenario> {
    let single_line_command =
        || prop_oneof![4 => immediate_command(), 1 => timing().prop_map(Command::Timing)].boxed();
    let body = vec(line(single_line_command(), Just(Vec::new()).boxed()), 0..3);
    let repeat =
        (any::<u32>(), body).prop_map(|(n, body)| Command::Timing(Timing::Repeat(n, body)));
    let command = prop_oneof![9 => single_line_command(), 1 => repeat].boxed();
    vec(line(command, output()), 0..6)
        .prop_map(|lines| Scenario { lines })
        .boxed()
}
