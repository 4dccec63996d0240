//! Reads a path file (`--path FILE`), which describes an upgrade path. Each line is a `rehearse` option or a scenario command.

use std::ffi::{OsStr, OsString};
use std::path::Path;

use campaign::Seeds;
use clap::error::ErrorKind;
use clap::{Arg, Args as _, Command};
use files::limits::MAX_CONFIG_BYTES;
use files::text_file;
use rehearse::planning::scenario_steps::{self, SCENARIO_VERBS, SHARED_VERBS};
use scenario::nearest;
use scenario::rule_file::{is_rule_file, release_words};
use terminal::Diagnosis;

use super::args::{CopiesArgs, RehearseArgs};
use super::steps::{SCENARIO_STEP, STEP_LOCATION, is_step};
use crate::output::join;

/// Options whose values are file paths. In a path file, they are relative to its folder.
const FILE_OPTIONS: [&str; 3] = ["config", "then-config", "data"];

/// Replaces each `--path FILE` of `rehearse` or `diagnose` by the options in that file, and a seed range by `--seed` and a
/// count. For `diagnose`, the file's options that only `rehearse` accepts are dropped, and their names are added to `ignored`.
pub(crate) fn expand(
    args: Vec<OsString>,
    ignored: &mut Vec<String>,
) -> Result<Vec<OsString>, Diagnosis> {
    let mut ignored = match args.get(1).and_then(|command| command.to_str()) {
        Some("rehearse") => None,
        Some("diagnose") => Some(ignored),
        _ => return Ok(args),
    };
    let mut expanded = Vec::with_capacity(args.len());
    let mut args = args.into_iter();
    while let Some(arg) = args.next() {
        let inline_value = arg.to_str().and_then(|arg| arg.strip_prefix("--path="));
        let file = match inline_value {
            Some(file) => Some(OsString::from(file)),
            None if arg == "--path" => args.next(),
            None => None,
        };
        match file {
            Some(file) => expanded.extend(options_in(Path::new(&file), ignored.as_deref_mut())?),
            // This includes a `--path` without a value, which clap rejects later.
            None => expanded.push(arg),
        }
    }
    expand_seed_range(expanded)
}

fn expand_seed_range(mut args: Vec<OsString>) -> Result<Vec<OsString>, Diagnosis> {
    let text = |at: usize| {
        args.get(at)
            .and_then(|arg| arg.to_str())
            .unwrap_or_default()
    };
    let range = (0..args.len()).find_map(|at| {
        let (value, end) = match text(at).strip_prefix("--seeds=") {
            None if text(at) == "--seeds" => (text(at + 1), at + 2),
            inline_value => (inline_value?, at + 1),
        };
        value.contains("..").then_some((value, at..end))
    });
    let Some((value, span)) = range else {
        return Ok(args);
    };
    let invalid_range = |reason: String| Diagnosis::new(reason).at(format!("--seeds {value}"));
    let seeds = value
        .parse::<Seeds>()
        .map_err(|error| invalid_range(error.to_string()))?;
    if (0..args.len()).any(|at| text(at).split('=').next() == Some("--seed")) {
        return Err(
            invalid_range("a range of seeds names the first seed already".to_owned())
                .advice("leave out --seed"),
        );
    }
    let options = [
        format!("--seed={}", seeds.from),
        format!("--seeds={}", seeds.count()),
    ];
    args.splice(span, options.map(OsString::from));
    Ok(args)
}

fn long_names(command: &Command) -> Vec<&str> {
    let names = command.get_arguments().filter_map(Arg::get_long);
    names
        .filter(|name| !["path", SCENARIO_STEP, STEP_LOCATION].contains(name))
        .collect()
}

