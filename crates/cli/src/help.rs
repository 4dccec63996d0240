//! The top-level help: `--help` has the main commands, and `--help-all` has all of them.

mod sections;

use std::ffi::OsString;
use std::fmt::Write as _;

use clap::{Arg, ArgAction, Command};
use itertools::Itertools as _;
use terminal::{Layout, PIPE_WIDTH, Style};

struct Group {
    heading: &'static str,
    /// The commands that both `--help` and `--help-all` list.
    main: &'static [&'static str],
    /// The commands that only `--help-all` lists.
    advanced: &'static [&'static str],
    note: Option<&'static str>,
}

const GROUPS: [Group; 7] = [
    Group {
        heading: "Run scenarios",
        main: &["examples", "run", "step", "sweep", "exhaust"],
        advanced: &["replay", "migrate", PLAYGROUND],
        note: Some(
            "Use sweep to check that a whole scenario survives any single fault. Use exhaust to check one short phase, \
             such as the first activation, against combinations of faults.",
        ),
    },
    Group {
        heading: "Test upgrade properties",
        main: &["explore", "shrink"],
        advanced: &["merge"],
        note: None,
    },
    Group {
        heading: "Compare activation across releases",
        main: &["matrix", "test-plan", "explain"],
        advanced: &[],
        note: None,
    },
    Group {
        heading: "Check a real cluster",
        main: &["collect", "rehearse", "diagnose", "inspect"],
        advanced: &[],
        note: None,
    },
    Group {
        heading: "Compare with real Kafka",
        main: &[],
        advanced: &["drive", "live"],
        note: None,
    },
    Group {
        heading: "Do what kafka-storage does",
        main: &[],
        advanced: &[
            "format",
            "info",
            "random-uuid",
            "version-mapping",
            "feature-dependencies",
        ],
        note: None,
    },
    Group {
        heading: "Other",
        main: &[],
        advanced: &["bench", "completions", "man"],
        note: None,
    },
];

const EXAMPLES: &str = "  kraftsim examples run kip-1170
  kraftsim explore --from 3.9.2 --to 4.4.0 --seeds 20 --accept all
  kraftsim matrix --kafka 4.3.1,4.4.0 --accept all
  kraftsim examples write demo && kraftsim rehearse --path demo/upgrades/to-4.4.path";

/// The only command that needs the WebAssembly build of the simulator.
const PLAYGROUND: &str = "playground";

/// The `--help-all` flag. clap treats it like `--help`, and [`grouped`] selects the longer template.
pub(crate) fn help_all_flag() -> Arg {
    // clap gives this display order to `--help` and `--version`.
    const LAST: usize = 999;
    Arg::new("help_all")
        .long("help-all")
        .action(ArgAction::Help)
        .display_order(LAST)
        .help("Print help with all commands")
}

/// Groups long lists of options, and hides the commands that this build of kraftsim cannot run. Hidden commands are still parsed,
/// so that they can report what is missing.
pub(crate) fn customize_subcommands(root: Command) -> Command {
    root.mut_subcommands(|command| match command.get_name() {
        PLAYGROUND => command.hide(!viewer::has_simulator()),
        "explore" => sections::explore(command),
        "rehearse" => sections::rehearse(command),
        _ => command,
    })
}

/// A copy of `root` without its hidden subcommands. `clap_complete` would complete them, and clap cannot remove a subcommand.
pub(crate) fn without_hidden(root: &Command) -> Command {
    Command::new("kraftsim")
        .version(env!("CARGO_PKG_VERSION"))
        .about(root.get_about().cloned().unwrap_or_default())
        .after_help(root.get_after_help().cloned().unwrap_or_default())
        .subcommand_required(true)
        .args(root.get_arguments().cloned())
        .subcommands(
            root.get_subcommands()
                .filter(|command| !command.is_hide_set())
                .cloned(),
        )
}

/// Sets a help template that lists the subcommands in groups, which clap does not support natively.
pub(crate) fn grouped(root: Command, args: &[OsString]) -> Command {
    // Only the first argument matters, because every top-level option exits.
    let lists_all = args.get(1).is_some_and(|first| first == "--help-all");
    let style = *root.get_styles().get_header();
    let mut template = "{about}\n\n{usage-heading} {usage}\n".to_owned();
    let groups = GROUPS
        .each_ref()
        .map(|group| (group, group.commands(&root, lists_all)));
    let listed_commands = groups.iter().flat_map(|(_, commands)| commands);
    let name_width = listed_commands
        .map(|command| command.get_name().len())
        .max()
        .unwrap_or(0);
    let width = Layout::new(Style::Plain).width().min(PIPE_WIDTH);
    let indent = " ".repeat(name_width + 4);
    let options = textwrap::Options::new(width).subsequent_indent(&indent);
    for (group, commands) in groups.iter().filter(|(_, commands)| !commands.is_empty()) {
        let rows = commands.iter().map(|command| {
            let about = command.get_about().expect("each command has a description");
            let row = format!("  {:name_width$}  {about}", command.get_name());
            textwrap::fill(&row, &options)
        });
        let note = group.note.map(|note| {
            let filled = textwrap::fill(note, width - 2);
            format!("\n{}", textwrap::indent(&filled, "  "))
        });
        let lines = rows.chain(note).join("\n");
        writeln!(template, "\n{style}{}:{style:#}\n{lines}", group.heading)
            .expect("writing to a string does not fail");
    }
    let hint = if lists_all {
        ""
    } else {
        "`kraftsim --help-all` lists all commands.\n"
    };
    root.help_template(format!(
        "{template}\n{style}Options:{style:#}\n{{options}}\n\n{style}Examples:{style:#}\n{EXAMPLES}\n\n\
         {hint}`kraftsim help COMMAND` lists a command's options.{{after-help}}"
    ))
}

