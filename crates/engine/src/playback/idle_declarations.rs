//! Warns of the declarations in the header that do less than they seem to, although the run is the one that the file describes.

use scenario::action::{Action, Declaration, DiskAction, NodeSelector, ProcessAction};
use scenario::{Command, ExpectedOutcome, Problem, Scenario};

use crate::describe::nodes;
use crate::run::Run;

pub(super) fn warnings(scenario: &Scenario, run: &Run) -> Vec<Problem> {
    let header = scenario
        .statements()
        .map_while(|statement| Some((statement, statement.command.value.as_declaration()?)));
    let written = header.filter(|(statement, _)| {
        !statement.command.span.is_empty()
            && statement.expected_outcome() == ExpectedOutcome::Effect
    });
    let warnings = written.filter_map(|(statement, declaration)| {
        let why = why_idle(declaration, scenario, run)?;
        Some(Problem::new(statement.command.span.clone(), why))
    });
    warnings.collect()
}

fn why_idle(declaration: &Declaration, scenario: &Scenario, run: &Run) -> Option<String> {
    let spec = run.spec();
    let commands = || {
        let all = scenario.all_commands();
        all.flat_map(|command| std::iter::once(command).chain(command.deferred()))
    };
    let actions = || commands().filter_map(Command::action);
    match declaration {
        // The first `latency` line speaks for all.
        Declaration::Latency(..)
            if scenario
                .declarations()
                .find(|line| matches!(line, Declaration::Latency(..)))
                == Some(declaration) =>
        {
            let mut outside = spec.nodes();
            outside.retain(|id| !spec.zones.contains_key(id));
            (!outside.is_empty()).then(|| {
                let outside = nodes(&outside);
                format!("no zone has {outside}, whose messages therefore get no latency")
            })
        }
        Declaration::Zone(name, _) => {
            let mut latencies = spec.latencies.iter();
            let is_used = latencies
                .any(|(zones, _)| zones.is_none_or(|zones| zones.contains(&name.value)))
                || commands()
                    .flat_map(Command::selectors)
                    .any(|node| node.value == NodeSelector::Zone(name.value));
            (!is_used).then(|| {
                format!("zone {name} has no effect, because no `latency` and no command uses it")
            })
        }
        Declaration::FormatSeed(_) => {
            let formats =
                actions().any(|action| matches!(action, Action::Disk(DiskAction::Format(_))));
            (!formats).then(|| "this has no effect, because nothing is formatted".to_owned())
        }
        Declaration::Release(release) if !scenario.has_jars() => {
            let takes_default = |action: &Action| match action {
                Action::Disk(DiskAction::Format(format)) => format.release.is_none(),
                _ => matches!(action, Action::Process(ProcessAction::Start(_, None))),
            };
            let mut named = commands().filter(|command| command.as_declaration().is_none());
            let is_used = actions().any(takes_default)
                || named.any(|command| command.release() == Some(*release));
            (!is_used).then(|| format!("nothing runs on {release}, because each `format` and `start` names another release"))
        }
        _ => None,
    }
}
