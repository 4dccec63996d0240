//! The command line as a list of facts, in the form in which `tests/compat/freeze.py` took them from the release.

use std::collections::BTreeSet;

use clap::{Arg, Command};

/// The frozen facts that are not true of this command line. An alias is as good as a name.
pub(crate) fn missing(frozen: &str, mut cli: Command) -> Vec<&str> {
    cli.build();
    let mut facts = BTreeSet::new();
    add_subcommands(&mut facts, "", &cli);
    frozen
        .lines()
        .filter(|fact| !facts.contains(*fact))
        .collect()
}

fn add_subcommands(facts: &mut BTreeSet<String>, prefix: &str, parent: &Command) {
    for command in parent.get_subcommands() {
        for name in command.get_all_aliases().chain([command.get_name()]) {
            let name = format!("{prefix}{name}");
            facts.insert(name.clone());
            add_subcommands(facts, &format!("{name} "), command);
            for arg in command.get_arguments() {
                let longs = arg
                    .get_all_aliases()
                    .into_iter()
                    .flatten()
                    .chain(arg.get_long());
                let position = arg.get_index().map(|index| format!("#{index}"));
                for flag in longs.map(|long| format!("--{long}")).chain(position) {
                    facts.extend(
                        facts_of(arg)
                            .iter()
                            .map(|fact| format!("{name} {flag} {fact}")),
                    );
                }
            }
        }
    }
}

fn facts_of(arg: &Arg) -> Vec<String> {
    let shorts = arg
        .get_all_short_aliases()
        .into_iter()
        .flatten()
        .chain(arg.get_short());
    let mut facts: Vec<String> = shorts.map(|short| format!("is -{short}")).collect();
    let count = arg.get_num_args().unwrap();
    facts.extend(count.takes_values().then(|| "with a value".to_owned()));
    facts.extend((count.min_values() == 0).then(|| "without a value".to_owned()));
    for default in arg.get_default_values() {
        facts.push(format!("defaults to {}", default.display()));
    }
    // A default that is computed later appears only in the help text.
    let help = arg.get_help().map(ToString::to_string).unwrap_or_default();
    if let Some((default, _)) = help
        .split_once("[default: ")
        .and_then(|(_, rest)| rest.split_once(']'))
    {
        facts.push(format!("defaults to {default}"));
    }
    for value in arg.get_possible_values() {
        facts.extend(
            value
                .get_name_and_aliases()
                .map(|name| format!("accepts {name}")),
        );
    }
    facts
}
