//! Checks that released flags still exist. The command-line interface is described by flag specs, which are lines such as
//! `bench --times defaults to 1`. `tests/compat/freeze.py` records the specs of each release.

use std::collections::BTreeSet;

use clap::{Arg, Command};

/// Returns the lines of `recorded_specs` that do not hold for `cli`. A released name may have become an alias.
pub(crate) fn missing_flag_specs(recorded_specs: &str, mut cli: Command) -> Vec<&str> {
    cli.build();
    let mut specs = BTreeSet::new();
    add_subcommand_specs(&mut specs, "", &cli);
    recorded_specs
        .lines()
        .filter(|spec| !specs.contains(*spec))
        .collect()
}

fn add_subcommand_specs(specs: &mut BTreeSet<String>, prefix: &str, parent: &Command) {
    for command in parent.get_subcommands() {
        for name in command.get_all_aliases().chain([command.get_name()]) {
            let name = format!("{prefix}{name}");
            specs.insert(name.clone());
            add_subcommand_specs(specs, &format!("{name} "), command);
            for arg in command.get_arguments() {
                let aliases = arg.get_all_aliases().unwrap_or_default();
                let longs = aliases.into_iter().chain(arg.get_long());
                let position = arg.get_index().map(|index| format!("#{index}"));
                for flag in longs.map(|long| format!("--{long}")).chain(position) {
                    for spec in argument_specs(arg) {
                        specs.insert(format!("{name} {flag} {spec}"));
                    }
                }
            }
        }
    }
}

fn argument_specs(arg: &Arg) -> Vec<String> {
    let aliases = arg.get_all_short_aliases().unwrap_or_default();
    let shorts = aliases.into_iter().chain(arg.get_short());
    let mut specs: Vec<String> = shorts.map(|short| format!("is -{short}")).collect();
    let count = arg.get_num_args().unwrap();
    specs.extend(count.takes_values().then(|| "with a value".to_owned()));
    specs.extend((count.min_values() == 0).then(|| "without a value".to_owned()));
    for default in arg.get_default_values() {
        specs.push(format!("defaults to {}", default.display()));
    }
    // A default that the program computes after parsing appears only in the help text.
    let help = arg.get_help().map(ToString::to_string).unwrap_or_default();
    if let Some((default, _)) = help
        .split_once("[default: ")
        .and_then(|(_, rest)| rest.split_once(']'))
    {
        specs.push(format!("defaults to {default}"));
    }
    for value in arg.get_possible_values() {
        let names = value.get_name_and_aliases();
        specs.extend(names.map(|name| format!("accepts {name}")));
    }
    specs
}
