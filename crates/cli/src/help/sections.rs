//! Groups the options of `explore` and `rehearse` under help headings at run time, as other commands share their structs.

use clap::{Arg, ArgAction, Command};

struct Section {
    heading: &'static str,
    /// The options that `-h` lists, each with a summary of one line.
    main: &'static [(&'static str, &'static str)],
    /// The options that only `--help` lists, separated by spaces.
    advanced: &'static str,
}

const EXPLORE: [Section; 5] = [
    Section {
        heading: "What to run",
        main: &[
            ("profile", "The kind of clusters and faults"),
            ("kafka", "The releases that the nodes run"),
            ("seeds", "The seeds: 1 to N, A..B or A..=B"),
            ("for", "Stop after this time, such as 60s"),
        ],
        advanced: "seed voters quorum situation table with without rule baseline jobs",
    },
    Section {
        heading: "Upgrade paths",
        main: &[
            ("from", "Test upgrades from these releases, or from `any`"),
            ("to", "Test upgrades to these releases, or to `any`"),
        ],
        advanced: "brokers steps unsupported",
    },
    Section {
        heading: "Failures",
        main: &[
            ("failures", "Where shrunk failures are written"),
            ("new-only", "Look only for failures with no known cause"),
        ],
        advanced: "accept no-failures effort",
    },
    Section {
        heading: "Long campaigns",
        main: &[],
        advanced: "until-saturated resume coverage rules shard out",
    },
    Section {
        heading: "Output",
        main: &[
            ("report", "Write an HTML report"),
            (
                "verbose",
                "Also print failing seeds, totals and skipped checks",
            ),
            ("json", "Print JSON instead of text"),
        ],
        advanced: "junit markdown write keep trace log help",
    },
];

const REHEARSE: [Section; 4] = [
    Section {
        heading: "The cluster",
        main: &[
            ("archives", "An archive of `kraftsim collect` for each node"),
            (
                "config",
                "Or each node's server.properties, or a Compose file",
            ),
            ("data", "A copy of a node's directories"),
            ("on", "The release that the nodes run now"),
        ],
        advanced: "image unformatted new-cluster cluster-id now live-copies assume accept with without rule",
    },
    Section {
        heading: "Steps, in the order of the command line",
        main: &[
            ("roll", "Roll the controllers"),
            ("roll-brokers", "Roll the brokers"),
            ("release-version", "Finalize a release's feature levels"),
            ("path", "Read options and steps from a file"),
        ],
        advanced: "then then-config start-order upgrade-feature downgrade-feature unsafe add-voter \
               remove-voter unregister-controller unregister-broker stop start kill reformat",
    },
    Section {
        heading: "Runs and verdict",
        main: &[("require", "Fail unless this holds")],
        advanced: "vary seed seeds crash-each leader jobs",
    },
    Section {
        heading: "Output",
        main: &[("json", "Print JSON instead of text")],
        advanced: "report junit markdown verbose write keep log show-secrets help",
    },
];

pub(super) fn explore(command: Command) -> Command {
    arrange(command, &EXPLORE).after_help("--help lists all options and the profiles.")
}

pub(super) fn rehearse(command: Command) -> Command {
    arrange(command, &REHEARSE).after_help("--help lists all options and steps.")
}

/// Puts the options under their headings, with summaries for `-h` and the full descriptions for `--help`.
fn arrange(command: Command, sections: &[Section]) -> Command {
    // clap's built-in help flag would get a heading of its own, which costs three lines of the screen.
    let help = Arg::new("help")
        .short('h')
        .long("help")
        .action(ArgAction::Help)
        .help("Print help");
    let mut command = command.disable_help_flag(true).arg(help);
    for section in sections {
        let main = section.main.iter().map(|(name, text)| (*name, Some(*text)));
        let advanced = section.advanced.split(' ').map(|name| (name, None));
        for (position, (name, summary)) in main.chain(advanced).enumerate() {
            let is_named = |arg: &&Arg| arg.get_long().unwrap_or(arg.get_id().as_str()) == name;
            let arg = command.get_arguments().find(is_named);
            let id = arg.expect("sections contain only options").get_id().clone();
            // `mut_arg` moves the option to the end, so clap prints the headings in the order of the sections.
            command = command.mut_arg(id, |arg| {
                let arg = arg.help_heading(section.heading).display_order(position);
                match summary.zip(arg.get_long_help().or(arg.get_help()).cloned()) {
                    Some((summary, full)) => arg.help(summary).long_help(full),
                    None => arg.hide_short_help(true),
                }
            });
        }
    }
    let details = command.get_after_help().cloned().unwrap_or_default();
    command.after_long_help(details)
}
