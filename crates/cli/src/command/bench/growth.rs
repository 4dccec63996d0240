//! `kraftsim bench --growth`: what ten times the work costs, for each kind of work.

use std::fmt::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};
use std::{env, fs, io};

use engine::playback::{self, InputFiles, Options};
use itertools::Itertools as _;
use output::Table;
use search::ScenarioInputs;
use serde::Serialize;
use wait4::Wait4;

/// One kind of work.
struct Dimension {
    name: &'static str,
    usual: u64,
    /// The lines of the scenario before `format`, and those after the cluster has started. `N` stands for the size, and `IDS` for so many ids.
    header: &'static str,
    body: Body,
    /// The arguments, in which `FILE` stands for the scenario, and `FILES` for a folder with `N` copies of it.
    arguments: &'static str,
}

enum Body {
    Once(&'static str),
    /// These lines `N` times, with `I` for the number of the repetition, and then those.
    Each(&'static str, &'static str),
}

const THREE: &str = "controllers 1 2 3";
const BROKERS: &str = "controllers 1 2 3\nbrokers 11 12 13";
const RUN: &str = "run FILE";
const FAILOVER: &str = "mark-leader\nrestart leader\nrun until stable";

const fn row(
    name: &'static str,
    usual: u64,
    header: &'static str,
    body: Body,
    arguments: &'static str,
) -> Dimension {
    Dimension {
        name,
        usual,
        header,
        body,
        arguments,
    }
}

#[rustfmt::skip]
const DIMENSIONS: &[Dimension] = {
    use Body::{Each, Once};
    &[
        row("idle-hours", 1, THREE, Each("run 1h", ""), RUN),
        row("hours-with-snapshots", 1, "controllers 1 2 3\nset metadata.log.max.record.bytes.between.snapshots 1000000", Each("run 1h", ""), RUN),
        row("minutes-with-brokers", 6, BROKERS, Each("run 1min", ""), RUN),
        row("controllers", 3, "controllers IDS", Once("run 20s"), RUN),
        row("observers", 3, "controllers 1 2 3\nobservers IDS\nformat IDS no-initial-controllers", Once("run 20s"), RUN),
        row("brokers", 3, "controllers 1 2 3\nbrokers IDS", Once("run 20s"), RUN),
        row("topics", 200, BROKERS, Each("admin create-topic topic-I", ""), RUN),
        row("partitions", 300, BROKERS, Once("admin create-topic orders partitions N replication-factor 3\nroll"), RUN),
        row("acls", 600, THREE, Each("admin create-acl allow User:user-I write group group-I", ""), RUN),
        row("users", 400, THREE, Each("admin set-credential user-I SCRAM-SHA-512", ""), RUN),
        row("quotas", 400, THREE, Each("admin set-quota producer_byte_rate 1024 for user user-I", ""), RUN),
        row("lines", 1000, THREE, Each("run 10ms\nexpect writable", ""), RUN),
        row("failovers", 20, THREE, Each(FAILOVER, ""), RUN),
        row("rolls", 4, BROKERS, Each("roll", ""), RUN),
        row("lossy-minutes", 6, "controllers 1 2 3\nzone a 1\nzone b 2 3\nlatency 20ms", Each("loss 2%\nrun 1min\nheal", ""), RUN),
        row("files", 30, THREE, Once(FAILOVER), "run FILES"),
        row("seeds", 30, THREE, Once(FAILOVER), "run FILE --seeds N"),
        row("varied-cells", 4, "parameter wait 1ms\ncontrollers 1 2 3\nzone a 1\nzone b 2 3\nlatency $wait", Once("run 5s"), "run FILE --seeds 3 --vary wait=VALUES"),
        row("sweep", 3, THREE, Each("admin set-credential user-I SCRAM-SHA-256", ""), "sweep FILE --only crashes"),
        row("shrink", 20, THREE, Each("admin set-credential user-I SCRAM-SHA-256", "admin delete-credential user-1 SCRAM-SHA-256\nexpect scram-user user-1"), "shrink FILE"),
        row("report-hours", 1, THREE, Each("run 1h", ""), "run FILE --report report.html"),
        row("report-files", 10, THREE, Once(FAILOVER), "run FILES --report report.html"),
        row("trace-minutes", 6, THREE, Each("run 1min", ""), "run FILE --trace=messages,disk"),
        row("json-minutes", 6, THREE, Each("run 1min", ""), "run FILE --json"),
        row("explored-seeds", 10, THREE, Once(""), "explore --seeds N --accept all --no-failures"),
        row("explored-paths", 10, THREE, Once(""), "explore --from 3.9.2 --to 4.4.0 --seeds N --accept all --no-failures"),
    ]
};

pub(super) fn names() -> impl Iterator<Item = &'static str> {
    DIMENSIONS.iter().map(|dimension| dimension.name)
}

/// What a process has needed at the usual size, and at ten times that.
#[derive(Serialize)]
pub(super) struct Growth {
    dimension: &'static str,
    through: &'static str,
    size: [u64; 2],
    cpu_us: [u64; 2],
    peak_rss_bytes: [u64; 2],
}

