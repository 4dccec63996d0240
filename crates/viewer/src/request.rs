use std::collections::BTreeMap;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use bytes::Bytes;
use engine::playback::{Files, Options, run};
use engine::run::BugOverrides;
use releases::Release;
use scenario::{Problem, parse};
use serde::Deserialize;
use serde_json::json;

use crate::{Embedding, Recording, Report};

/// A request from the HTML report to run a scenario.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Request {
    #[serde(default)]
    file: String,
    text: String,
    /// The Kafka release that all processes run, instead of those in the scenario.
    #[serde(default)]
    release: Option<String>,
    /// The ids, such as `KAFKA-20839`, of known bugs to inject into the releases.
    #[serde(default)]
    with: Vec<String>,
    /// The ids of known bugs to remove from the releases.
    #[serde(default)]
    without: Vec<String>,
    /// For each path of a `load` command: the names of the files, and their contents as base64.
    #[serde(default)]
    files: BTreeMap<String, Vec<(String, String)>>,
}

/// Runs a scenario. The request and the response are JSON. The response is a [`Recording`], or `{"problem": …, "line": …}`.
pub fn handle_request(request: &str) -> String {
    let request = match serde_json::from_str::<Request>(request) {
        Ok(request) => request,
        Err(error) => return error_response(&error.to_string(), None),
    };
    run_request(&request).unwrap_or_else(|problem| {
        let line = (problem.span.end > 0).then(|| problem.position(&request.text).line);
        let hint = problem.suggestion.map(|hint| format!(" ({hint})"));
        let text = problem.message + &hint.unwrap_or_default();
        error_response(&text, line)
    })
}

fn error_response(problem: &str, line: Option<usize>) -> String {
    json!({ "problem": problem, "line": line }).to_string()
}

fn run_request(request: &Request) -> Result<String, Problem> {
    let release = request.release.as_deref().map(str::parse::<Release>);
    let release = release
        .transpose()
        .map_err(|error| Problem::new(0..0, error.to_string()))?;
    let overrides = BugOverrides {
        with: request.with.clone(),
        without: request.without.clone(),
    };
    let options = Options {
        release,
        bug_overrides: overrides,
        ..crate::options()
    };
    let bug_id_check = options.bug_overrides.rules(Release::ALL[0]);
    bug_id_check.map_err(|error| Problem::new(0..0, error.to_string()))?;
    let mut loaded = BTreeMap::new();
    let mut run_text = |text: &str| {
        let scenario = parse(text)?;
        let outcome = run(&scenario, &options, &mut |path| {
            let files = decode_files(request, path)?;
            loaded.insert(path.to_owned(), files.clone());
            Ok(files)
        });
        Ok((scenario, outcome?))
    };
    // Run twice: the first run's output becomes the expected output in the scenario text that the report shows.
    let (scenario, outcome) = run_text(&request.text)?;
    let text = scenario.bless(&request.text, &outcome.printed);
    let (scenario, outcome) = run_text(&text)?;
    let recording = Recording {
        file: &request.file,
        text: &text,
        scenario: &scenario,
        outcome: &outcome,
        options: &options,
        loaded: &loaded,
    };
    // The files came from the report, so any redaction has already happened.
    let report = Report {
        embedding: Embedding::Verbatim,
        ..Report::default()
    };
    let json = serde_json::to_string(&recording.to_report_run(&report, 1));
    json.map_err(|error| Problem::new(0..0, error.to_string()))
}

fn decode_files(request: &Request, path: &str) -> Result<Files, String> {
    let files = request.files.get(path);
    let files = files.ok_or_else(|| format!("the page does not contain the files of {path}"))?;
    let decoded = files.iter().map(|(name, content)| {
        let content = BASE64_STANDARD.decode(content);
        let content = content.map_err(|error| error.to_string())?;
        Ok((name.clone(), Bytes::from(content)))
    });
    decoded.collect()
}