fn options_in(
    file: &Path,
    mut ignored: Option<&mut Vec<String>>,
) -> Result<Vec<OsString>, Diagnosis> {
    let file_name = file.display().to_string();
    let read_error = |reason: String| {
        Diagnosis::new(format!("the path cannot be read: {reason}")).at(&file_name)
    };
    let text = text_file::read(file, MAX_CONFIG_BYTES).map_err(read_error)?;
    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    let lines = files::format_version::content_lines(&text).map_err(|newer| newer.at(file))?;
    let command = RehearseArgs::augment_args(Command::new("rehearse"));
    let diagnose_options = CopiesArgs::augment_args(Command::new("diagnose"));
    let (option_names, diagnose_options) = (long_names(&command), long_names(&diagnose_options));
    let folder = file.parent().unwrap_or(Path::new(""));
    let (mut options, mut has_steps) = (Vec::new(), false);
    for (at, line) in lines {
        let line = line.trim();
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        let location = format!("{file_name}:{}", at + 1);
        let (name, value) = name_and_value(line, has_steps);
        has_steps |= is_step(name) || SCENARIO_VERBS.contains(&name);
        if !option_names.contains(&name) && !SCENARIO_VERBS.contains(&name) {
            let error =
                Diagnosis::new(format!("`{name}` is not an option of rehearse")).at(location);
            let suggestion = nearest(name, option_names.iter().copied().chain(SCENARIO_VERBS));
            return Err(match suggestion {
                _ if name == "run" => {
                    error.advice("leave it out: each step waits until the cluster is stable")
                }
                Some(suggestion) => error.advice(format!("did you mean `{suggestion}`?")),
                None => error.expected("an option without its dashes, such as: roll 4.4.0"),
            });
        }
        if let Some(ignored) = ignored
            .as_mut()
            .filter(|_| !diagnose_options.contains(&name))
        {
            ignored.push(name.to_owned());
            continue;
        }
        if has_steps && ignored.is_none() {
            options.push(format!("--{STEP_LOCATION}={location}").into());
        }
        let argv = arguments(&command, name, value, folder);
        options.extend(argv.map_err(|error| error.at(location))?);
    }
    if has_steps && ignored.is_none() {
        options.push(format!("--{STEP_LOCATION}=").into());
    }
    Ok(options)
}

/// Splits a line into option name and value. A step's trailing `#` comment is removed, unless the value is a file path.
fn name_and_value(line: &str, has_steps: bool) -> (&str, &str) {
    let (mut name, mut value) = line.split_at(line.find(char::is_whitespace).unwrap_or(line.len()));
    // Accept `upgrade --release-version`, the syntax that `kafka-features` uses and `explore` prints.
    if let Some(version) = value
        .trim_start()
        .strip_prefix("--release-version")
        .filter(|_| name == "upgrade")
    {
        (name, value) = ("release-version", version.trim_start_matches('='));
    }
    // Stored path files have these spellings, which the command line does not take.
    match (name, value.trim()) {
        ("kafka", _) => name = "on",
        ("require", "way-back") => value = "rollback",
        _ => {}
    }
    if (is_step(name) || name == "on") && !FILE_OPTIONS.contains(&name) {
        let comment = value
            .match_indices('#')
            .find(|(at, _)| value[..*at].ends_with(char::is_whitespace));
        value = comment.map_or(value, |(at, _)| &value[..at]);
    }
    match value.split_whitespace().collect::<Vec<_>>()[..] {
        // Before the first step, `start all on RELEASE` means `--on RELEASE`.
        ["all", "on", release] if name == "start" && !has_steps => ("on", release),
        _ => (name, value.trim()),
    }
}

/// Converts a line to arguments. If it parses both as an option and as a scenario command, the option wins.
fn arguments(
    command: &Command,
    name: &str,
    value: &str,
    folder: &Path,
) -> Result<Vec<OsString>, Diagnosis> {
    let mut parts = value.split(|c: char| c.is_whitespace() || ",=".contains(c));
    if parts.any(|part| part.starts_with(crate::jars_args::PREFIX)) {
        let error =
            Diagnosis::new("a file cannot name jars, because it must not choose code to execute");
        return Err(error.advice(format!("give --{name} on the command line")));
    }
    let argv = [
        vec![format!("--{name}").into()],
        resolve_values(name, value, folder),
    ]
    .concat();
    let (first, rest) = value.split_once(char::is_whitespace).unwrap_or((value, ""));
    let begins_with_ids = first.split(',').all(|id| id.parse::<i32>().is_ok());
    // `roll IDS …` is scenario syntax: clap would accept it as `--roll`, but there the ids must follow the release.
    let is_scenario =
        SCENARIO_VERBS.contains(&name) || name == "roll" && begins_with_ids && !rest.is_empty();
    let option_failure = option_error(command, &argv).filter(|_| !is_scenario);
    if option_failure.is_none() && !is_scenario {
        return Ok(argv);
    }
    let begins_with_release = first.contains('.') && name == "roll";
    let resembles_option = rest.is_empty()
        || first.contains('=')
        || begins_with_release
        || !SHARED_VERBS.contains(&name);
    match (
        scenario_line(format!("{name} {value}"), folder),
        option_failure,
    ) {
        (Ok(line), _) => Ok(vec![format!("--{SCENARIO_STEP}={line}").into()]),
        (Err(_), Some(reason)) if resembles_option => {
            Err(Diagnosis::new(reason)
                .advice(format!("`kraftsim help rehearse` describes --{name}")))
        }
        (Err(reason), _) => {
            Err(Diagnosis::new(reason).advice("docs/upgrades.md lists the steps of a path"))
        }
    }
}

