//! Rewrites the text of a scenario for `kraftsim migrate`.

use std::collections::BTreeMap;

use scenario::action::{
    Action, Declaration, DiskAction, EnvironmentKind, NetworkAction, NodeSelector, Nodes,
};
use scenario::verbs::time::Timing;
use scenario::{Command, Problem, Spanned, VersionDefault, check, parse};

use super::convert::{Refusals, append_until_ready_to_rolls, convert_to};
use super::executor::{Executor, LoadFiles, Options};
use crate::run::ClusterSpec;

/// Migrates a scenario to version 2 or later, updates its transcript, and adds `try` or `refused` where needed.
///
/// Up to version 3, the defaults of the new version apply, so the run can differ or fail. For version 4, the lines whose meaning has
/// changed are rewritten. A few have no equivalent, so compare the hashes.
///
/// # Errors
///
/// If the scenario is invalid, or a command cannot be executed.
pub fn migrate_scenario(
    text: &str,
    version: u32,
    load: &mut LoadFiles<'_>,
) -> Result<String, Problem> {
    let (old, mut text) = (parse(text)?, text.to_owned());
    if VersionDefault::Lan.applies_to(version) && !old.has_default(VersionDefault::Lan) {
        text = with_equivalent_commands(&text, load)?;
        if !old.has_default(VersionDefault::RollWaitsForIsrs) {
            text = append_until_ready_to_rolls(&text)?;
        }
        text = parse(&text)?.with_declaration(&text, &Declaration::Version(version));
        if parse(&text)?.environment() != old.environment() {
            text = declare(&text, &Declaration::Environment(EnvironmentKind::Ideal))?;
        }
    }
    Ok(convert_to(
        &text,
        version,
        &Options::default(),
        Refusals::Expected,
        load,
    )?
    .0)
}

/// Adds an `accept` line with these known bugs.
///
/// # Errors
///
/// If the text is not a scenario.
pub fn with_accepted_bugs(text: &str, bugs: &[&str]) -> Result<String, Problem> {
    let names = bugs.iter().map(|bug| Spanned::unspanned((*bug).to_owned()));
    declare(text, &Declaration::Accept(names.collect()))
}

/// Adds a line below the `version` line, or else at the top.
fn declare(text: &str, declaration: &Declaration) -> Result<String, Problem> {
    let scenario = parse(text)?;
    let version = scenario.statements().find(|statement| {
        matches!(
            statement.command.value,
            Command::Declaration(Declaration::Version(_))
        )
    });
    let (before, after) = text.split_at(version.map_or(0, |line| line.expected.span.end));
    let newline = if text.contains("\r\n") { "\r\n" } else { "\n" };
    let separator = if before.is_empty() || before.ends_with('\n') {
        ""
    } else {
        newline
    };
    Ok(format!("{before}{separator}{declaration}{newline}{after}"))
}

/// Rewrites the commands that mean something else in version 4. Only a run can tell in which order each `roll` has worked.
fn with_equivalent_commands(text: &str, load: &mut LoadFiles<'_>) -> Result<String, Problem> {
    let (scenario, mut text) = (parse(text)?, text.to_owned());
    check(&scenario)?;
    let mut executor = Executor::new(&scenario, &Options::default(), load)?;
    executor.execute_all(&scenario)?;
    for statement in scenario.all_statements().into_iter().rev() {
        let mut command = statement.command.clone();
        rewrite(
            &mut command,
            executor.run.spec(),
            &executor.agent.roll_spellings,
        );
        if command.value != statement.command.value {
            text.replace_range(command.span, &command.value.to_string());
        }
    }
    Ok(text)
}

fn rewrite(
    command: &mut Spanned<Command>,
    spec: &ClusterSpec,
    roll_spellings: &BTreeMap<usize, Vec<Nodes>>,
) {
    let spellings = roll_spellings.get(&command.span.start);
    match command.value.inner_mut() {
        Command::Timing(Timing::Roll(nodes, _) | Timing::RollUntil(nodes, ..)) => {
            if let Some(spelling) = spellings.and_then(|spellings| spellings.first()) {
                nodes.clone_from(spelling);
            }
        }
        Command::Action(Action::Disk(DiskAction::Format(format)))
            if format.has_doubtful_scram_user() =>
        {
            format.scram = format.scram_arguments().collect();
        }
        Command::Action(Action::Network(NetworkAction::Resolve { name, on, .. })) => {
            let NodeSelector::Number(id) = name.value else {
                return;
            };
            if spec.brokers.contains(&id)
                && [&spec.controllers, &spec.observers]
                    .iter()
                    .any(|ids| ids.contains(&id))
            {
                let mut clients = on.clone().unwrap_or_else(|| {
                    let mut ids = spec.nodes();
                    ids.sort_unstable();
                    Nodes::from_ids(ids)
                });
                clients.0.retain(|client| client.value != name.value);
                if !clients.0.is_empty() {
                    *on = Some(clients);
                }
            }
        }
        _ => {}
    }
}
