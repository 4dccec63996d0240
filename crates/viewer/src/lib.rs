//! Writes interactive reports of simulation runs. A report is a single HTML file that works offline.
//!
//! [`Recording`] serializes a run, and [`Report::write`] embeds the runs in the HTML, CSS and JavaScript sources from `page/`. If the report
//! contains the simulator as a WebAssembly module, the reader can edit and rerun a scenario: the report then calls [`handle_request`]
//! through `exports`. Without the module, the report shows only the recorded runs.
//!
//! ```
//! let request = r#"{"text": "controllers 1\nformat 1\nstart 1\nrun 5s\n", "release": "4.4.0"}"#;
//! let run: serde_json::Value = serde_json::from_str(&viewer::handle_request(request))?;
//! assert_eq!(run["result"], "passed");
//! # Ok::<(), serde_json::Error>(())
//! ```

mod batches;
mod budget;
mod distributions;
mod embedded;
mod events;
#[cfg(target_arch = "wasm32")]
mod exports;
mod grid;
mod html;
mod recording;
mod redact;
mod report;
mod request;

mod saved;

use std::io::{self, BufWriter, Write};

use base64::prelude::BASE64_STANDARD;
use base64::write::EncoderWriter;
pub use distributions::{Bin, DistributionRow, DistributionTable};
pub use embedded::Embedding;
use engine::playback::{Options, States};
use flate2::Compression;
use flate2::write::GzEncoder;
pub use grid::{Grid, GridCell, GridRow};
pub use recording::Recording;
use recording::ReportRun;
use releases::{KNOWN_BUGS, Release};
pub use report::Report;
pub use request::handle_request;

pub use saved::with_options;
use serde::Serialize;
use serde_json::{Value, json};
use world::TraceOptions;

const PLACEHOLDERS: [&str; 7] = [
    "/*STYLE*/",
    "/*RESULT*/",
    "/*TIMES*/",
    "/*ABOUT*/",
    "/*RUNS*/",
    "/*SIMULATOR*/",
    "/*SCRIPTS*/",
];
const PAGE: &str = include_str!("../page/page.html");
const STYLE: &str = include_str!("../page/page.css");
/// The compressed WebAssembly module as base64; empty if the build has no module.
const SIMULATOR: &str = include_str!(concat!(env!("OUT_DIR"), "/simulator"));
/// In dependency order.
const SCRIPTS: [&str; 20] = [
    include_str!("../page/basics.js"),
    include_str!("../page/runs.js"),
    include_str!("../page/state.js"),
    include_str!("../page/shapes.js"),
    include_str!("../page/annotations.js"),
    include_str!("../page/painter.js"),
    include_str!("../page/timeline.js"),
    include_str!("../page/story.js"),
    include_str!("../page/tla.js"),
    include_str!("../page/export.js"),
    include_str!("../page/verdict.js"),
    include_str!("../page/events.js"),
    include_str!("../page/panels.js"),
    include_str!("../page/files.js"),
    include_str!("../page/activations.js"),
    include_str!("../page/compare.js"),
    include_str!("../page/beside.js"),
    include_str!("../page/grids.js"),
    include_str!("../page/alive.js"),
    include_str!("../page/main.js"),
];

/// The options with which a scenario must run, so that all data for a report is recorded.
pub fn options() -> Options {
    Options {
        detail: TraceOptions {
            messages: true,
            disk: true,
            progress: true,
        },
        states: States::Abridged,
        ..Options::default()
    }
}

/// Whether this build embeds the WebAssembly simulator, which lets reports rerun scenarios.
pub fn has_simulator() -> bool {
    !SIMULATOR.is_empty()
}

const HEAD: &str = "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n\
    <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n<title>kraftsim</title>\n";

/// The report of a command that has no run to show. `text` says why.
pub fn report_without_runs(text: &str) -> String {
    let lines: Vec<String> = text.lines().map(html::escape_html).collect();
    format!(
        "{HEAD}</head>\n<body>\n<section id=\"result\" class=\"failed\"><pre>{}</pre></section>\n<script></script>\n</body>\n</html>\n",
        lines.join("\n")
    )
}

/// Whether a file that starts like this is a report. A playground is not one.
pub fn is_report(start: &str) -> bool {
    let results = [
        "\n<section id=\"result\" ",
        "\n<script type=\"text/plain\" id=\"run-0\">",
    ];
    start.starts_with(HEAD) && results.iter().any(|result| start.contains(result))
}

/// A scenario in a playground, which is an HTML page that runs its scenarios in the browser.
#[derive(Clone, Debug, Serialize)]
pub struct PlaygroundScenario {
    pub file: String,
    pub text: String,
}