impl Dimension {
    fn start(&self, size: u64) -> String {
        let header = self
            .header
            .replace("IDS", &(101..).take(size as usize).join(" "));
        let unformatted = if header.contains("format") {
            "1 2 3"
        } else {
            "all"
        };
        format!(
            "version 6
{header}
format {unformatted}
start all
run until stable
"
        )
    }

    fn scenario(&self, size: u64) -> String {
        let mut text = self.start(size);
        match self.body {
            Body::Once(lines) => text += &lines.replace(" N ", &format!(" {size} ")),
            Body::Each(lines, ending) => {
                for number in 1..=size {
                    _ = writeln!(text, "{}", lines.replace("-I", &format!("-{number}")));
                }
                text += ending;
            }
        }
        text + "\n"
    }

    /// Runs this program in a process of its own, so that the memory is that of one measurement. Returns the CPU time and the memory.
    fn measure(&self, arguments: &str, size: u64) -> io::Result<(u64, u64)> {
        let (folder, text) = (tempfile::tempdir()?, self.scenario(size));
        fs::write(folder.path().join("FILE"), &text)?;
        fs::create_dir(folder.path().join("FILES"))?;
        for number in (0..size).filter(|_| arguments.contains("FILES")) {
            fs::write(
                folder.path().join(format!("FILES/{number}.scenario")),
                &text,
            )?;
        }
        let values = (1..=size).map(|number| format!("{number}ms")).join(",");
        let arguments = arguments
            .replace(" N", &format!(" {size}"))
            .replace("VALUES", &values);
        let used = Command::new(env::current_exe()?)
            .args(arguments.split(' '))
            .current_dir(&folder)
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()?
            .wait4()?;
        if !used.status.success() {
            return Err(io::Error::other(format!(
                "`kraftsim {arguments}` has failed for {}",
                self.name
            )));
        }
        let cpu = used.rusage.utime + used.rusage.stime;
        Ok((cpu.as_micros() as u64, used.rusage.maxrss))
    }
}

/// Measures the dimensions with these names, or all. A plain run is also measured without the command line's work.
pub(super) fn measure(names: &[String]) -> io::Result<Vec<Growth>> {
    let mut rows = Vec::new();
    for dimension in DIMENSIONS
        .iter()
        .filter(|dimension| names.is_empty() || names.iter().any(|name| name == dimension.name))
    {
        let mut commands = vec![("program", format!("{} --jobs 1", dimension.arguments))];
        if dimension.arguments == RUN {
            commands.push(("library", "bench --library FILE".to_owned()));
        }
        for (through, arguments) in commands {
            let size = [dimension.usual, dimension.usual * 10];
            let (usual, large) = (
                dimension.measure(&arguments, size[0])?,
                dimension.measure(&arguments, size[1])?,
            );
            rows.push(Growth {
                dimension: dimension.name,
                through,
                size,
                cpu_us: [usual.0, large.0],
                peak_rss_bytes: [usual.1, large.1],
            });
        }
    }
    Ok(rows)
}

/// Runs and judges a scenario as the library does. Returns whether it has passed.
pub(super) fn run_like_library(file: &Path) -> io::Result<bool> {
    let scenario = scenario::parse(&fs::read_to_string(file)?).map_err(io::Error::other)?;
    let (options, files) = (Options::default(), InputFiles::new());
    let mut outcome = playback::run(&scenario, &options, &mut search::file_loader(&files))
        .map_err(io::Error::other)?;
    ScenarioInputs::new(&scenario, &options, &files).attribute_outcome(&mut outcome);
    Ok(outcome.expectations_hold())
}

pub(super) fn table(rows: &[Growth]) -> Table {
    let pair = |[usual, large]: [u64; 2], unit: u64| format!("{}, {}", usual / unit, large / unit);
    let ratio = |[usual, large]: [u64; 2]| {
        let tenths = large * 10 / usual.max(1);
        format!("{}.{}", tenths / 10, tenths % 10)
    };
    let cells = rows.iter().map(|row| {
        let (cpu, memory) = (row.cpu_us, row.peak_rss_bytes);
        [
            row.dimension.to_owned(),
            row.through.to_owned(),
            pair(row.size, 1),
            pair(cpu, 1_000),
            ratio(cpu),
            pair(memory, 1 << 20),
            ratio(memory),
        ]
    });
    Table::new(
        ["work", "through", "size", "CPU ms", "ratio", "MiB", "ratio"],
        cells,
    )
}

#[cfg(test)]
mod tests {
    #[test]
    fn every_dimension_has_a_valid_scenario() {
        for dimension in super::DIMENSIONS {
            let parsed = scenario::parse(&dimension.scenario(dimension.usual));
            assert!(parsed.is_ok(), "{}: {parsed:?}", dimension.name);
            let file = tempfile::NamedTempFile::new().unwrap();
            std::fs::write(&file, dimension.start(2)).unwrap();
            assert!(
                super::run_like_library(file.path()).unwrap(),
                "{}",
                dimension.name
            );
        }
    }
}
