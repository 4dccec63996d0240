//! Checks that released flags still exist. The command-line interface is described as a list of facts, which are lines such as
//! `bench --times defaults to 1`. `tests/compat/freeze.py` records the facts of each release.

use std::collections::BTreeSet;

use clap::{Arg, Command};

/// Returns the lines of `recorded_facts` that do not hold for `cli`. A released name may have become an alias.
pub(crate) fn missing_facts(recorded_facts: &str, mut cli: Command) -> Vec<&str> {
    cli.build();
    let mut facts = BTreeSet::new();
    add_subcommands(&mut facts, "", &cli);
    recorded_facts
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
                let aliases = arg.get_all_aliases().unwrap_or_default();
                let longs = aliases.into_iter().chain(arg.get_long());
                let position = arg.get_index().map(|index| format!("#{index}"));
                for flag in longs.map(|long| format!("--{long}")).chain(position) {
                    for fact in argument_facts(arg) {
                        facts.insert(format!("{name} {flag} {fact}"));
                    }
                }
            }
        }
    }
}

fn argument_facts(arg: &Arg) -> Vec<String> {
    let aliases = arg.get_all_short_aliases().unwrap_or_default();
    let shorts = aliases.into_iter().chain(arg.get_short());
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
        let names = value.get_name_and_aliases();
        facts.extend(names.map(|name| format!("accepts {name}")));
    }
    facts
}