/// Validates a line in scenario syntax, and returns it with the path of each rule-set file replaced by the rules in that file.
fn scenario_line(mut line: String, folder: &Path) -> Result<String, String> {
    for word in release_words(&line).into_iter().rev() {
        if is_rule_file(&word.value) {
            let file = folder.join(&word.value).display().to_string();
            line.replace_range(word.span, files::rule_files::release(&file)?.name());
        }
    }
    scenario_steps::parse(&line).map(|_| line)
}

/// Why a single option is invalid, or `None` if it is valid. Missing and conflicting options are detected later.
fn option_error(command: &Command, argv: &[OsString]) -> Option<String> {
    let argv = expand_seed_range(argv.to_vec()).ok()?;
    let error = command
        .clone()
        // Make the positional archives an option, so that an extra argument is rejected instead of parsed as an archive.
        .mut_arg("archives", |archives| archives.long("archives"))
        .no_binary_name(true)
        .try_get_matches_from(argv)
        .err()?;
    if !matches!(
        error.kind(),
        ErrorKind::ValueValidation | ErrorKind::InvalidValue | ErrorKind::UnknownArgument
    ) {
        return None;
    }
    let text = error.to_string();
    Some(
        text.split("\n\n")
            .next()?
            .trim_start_matches("error: ")
            .to_owned(),
    )
}

/// Resolves each rule-set file in `[ID=]RELEASE,…` relative to `folder`.
fn resolve_rule_files(releases: &str, folder: &Path) -> String {
    let resolved = releases.split(',').map(|assignment| {
        let (node, file) = assignment.split_at(assignment.find('=').map_or(0, |at| at + 1));
        if is_rule_file(file) {
            format!("{node}{}", folder.join(file).display())
        } else {
            assignment.to_owned()
        }
    });
    resolved.collect::<Vec<_>>().join(",")
}

fn resolve_values(name: &str, value: &str, folder: &Path) -> Vec<OsString> {
    if value.is_empty() {
        return Vec::new();
    }
    if matches!(
        name,
        "on" | "then" | "roll" | "roll-brokers" | "start" | "with"
    ) {
        return value
            .split_whitespace()
            .map(|word| resolve_rule_files(word, folder).into())
            .collect();
    }
    // A scenario's `accept` line separates the names with spaces.
    if name == "accept" {
        let names = value.split([',', ' ', '\t']).filter(|it| !it.is_empty());
        return vec![join(names, ",").into()];
    }
    if !FILE_OPTIONS.contains(&name) {
        return vec![value.into()];
    }
    let (node, file) = match value.split_once('=') {
        Some((node, file)) if name != "config" => (format!("{node}="), file),
        _ => (String::new(), value),
    };
    let mut joined = OsString::from(node);
    joined.push::<&OsStr>(folder.join(file).as_ref());
    vec![joined]
}

#[cfg(test)]
mod tests {
    use super::name_and_value;

    #[test]
    fn the_spellings_of_stored_files_are_read() {
        assert_eq!(name_and_value("kafka 3.9.2", false), ("on", "3.9.2"));
        let expected = ("require", "rollback");
        assert_eq!(name_and_value("require way-back", true), expected);
    }
}
