use raft::message::{ApiKey, Errors};
use records::NodeId;
use records::feature::VersionRange;
use releases::{ClientFormats, Rules};
use serde_json::Value;

use super::fields::{Fields, as_i32, spelling_hint};
use super::{client_requests, json_records, operations};
use crate::drive::exception::Exception;
use crate::drive::in_flight::DropFilter;
use crate::drive::lifecycle::RestartDirectory;
use crate::drive::run::{RunPlan, StopCondition};
use crate::drive::state_machine::Drive;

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

/// A valid command that is ready to be executed. It returns its own keys of the response.
pub(super) type Action = Box<dyn FnOnce(&mut Drive) -> Result<Value, Exception>>;

/// Parses a JSON command other than `init`. `features` are those that a registering node supports.
pub(super) fn parse(
    command: &Value,
    rules: &Rules,
    features: &[(String, VersionRange)],
) -> Result<Action, Exception> {
    let fields = Fields::from_command(command)?;
    let name = command["cmd"].as_str().unwrap_or_default();
    if !NAMES.contains(&name) {
        let text = format!("unknown command `{name}`{}", spelling_hint(name, NAMES));
        return Err(Exception::UnexpectedCommand(text));
    }
    // Report unknown fields before missing ones, because a missing field may just be misspelled.
    fields.check_no_unknown()?;
    let id = || fields.required("id", Fields::number);
    Ok(match name {
        "advance" => {
            let ms = fields.required("ms", Fields::integer)?;
            Box::new(move |drive| drive.advance(ms))
        }
        "deliver" => {
            let (id, version) = (id()?, fields.number("version")?);
            Box::new(move |drive| drive.deliver(id, version))
        }
        "drop" => {
            let id = id()?;
            Box::new(move |drive| drive.take_in_flight(id).map(|_| Value::Null))
        }
        "fail" => {
            let id = id()?;
            let name = fields.text("error")?.unwrap_or("BROKER_NOT_AVAILABLE");
            let highest = ClientFormats::of(rules.features.line).highest_error_code;
            let error = Errors::from_name(name).filter(|code| code.0 <= highest);
            Box::new(move |drive| drive.fail(id, error))
        }
        "run" => {
            let plan = run_plan(&fields)?;
            Box::new(move |drive| drive.run(&plan))
        }
        "state" => {
            let node = fields.number("node")?.map(NodeId);
            Box::new(move |drive| drive.state(node))
        }
        "controller" => {
            let (node, operation) = (fields.node()?, operations::parse(&fields, rules, features)?);
            Box::new(move |drive| drive.send_to_controller(node, operation))
        }
        _ => parse_node_command(name, command, &fields, rules)?,
    })
}

fn parse_node_command(
    name: &str,
    command: &Value,
    fields: &Fields<'_>,
    rules: &Rules,
) -> Result<Action, Exception> {
    let node = fields.node()?;
    let epoch = || fields.required("epoch", Fields::number);
    Ok(match name {
        "poll" => Box::new(move |drive| drive.poll(node)),
        "log" => {
            let hex = fields.flag("hex")?;
            Box::new(move |drive| drive.log(node, hex))
        }
        "request" => {
            let version = fields.number("version")?;
            fields.text("api")?; // Only checks that it is a string.
            let request = client_requests::parse(command, rules)?;
            Box::new(move |drive| drive.request(node, version, request))
        }
        "append" => {
            let (epoch, records) = (epoch()?, json_records::parse(fields, rules)?);
            Box::new(move |drive| drive.append(node, epoch, &records))
        }
        "snapshot" => {
            let (offset, epoch) = (fields.integer("offset")?, epoch()?);
            let records = json_records::parse(fields, rules)?;
            Box::new(move |drive| drive.snapshot(node, offset, epoch, &records))
        }
        "resign" => {
            let epoch = epoch()?;
            Box::new(move |drive| drive.resign(node, epoch))
        }
        "shutdown" => {
            let timeout_ms = fields.integer("timeout")?.unwrap_or(5000);
            Box::new(move |drive| drive.shutdown(node, timeout_ms))
        }
        "hold" => Box::new(move |drive| drive.hold(node)),
        "release" => Box::new(move |drive| drive.release(node)),
        "draws" => {
            let values = fields.required("values", Fields::integers)?;
            Box::new(move |drive| drive.preset_random_values(node, values))
        }
        "crash" => {
            let keep_below = fields.integer("keep_below")?;
            Box::new(move |drive| drive.crash(node, keep_below))
        }
        _ => {
            let keep_below = fields.integer("keep_below")?;
            let directory = match (fields.flag("wipe")?, fields.flag("new_directory")?) {
                (Some(true), Some(true)) => RestartDirectory::Replaced,
                (Some(true), _) => RestartDirectory::Wiped,
                _ => RestartDirectory::Kept,
            };
            Box::new(move |drive| drive.restart(node, keep_below, directory))
        }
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
        role: fields.keyword("role", &roles)?,
        min_epoch: fields.number("min_epoch")?,
        high_watermark: fields.integer("high_watermark")?,
        active: fields.flag("active")?,
    };
    fields.check_no_unknown()?;
    Ok(until)
}

fn drop_filter(fields: &Fields<'_>) -> Result<DropFilter, Exception> {
    let apis = ApiKey::ALL.map(|api| (api.name(), api));
    let kinds = ["request", "response"].map(|kind| (kind, kind));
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
