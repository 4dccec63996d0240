use raft::message::ApiKey;
use records::NodeId;
use serde_json::Value;

use super::context::ScheduleContext;
use super::exceptions::Exception;
use super::fields::{Fields, as_i32, spelling_hint};
use super::{client_requests, json_records, operations};
use crate::drive::{
    DriveCommand, DropFilter, LogBytes, MessageSide, RestartDirectory, RunPlan, StopCondition,
};

/// The command names, in the order of `drive --help`.
pub(super) const NAMES: [&str; 20] = [
    "init",
    "advance",
    "poll",
    "deliver",
    "drop",
    "fail",
    "run",
    "state",
    "log",
    "controller",
    "request",
    "append",
    "snapshot",
    "resign",
    "shutdown",
    "hold",
    "release",
    "draws",
    "crash",
    "restart",
];

/// Parses a JSON command other than `init`.
pub(super) fn parse(command: &Value, context: &ScheduleContext) -> Result<DriveCommand, Exception> {
    let fields = Fields::from_command(command)?;
    let id = || fields.required("id", Fields::number);
    let name = command["cmd"].as_str().unwrap_or_default();
    if NAMES.contains(&name) {
        // Report unknown fields before missing ones, because a missing field may just be misspelled.
        fields.check_no_unknown()?;
    }
    let parsed = match name {
        "advance" => DriveCommand::Advance {
            ms: fields.required("ms", Fields::integer)?,
        },
        "deliver" => DriveCommand::Deliver {
            id: id()?,
            version: fields.number("version")?,
        },
        "drop" => DriveCommand::Drop(id()?),
        "fail" => DriveCommand::Fail {
            id: id()?,
            error: {
                let name = fields.text("error")?.unwrap_or("BROKER_NOT_AVAILABLE");
                raft::message::Errors::from_name(name).filter(|code| {
                    code.0
                        <= releases::ClientFormats::of(context.rules.features.line)
                            .highest_error_code
                })
            },
        },
        "run" => DriveCommand::Run(run_plan(&fields)?),
        "state" => DriveCommand::State(fields.number("node")?.map(NodeId)),
        name if NAMES.contains(&name) => parse_node_command(name, command, &fields, context)?,
        other => {
            let hint = spelling_hint(other, NAMES);
            let text = format!("unknown command `{other}`{hint}");
            return Err(Exception::UnexpectedCommand(text));
        }
    };
    Ok(parsed)
}

fn parse_node_command(
    name: &str,
    command: &Value,
    fields: &Fields<'_>,
    context: &ScheduleContext,
) -> Result<DriveCommand, Exception> {
    let rules = &context.rules;
    let node = fields.node()?;
    let epoch = || fields.required("epoch", Fields::number);
    let keep_below = || fields.integer("keep_below");
    Ok(match name {
        "poll" => DriveCommand::Poll(node),
        "log" => DriveCommand::Log {
            node,
            bytes: match fields.flag("hex")? {
                Some(true) => LogBytes::Shown,
                _ => LogBytes::LeftOut,
            },
        },
        "controller" => DriveCommand::Controller {
            node,
            operation: operations::parse(fields, context)?,
        },
        "request" => DriveCommand::Request {
            node,
            version: fields.number("version")?,
            request: {
                let (_, _) = (fields.text("api")?, fields.get("body")); // Only checks that `api` is a string.
                client_requests::parse(command, rules)?
            },
        },
        "append" => DriveCommand::Append {
            node,
            epoch: epoch()?,
            records: json_records::parse(fields, rules)?,
        },
        "snapshot" => DriveCommand::Snapshot {
            node,
            offset: fields.integer("offset")?,
            epoch: epoch()?,
            records: json_records::parse(fields, rules)?,
        },
        "resign" => DriveCommand::Resign {
            node,
            epoch: epoch()?,
        },
        "shutdown" => DriveCommand::Shutdown {
            node,
            timeout_ms: fields.integer("timeout")?.unwrap_or(5000),
        },
        "hold" => DriveCommand::Hold(node),
        "release" => DriveCommand::Release(node),
        "draws" => DriveCommand::Draws {
            node,
            values: fields.required("values", Fields::integers)?,
        },
        "crash" => DriveCommand::Crash {
            node,
            keep_below: keep_below()?,
        },
        _ => DriveCommand::Restart {
            node,
            keep_below: keep_below()?,
            // What happens to the log directory.
            remainder: match (fields.flag("wipe")?, fields.flag("new_directory")?) {
                (Some(true), Some(true)) => RestartDirectory::Replaced,
                (Some(true), _) => RestartDirectory::Wiped,
                _ => RestartDirectory::Kept,
            },
        },
    })
}

/// The node that must be running for the command; `None` if it needs none. The Java harness checks the node before any other field.
pub(super) fn required_running_node(command: &Value) -> Option<NodeId> {
    let commands = [
        "poll",
        "append",
        "request",
        "shutdown",
        "snapshot",
        "resign",
        "controller",
        "hold",
        "release",
    ];
    let name = command["cmd"].as_str()?;
    let id = as_i32(&command["node"]);
    commands.contains(&name).then(|| NodeId(id.unwrap_or(-1)))
}

fn run_plan(fields: &Fields<'_>) -> Result<RunPlan, Exception> {
    let drop = fields.objects("drop")?;
    let until = fields.nested("until")?;
    Ok(RunPlan {
        ms: fields.integer("ms")?.unwrap_or(0),
        step_ms: fields.integer("step")?.unwrap_or(10),
        drop: drop.iter().map(drop_filter).collect::<Result<_, _>>()?,
        until: until.as_ref().map(stop_condition).transpose()?,
    })
}

/// The names of the Raft roles that exist in any release.
const ROLES: [&str; 7] = [
    "Unattached",
    "Voted",
    "Prospective",
    "Candidate",
    "Leader",
    "Follower",
    "Resigned",
];

fn stop_condition(fields: &Fields<'_>) -> Result<StopCondition, Exception> {
    let roles = ROLES.map(|role| (role, role));
    let until = StopCondition {
        node: fields.number("node")?.map(NodeId),
        role: fields.keyword("role", &roles)?.map(str::to_owned),
        min_epoch: fields.number("min_epoch")?,
        high_watermark: fields.integer("high_watermark")?,
        active: fields.flag("active")?,
    };
    fields.check_no_unknown()?;
    Ok(until)
}

fn drop_filter(fields: &Fields<'_>) -> Result<DropFilter, Exception> {
    let apis = ApiKey::ALL.map(|api| (api.name(), api));
    let kinds = [
        ("request", MessageSide::Request),
        ("response", MessageSide::Response),
    ];
    let filter = DropFilter {
        from: fields.number("from")?.map(NodeId),
        to: fields.number("to")?.map(NodeId),
        node: fields.number("node")?.map(NodeId),
        api: fields.keyword("api", &apis)?,
        kind: fields.keyword("kind", &kinds)?,
        data: fields.flag("data")?,
    };
    fields.check_no_unknown()?;
    Ok(filter)
}