impl Group {
    fn commands<'a>(&self, root: &'a Command, lists_all: bool) -> Vec<&'a Command> {
        let advanced = self.advanced.iter().filter(|_| lists_all);
        let names = self.main.iter().chain(advanced);
        names
            .map(|name| {
                root.find_subcommand(name)
                    .expect("groups contain only commands")
            })
            .filter(|command| !command.is_hide_set())
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use itertools::{assert_equal, sorted};

    use clap::CommandFactory as _;

    use super::*;
    use crate::cli::Cli;
    use crate::command_line::testing::output;

    fn listed_commands(help: &str) -> Vec<&str> {
        let root = Cli::command();
        let rows = help
            .lines()
            .filter_map(|line| line.strip_prefix("  ")?.split_once("  "));
        rows.map(|(name, _)| name)
            .filter(|name| root.find_subcommand(name).is_some())
            .collect()
    }

    fn available_commands() -> Vec<String> {
        let root = Cli::command();
        let names = root
            .get_subcommands()
            .map(|command| command.get_name().to_owned());
        names
            .filter(|name| name != PLAYGROUND || viewer::has_simulator())
            .collect()
    }

    #[test]
    fn every_command_is_in_one_group() {
        let root = Cli::command();
        let all = root.get_subcommands().map(Command::get_name);
        let grouped = GROUPS
            .iter()
            .flat_map(|group| [group.main, group.advanced].concat());
        assert_equal(sorted(grouped), sorted(all));
    }

    #[test]
    fn short_help_fits_one_screen_and_long_help_is_complete() {
        let root = customize_subcommands(Cli::command());
        for name in ["explore", "rehearse"] {
            let mut command = root
                .find_subcommand(name)
                .unwrap()
                .clone()
                .term_width(PIPE_WIDTH);
            let long = output(&[name, "--help"]);
            for arg in command.get_arguments().filter(|arg| !arg.is_hide_set()) {
                assert!(arg.get_help_heading().is_some(), "{}", arg.get_id());
                assert!(long.contains(&format!(" --{}", arg.get_long().unwrap_or_default())));
            }
            let short = command.render_help().to_string();
            assert!(short.lines().count() <= 24, "{short}");
        }
    }

    #[test]
    fn help_lists_only_the_main_commands() {
        let help = output(&["--help"]);
        assert_eq!(
            listed_commands(&help).join(" "),
            "examples run step sweep exhaust explore shrink matrix test-plan explain collect rehearse diagnose inspect"
        );
        let headings: Vec<&str> = help
            .lines()
            .filter_map(|line| line.strip_suffix(':'))
            .collect();
        assert_eq!(
            headings[..5],
            [
                "Run scenarios",
                "Test upgrade properties",
                "Compare activation across releases",
                "Check a real cluster",
                "Options"
            ]
        );
        for phrase in ["Use sweep to", "Use exhaust to", "kraftsim --help-all"] {
            assert!(help.contains(phrase), "{help}");
        }
    }

    #[test]
    fn the_longer_help_lists_every_command_that_works() {
        let help = output(&["--help-all"]);
        assert_equal(sorted(listed_commands(&help)), sorted(available_commands()));
    }

    #[test]
    fn man_pages_and_completions_cover_every_command_that_works() {
        let page = output(&["man"]).replace('\\', "");
        let script = output(&["completions", "fish"]);
        for name in available_commands() {
            assert!(page.contains(&format!("kraftsim-{name}(1)")), "{name}");
            assert!(script.contains(&format!("-a \"{name}\"")), "{name}");
            assert!(output(&["man", &name]).contains(".SH NAME"), "{name}");
        }
    }

    #[test]
    fn only_a_build_with_the_in_page_simulator_offers_the_playground() {
        for args in [
            &["--help-all"][..],
            &["man"],
            &["completions", "bash"],
            &["completions", "zsh"],
        ] {
            assert_eq!(
                output(args).contains(PLAYGROUND),
                viewer::has_simulator(),
                "{args:?}"
            );
        }
        let root = customize_subcommands(Cli::command());
        assert!(
            root.try_get_matches_from(["kraftsim", PLAYGROUND, "page.html", "scenarios"])
                .is_ok()
        );
    }
}
