//! The lines of a path file that are options and no steps, and how they combine with the command line.

use std::path::Path;

use clap::{Arg, Args as _, Command, FromArgMatches as _};
use itertools::join;
use scenario::rule_file::is_rule_file;
use terminal::Diagnosis;

use super::args::{CopiesArgs, RehearseArgs};
use super::steps::{PATH, is_step};

/// The options whose values are files. In a path file, they are relative to its folder.
pub(super) const FILE_OPTIONS: [&str; 3] = ["config", "then-config", "data"];

fn long_names(command: &Command) -> Vec<String> {
    let names = command.get_arguments().filter_map(Arg::get_long);
    names.map(str::to_owned).collect()
}

/// The names of the options that describe the nodes and the runs, which `diagnose` has too.
pub(crate) fn cluster_options() -> Vec<String> {
    long_names(&CopiesArgs::augment_args(Command::new("diagnose")))
}

/// Reads one option at a time, with the parser that it has on the command line.
pub(super) struct SettingParser {
    command: Command,
    pub(super) names: Vec<String>,
}

impl SettingParser {
    pub(super) fn new() -> Self {
        let command = RehearseArgs::augment_args(Command::new("rehearse"));
        let mut names = long_names(&command);
        names.retain(|name| name != PATH && name != "vary" && !is_step(name));
        SettingParser { command, names }
    }

    /// The arguments that have only this option.
    pub(super) fn parse(&self, name: &str, value: &str) -> Result<RehearseArgs, Diagnosis> {
        let option = match value {
            "" => format!("--{name}"),
            // A scenario's `accept` line separates the names with spaces.
            _ if name == "accept" => {
                let names = value
                    .split([',', ' ', '\t'])
                    .filter(|name| !name.is_empty());
                format!("--{name}={}", join(names, ","))
            }
            _ => format!("--{name}={value}"),
        };
        // With a path, no other option is required.
        let words = ["rehearse", "--path=-", &option];
        let matches = self.command.clone().try_get_matches_from(words);
        matches
            .and_then(|matches| RehearseArgs::from_arg_matches(&matches))
            .map_err(|error| {
                let text = error.to_string();
                let reason = text.split("\n\n").next().unwrap_or_default();
                let mut lines = reason.trim_start_matches("error: ").lines();
                let error = Diagnosis::new(lines.next().unwrap_or_default());
                let details = lines.map(|line| line.trim().trim_matches(['[', ']']));
                details
                    .fold(error, Diagnosis::expected)
                    .advice(format!("`kraftsim help rehearse` describes --{name}"))
            })
    }
}

/// The value of an option with the files in it made relative to `folder`.
pub(super) fn resolve_files(name: &str, value: &str, folder: &Path) -> String {
    let resolve = |entry: &str, is_file: fn(&str) -> bool| {
        let id_length = entry.find('=').filter(|_| name != "config");
        let (node, file) = entry.split_at(id_length.map_or(0, |at| at + 1));
        if is_file(file) {
            format!("{node}{}", folder.join(file).display())
        } else {
            entry.to_owned()
        }
    };
    if FILE_OPTIONS.contains(&name) {
        resolve(value, |file| !file.is_empty())
    } else if ["on", "then", "roll", "roll-brokers", "start", "with"].contains(&name) {
        join(
            value.split(',').map(|part| resolve(part, is_rule_file)),
            ",",
        )
    } else {
        value.to_owned()
    }
}

fn prepend<T>(list: &mut Vec<T>, earlier: Vec<T>) {
    list.splice(..0, earlier);
}

fn fill<T>(value: &mut Option<T>, earlier: Option<T>) {
    *value = value.take().or(earlier);
}

fn conflict(first: &str, second: &str) -> Diagnosis {
    Diagnosis::new(format!("{first} cannot be used with {second}")).advice("keep one of them")
}

impl CopiesArgs {
    /// Adds options that were given earlier. Of two values for one option, the later one counts.
    pub(crate) fn merge(&mut self, earlier: CopiesArgs) {
        let (nodes, overrides) = (&mut self.nodes, &mut self.overrides);
        prepend(&mut nodes.config, earlier.nodes.config);
        fill(&mut nodes.image, earlier.nodes.image);
        prepend(&mut nodes.data, earlier.nodes.data);
        prepend(&mut nodes.unformatted, earlier.nodes.unformatted);
        nodes.new_cluster |= earlier.nodes.new_cluster;
        fill(&mut nodes.cluster_id, earlier.nodes.cluster_id);
        fill(&mut nodes.now, earlier.nodes.now);
        prepend(
            &mut overrides.injected_bugs,
            earlier.overrides.injected_bugs,
        );
        prepend(&mut overrides.fixed_bugs, earlier.overrides.fixed_bugs);
        prepend(&mut overrides.rules, earlier.overrides.rules);
        prepend(&mut self.on, earlier.on);
        fill(&mut self.seed, earlier.seed);
        fill(&mut self.seeds, earlier.seeds);
        self.live_copies |= earlier.live_copies;
        prepend(&mut self.assume, earlier.assume);
        prepend(&mut self.accept, earlier.accept);
        fill(&mut self.jobs.jobs, earlier.jobs.jobs);
    }

    /// Checks what only the command line and the files together can tell.
    pub(crate) fn check(&self) -> Result<(), Diagnosis> {
        let nodes = &self.nodes;
        Err(if nodes.config.is_empty() && self.archives.is_empty() {
            Diagnosis::new("no node is given")
                .advice("add a line `config FILE` for each, or -c FILE")
        } else if self.on.is_empty() {
            Diagnosis::new("no release is given").advice("add a line `on RELEASE`, or --on RELEASE")
        } else if nodes.new_cluster && !(nodes.data.is_empty() && nodes.unformatted.is_empty()) {
            conflict("--new-cluster", "--data or --unformatted")
        } else if self.seed.is_some() && self.seeds.is_some_and(|seeds| seeds.first.is_some()) {
            Diagnosis::new("a range of seeds names the first seed already")
                .advice("leave out --seed")
        } else {
            return Ok(());
        })
    }
}

impl RehearseArgs {
    /// Like [`CopiesArgs::merge`]. The steps are not merged, because their order matters.
    pub(super) fn merge(&mut self, earlier: RehearseArgs) {
        self.copies.merge(earlier.copies);
        self.crash_each |= earlier.crash_each;
        prepend(&mut self.require, earlier.require);
        fill(&mut self.write, earlier.write);
        fill(&mut self.report, earlier.report);
        fill(&mut self.keep, earlier.keep);
        fill(&mut self.leader, earlier.leader);
        self.log.merge(earlier.log);
        self.show_secrets |= earlier.show_secrets;
        self.output.merge(earlier.output);
    }

    pub(super) fn check(&self) -> Result<(), Diagnosis> {
        if self.crash_each && (self.leader.is_some() || self.copies.seeds.is_some()) {
            return Err(conflict("--crash-each", "--leader or --seeds"));
        }
        self.copies.check()?;
        self.output.check()
    }
}
