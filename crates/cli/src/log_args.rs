//! `--log`: prints the log events of the simulated components to standard error, with simulated times.

use std::sync::OnceLock;
use std::{fmt, io};

use clap::Args;
use scenario::nearest;
use tracing::level_filters::LevelFilter;
use tracing::subscriber::{DefaultGuard, NoSubscriber};
use tracing::{Dispatch, Event, Subscriber};
use tracing_subscriber::Registry;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::{
    FmtContext, FormatEvent, FormatFields, FormattedFields, MakeWriter, layer,
};
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::registry::LookupSpan;
use world::SCOPE_TARGET;

const CRATES: [&str; 4] = ["raft", "quorum_controller", "image", "node"];
const LEVELS: [&str; 5] = ["error", "warn", "info", "debug", "trace"];

/// The crates whose events are logged, and their levels.
#[derive(Clone, Debug, Default, Args)]
pub struct LogArgs {
    /// Print the log of the model's crates to standard error, with simulated timestamps
    ///
    /// For example --log raft=debug,quorum_controller=info. The crates: raft, quorum_controller, image, node. The levels:
    /// error, warn, info, debug, trace.
    #[expect(clippy::doc_markdown, reason = "the help has no backticks")]
    #[arg(long, value_name = "CRATE=LEVEL,…", value_delimiter = ',', value_parser = parse_directive)]
    log: Vec<(String, LevelFilter)>,
}

fn parse_directive(text: &str) -> Result<(String, LevelFilter), String> {
    let Some((crate_name, level)) = text.split_once('=') else {
        return Err("expected CRATE=LEVEL, for example raft=debug".to_owned());
    };
    check_one_of(crate_name, &CRATES, "crate")?;
    check_one_of(level, &LEVELS, "level")?;
    let level = level.parse().expect("it is one of the levels");
    Ok((crate_name.to_owned(), level))
}

fn check_one_of(value: &str, choices: &[&str], kind: &str) -> Result<(), String> {
    if choices.contains(&value) {
        return Ok(());
    }
    let advice = nearest(value, choices.iter().copied())
        .map_or_default(|suggestion| format!("; did you mean {suggestion}?"));
    Err(format!(
        "`{}` is not a {kind}; expected one of {}{advice}",
        value.escape_debug(),
        choices.join(", ")
    ))
}

/// A second, no-op subscriber. With only one subscriber, `tracing` caches a callsite's interest from the first thread that hits
/// it, so a thread without a subscriber would disable the callsite everywhere.
static NOOP_DISPATCH: OnceLock<Dispatch> = OnceLock::new();

impl LogArgs {
    /// Whether `--log` is absent from the command line.
    pub fn is_empty(&self) -> bool {
        self.log.is_empty()
    }

    /// Adds the directives that a file gives.
    pub(crate) fn merge(&mut self, other: LogArgs) {
        self.log.splice(..0, other.log);
    }

    /// Enables logging on this thread until the guard is dropped. `None` without `--log`.
    pub fn begin(&self) -> Option<DefaultGuard> {
        (!self.is_empty()).then(|| self.install_subscriber(io::stderr))
    }

    fn install_subscriber(
        &self,
        writer: impl for<'w> MakeWriter<'w> + Send + Sync + 'static,
    ) -> DefaultGuard {
        let targets = Targets::new()
            .with_targets(self.log.iter().cloned())
            .with_target(SCOPE_TARGET, LevelFilter::ERROR);
        let format_layer = layer().with_writer(writer).event_format(LogFormatter);
        NOOP_DISPATCH.get_or_init(|| Dispatch::new(NoSubscriber::default()));
        let subscriber = Registry::default().with(targets).with(format_layer);
        tracing::subscriber::set_default(subscriber)
    }
}

/// Formats log lines such as `   0.150300s  node 1  INFO raft: takes a role role=Leader epoch=3`.
struct LogFormatter;

impl<S, N> FormatEvent<S, N> for LogFormatter
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'a> FormatFields<'a> + 'static,
{
    fn format_event(
        &self,
        context: &FmtContext<'_, S, N>,
        mut writer: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        for span in context.event_scope().into_iter().flatten() {
            if let Some(time_and_node) = span.extensions().get::<FormattedFields<N>>() {
                write!(writer, "{time_and_node}  ")?;
            }
        }
        let metadata = event.metadata();
        let crate_name = metadata.target().split("::").next().unwrap_or_default();
        write!(writer, "{:>5} {crate_name}: ", metadata.level())?;
        context.format_fields(writer.by_ref(), event)?;
        writeln!(writer)
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;
    use engine::playback::{Options, run};
    use scenario::parse;

    use super::*;

    #[derive(Parser)]
    struct TestCli {
        #[command(flatten)]
        log: LogArgs,
    }

    /// The log output of a run with one controller, and the hash of the run.
    fn run_with_log(log: &str) -> (String, u64) {
        let text = "title \"One controller\"\ncontrollers 1\nrelease 4.4.0\nformat 1 standalone\nstart 1\nrun until active within 10s\n";
        let scenario = parse(text).unwrap();
        let cli = TestCli::try_parse_from(["kraftsim", "--log", log]).unwrap();
        let file = tempfile::NamedTempFile::new().unwrap();
        let guard = cli.log.install_subscriber(file.reopen().unwrap());
        let outcome = run(&scenario, &Options::default(), &mut |_| unreachable!());
        drop(guard);
        (io::read_to_string(file).unwrap(), outcome.unwrap().hash)
    }

    #[test]
    fn the_help_names_every_crate_and_level() {
        let command = LogArgs::augment_args(clap::Command::new("kraftsim"));
        let argument = command.get_arguments().find(|arg| arg.get_id() == "log");
        let help = argument
            .and_then(clap::Arg::get_long_help)
            .expect("--log has a help")
            .to_string();
        for name in CRATES.iter().chain(&LEVELS) {
            assert!(help.contains(&format!(" {name}")), "{name}");
        }
    }

    #[test]
    fn lines_have_the_simulated_time_the_node_and_the_crate() {
        let (lines, hash) = run_with_log("raft=info,quorum_controller=info");
        let (quiet_output, quiet_hash) = run_with_log("image=error");
        expect_test::expect![[r#"
            log:
               0.000000s  node 1   INFO raft: takes a role role=Unattached epoch=0
               0.000000s  node 1   INFO raft: takes a role role=Prospective epoch=0
               0.000000s  node 1   INFO raft: takes a role role=Candidate epoch=1
               0.000000s  node 1   INFO raft: takes a role role=Leader epoch=1 leader=1
               3.789550s  node 1   INFO quorum_controller: claims leadership epoch=1 next_write_offset=3
               3.789570s  node 1   INFO quorum_controller: activates: the log is empty: 6 bootstrap record(s) at metadata.version 4.4-IV2 from the zero checkpoint, in a metadata transaction epoch=1 log=Empty bootstrap_records=6 metadata_version="4.4-IV2"
        "#]]
        .assert_eq(&format!("log:\n{lines}"));
        assert_eq!(quiet_output, "");
        assert_eq!(hash, quiet_hash, "logging must not change a run");
    }

    #[test]
    fn unknown_crates_and_levels_get_a_suggestion() {
        for (input, advice) in [
            ("raaft=debug", "did you mean raft?"),
            ("raft=dbug", "did you mean debug?"),
            ("raft", "raft=debug"),
        ] {
            let Err(error) = TestCli::try_parse_from(["kraftsim", "--log", input]) else {
                panic!("{input} was accepted");
            };
            assert!(error.to_string().contains(advice), "{error}");
        }
    }
}
