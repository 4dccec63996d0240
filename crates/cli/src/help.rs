//! The first page of `--help`: the commands grouped by task, with examples.

use std::fmt::Write as _;

use clap::Command;

const GROUPS: [(&str, &[&str]); 7] = [
    ("Get started", &["examples", "explain"]),
    (
        "Run and debug scenarios",
        &["run", "step", "replay", "migrate", "playground"],
    ),
    ("Check a real cluster", &["rehearse", "diagnose", "inspect"]),
    (
        "Search for bugs",
        &["explore", "merge", "exhaust", "shrink", "sweep"],
    ),
    (
        "Compare releases, and with real Kafka",
        &["matrix", "drive", "live"],
    ),
    (
        "Do what kafka-storage does",
        &[
            "format",
            "info",
            "random-uuid",
            "version-mapping",
            "feature-dependencies",
        ],
    ),
    ("Other", &["bench", "completions", "man"]),
];

const EXAMPLES: &str = "  kraftsim examples run kip-1170
  kraftsim examples write demo && kraftsim rehearse --path demo/upgrades/to-4.4.path
  kraftsim explore --profile bootstrap --seeds 1..21 --kafka 4.4.0";

const WIDTH: usize = 100;
const NAME_WIDTH: usize = 22;

/// clap has no groups of subcommands, so the template lists them.
pub(crate) fn grouped(root: Command) -> Command {
    let style = *root.get_styles().get_header();
    let mut template = "{about}\n\n{usage-heading} {usage}\n".to_owned();
    let indent = " ".repeat(NAME_WIDTH + 2);
    let options = textwrap::Options::new(WIDTH).subsequent_indent(&indent);
    for (heading, names) in GROUPS {
        let lines = names.iter().map(|name| {
            let about = root.find_subcommand(name).and_then(Command::get_about);
            let about = about.expect("each command has a description");
            textwrap::fill(&format!("  {name:NAME_WIDTH$}{about}"), &options)
        });
        let lines = lines.collect::<Vec<_>>().join("\n");
        writeln!(template, "\n{style}{heading}:{style:#}\n{lines}")
            .expect("a string takes any text");
    }
    root.help_template(format!(
        "{template}\n{style}Options:{style:#}\n{{options}}\n\n{style}Examples:{style:#}\n{EXAMPLES}\n\n`kraftsim help COMMAND` lists the options of a command.{{after-help}}"
    ))
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    #[test]
    fn every_command_is_in_one_group() {
        let root = crate::cli::Cli::command();
        let mut all: Vec<&str> = root
            .get_subcommands()
            .map(clap::Command::get_name)
            .collect();
        let mut grouped: Vec<&str> = super::GROUPS.map(|(_, names)| names).concat();
        all.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(grouped, all);
    }
}
