//! Parses and prints the commands that send client requests, such as `add-voter`, `upgrade-feature` and `delete-topic`.

use std::fmt;

use winnow::combinator::{alt, opt, seq};
use winnow::prelude::*;

use super::metadata::{execution, request};
use super::metadata_text::named;
use super::process::on_release;
use crate::Span;
use crate::action::{ClientAction, CompoundError, CompoundRequest, MetadataRequest, UpgradeType};
use crate::grammar::{
    Input, ParseResult, after, flag, keyword, number, refuse, release, spanned, text,
};
use crate::metadata_syntax::broker;
use crate::nodes::node;
use crate::token::{optional, word_or_quoted};

/// Parses `ITEM [and ITEM]… [api-version N]`.
pub(crate) fn client(input: &mut Input<'_>) -> ParseResult<ClientAction> {
    let first = item(input)?;
    // The error messages of a request without items do not offer `and`.
    let Ok(mut request) = CompoundRequest::new(first.clone()) else {
        return Ok(first);
    };
    while let Some(next) = opt(after("and", spanned(item))).parse_next(input)? {
        if let Err(error) = request.push(next.value) {
            return refuse_item(input, next.span, error);
        }
    }
    if let Some(version) =
        opt(after("api-version", spanned(number("a version")))).parse_next(input)?
        && let Err(error) = request.set_api_version(version.value)
    {
        return refuse_item(input, version.span, error);
    }
    Ok(request.into())
}

fn refuse_item<T>(input: &mut Input<'_>, span: Span, error: CompoundError) -> ParseResult<T> {
    let suggestion = match error {
        CompoundError::OtherOptions => "give all items the same options, or write a line for each",
        CompoundError::NoSuchVersion => "leave out `api-version`",
        CompoundError::SingleItemApi | CompoundError::OtherApi => "write it on a line of its own",
    };
    refuse(input, span, error.to_string(), suggestion)
}

fn item(input: &mut Input<'_>) -> ParseResult<ClientAction> {
    let voter = || (node, opt(after("directory", text("a directory id"))));
    alt((
        after("add-voter", voter()).map(|(node, directory)| match directory {
            Some(directory) => ClientAction::AddVoterWithDirectory { node, directory },
            None => ClientAction::AddVoter(node),
        }),
        after("remove-voter", voter())
            .map(|(node, directory)| ClientAction::RemoveVoter { node, directory }),
        after("unregister-controller", node).map(ClientAction::UnregisterController),
        after("register-brokers", (after("on", release), flag("amend"))).map(|arguments| {
            match arguments {
                (release, true) => ClientAction::AmendBrokers(release),
                (release, false) => ClientAction::RegisterBrokers(release),
            }
        }),
        keyword("describe-quorum").value(ClientAction::DescribeQuorum),
        after("describe-features", node).map(ClientAction::DescribeFeatures),
        other_request,
        after("upgrade-feature", update_feature(UpgradeType::Upgrade)),
        after("downgrade-feature", update_feature(UpgradeType::Downgrade)),
    ))
    .parse_next(input)
}

/// Parses the arguments of a feature update. Only a downgrade accepts the `unsafe` flag.
fn update_feature(direction: UpgradeType) -> impl Fn(&mut Input<'_>) -> ParseResult<ClientAction> {
    move |input| {
        Ok(ClientAction::UpdateFeature {
            feature: text("a feature").parse_next(input)?,
            level: text("a level").parse_next(input)?,
            change: match direction {
                UpgradeType::Downgrade if flag("unsafe")(input)? => UpgradeType::UnsafeDowngrade,
                _ => direction,
            },
            execution: execution(input)?,
        })
    }
}

/// Parses the commands for topics, brokers and other metadata, and `inject-error`.
fn other_request(input: &mut Input<'_>) -> ParseResult<ClientAction> {
    alt((
        request,
        keyword("inject-error").value(ClientAction::InjectException),
        after(
            "start-broker",
            seq!(ClientAction::StartBroker(broker, on_release)),
        ),
        after("stop-broker", broker).map(ClientAction::StopBroker),
        after("delete-topic", (text("a topic"), flag("by-id"))).map(|(name, is_by_id)| {
            if is_by_id {
                ClientAction::Metadata(MetadataRequest::DeleteTopicById(name.value))
            } else {
                ClientAction::DeleteTopic(name)
            }
        }),
        after(
            "set-topic-config",
            seq!(ClientAction::SetTopicConfig {
                topic: text("a topic"),
                key: text("a key"),
                value: text("a value")
            }),
        ),
    ))
    .parse_next(input)
}

impl fmt::Display for ClientAction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ClientAction::AddVoter(node) => write!(f, "add-voter {node}"),
            ClientAction::AddVoterWithDirectory { node, directory } => {
                let directory = word_or_quoted(&directory.value);
                write!(f, "add-voter {node} directory {directory}")
            }
            ClientAction::RemoveVoter { node, directory } => {
                let directory = directory.as_ref().map(|id| word_or_quoted(&id.value));
                write!(f, "remove-voter {node}{}", optional("directory", directory))
            }
            ClientAction::UnregisterController(node) => write!(f, "unregister-controller {node}"),
            ClientAction::RegisterBrokers(release) => write!(f, "register-brokers on {release}"),
            ClientAction::AmendBrokers(release) => write!(f, "register-brokers on {release} amend"),
            ClientAction::DescribeQuorum => f.write_str("describe-quorum"),
            ClientAction::CreateTopic { name, partitions } => {
                let count = optional("partitions", (*partitions != 1).then_some(partitions));
                write!(f, "create-topic {}{count}", word_or_quoted(&name.value))
            }
            ClientAction::DeleteTopic(name) => named("delete-topic", &name.value).fmt(f),
            ClientAction::SetTopicConfig { topic, key, value } => {
                let line = named("set-topic-config", &topic.value);
                line.text(&key.value).text(&value.value).fmt(f)
            }
            ClientAction::BrokerHeartbeat(id) => write!(f, "broker-heartbeat {id}"),
            ClientAction::DescribeFeatures(node) => write!(f, "describe-features {node}"),
            ClientAction::StartBroker(id, release) => {
                write!(f, "start-broker {id}{}", optional("on", *release))
            }
            ClientAction::StopBroker(id) => write!(f, "stop-broker {id}"),
            ClientAction::InjectException => f.write_str("inject-error"),
            ClientAction::Metadata(request) => request.fmt(f),
            ClientAction::UpdateFeature {
                feature,
                level,
                change,
                execution,
            } => {
                let verb = match change {
                    UpgradeType::Upgrade => "upgrade-feature",
                    UpgradeType::Downgrade | UpgradeType::UnsafeDowngrade => "downgrade-feature",
                };
                let line = named(verb, &feature.value).text(&level.value);
                let line = line.flag("unsafe", *change == UpgradeType::UnsafeDowngrade);
                line.execution(*execution).fmt(f)
            }
        }
    }
}