impl Report<'_> {
    /// Writes the report with these runs as HTML.
    pub fn write(&self, out: &mut impl Write, runs: &[Recording<'_>]) -> io::Result<()> {
        let runs_with_files = runs.iter().filter(|run| !run.loaded.is_empty()).count();
        let runs: Vec<_> = runs
            .iter()
            .map(|run| run.to_report_run(self, runs_with_files))
            .collect();
        let summaries: Vec<_> = runs.iter().map(ReportRun::summary).collect();
        write_page(out, self, &summaries, |out| {
            runs.iter().enumerate().try_for_each(|(index, run)| {
                write!(out, "<script type=\"text/plain\" id=\"run-{index}\">")?;
                write_compressed(out, run)?;
                out.write_all(b"</script>\n")
            })
        })
    }
}

/// Writes a playground page. The build must include the simulator: see [`has_simulator`].
pub fn write_playground(out: &mut impl Write, scenarios: &[PlaygroundScenario]) -> io::Result<()> {
    write_page(out, &Report::default(), scenarios, |_| Ok(()))
}

fn write_page<W: Write>(
    out: &mut W,
    report: &Report<'_>,
    runs: &[impl Serialize],
    mut write_runs: impl FnMut(&mut W) -> io::Result<()>,
) -> io::Result<()> {
    let mut rest = PAGE;
    for placeholder in PLACEHOLDERS {
        let (before, after) = rest
            .split_once(placeholder)
            .expect("the page has a place for each part");
        out.write_all(before.as_bytes())?;
        rest = after;
        match placeholder {
            "/*STYLE*/" => out.write_all(STYLE.as_bytes())?,
            "/*RESULT*/" => {
                if let Some(summary) = report.summary {
                    let section = html::result_section(summary, report.is_of_only_run);
                    write!(out, "{section}")?;
                }
            }
            "/*TIMES*/" => distributions::write_html(out, report.distributions)?,
            "/*ABOUT*/" => write_json(out, &page_index(runs, report))?,
            "/*RUNS*/" => write_runs(out)?,
            "/*SIMULATOR*/" => out.write_all(SIMULATOR.as_bytes())?,
            _ => SCRIPTS
                .iter()
                .try_for_each(|script| out.write_all(script.as_bytes()))?,
        }
    }
    out.write_all(rest.as_bytes())
}

/// The data that a report loads before it opens a run: the summaries, the selectable Kafka releases and known bugs, and the tables.
fn page_index(runs: &[impl Serialize], report: &Report<'_>) -> Value {
    json!({
        "runs": runs,
        "releases": Release::ALL.map(Release::name)[..],
        "quirks": KNOWN_BUGS.iter().map(|bug| [bug.id, bug.summary]).collect::<Value>(),
        "grids": report.grids,
        "made_by": report.made_by,
    })
}

/// Writes a run as compressed JSON in base64. The report decodes it only when the reader opens the run.
fn write_compressed(out: &mut impl Write, run: &impl Serialize) -> io::Result<()> {
    let text = EncoderWriter::new(out, &BASE64_STANDARD);
    let mut json = BufWriter::new(GzEncoder::new(text, Compression::fast()));
    serde_json::to_writer(&mut json, run)?;
    let mut text = json.into_inner()?.finish()?;
    text.finish().map(drop)
}

/// Writes JSON with `<` escaped, so that no text can close the script element. JSON contains `<` only in strings.
fn write_json(out: &mut impl Write, value: &impl Serialize) -> io::Result<()> {
    let json = serde_json::to_string(value)?;
    out.write_all(json.replace('<', "\\u003c").as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_cannot_close_its_script_element() {
        let mut out = Vec::new();
        write_json(&mut out, &["</script><b>"]).expect("memory can be written");
        assert_eq!(out, br#"["\u003c/script>\u003cb>"]"#);
        let parsed: Vec<String> = serde_json::from_slice(&out).expect("it is JSON");
        assert_eq!(parsed, ["</script><b>"]);
    }

    #[test]
    fn a_playground_is_not_a_report() {
        let (mut playground, mut report) = (Vec::new(), Vec::new());
        write_playground(&mut playground, &[]).expect("memory can be written");
        let verdict = output::Summary::section("");
        let with_verdict = Report {
            summary: Some(&verdict),
            ..Report::default()
        };
        with_verdict
            .write(&mut report, &[])
            .expect("memory can be written");
        let results = [playground, report].map(|page| is_report(&String::from_utf8_lossy(&page)));
        assert_eq!(results, [false, true]);
    }

    #[test]
    fn each_placeholder_occurs_once() {
        for placeholder in PLACEHOLDERS {
            assert_eq!(PAGE.matches(placeholder).count(), 1, "{placeholder}");
        }
    }
}
