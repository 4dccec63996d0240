//! Reads rule-set files: TOML files that describe a Kafka release's behaviour, and can be used wherever a release name can.

use std::path::Path;

use itertools::{Itertools as _, chain};
use releases::Release;
use scenario::rule_file::{is_rule_file, parse_rule_set, release_words};
use scenario::{LineColumn, Spanned};
use terminal::Diagnosis;

use crate::invisible::describe_invisible;
use crate::limits::{MAX_CONFIG_BYTES, MAX_SCENARIO_BYTES};
use crate::replace::folder_of;
use crate::text_file;

/// Parses a release name, or reads the rule set if `token` is the path of a `.toml` file.
pub fn release(token: &str) -> Result<Release, String> {
    if token.starts_with("jars:") {
        Err("this needs the model, whose rules and state kraftsim can read and copy; run, explore, sweep, shrink, matrix and rehearse \
             take jars as a release".to_owned())
    } else if Release::parse_jars_name(token).is_some() {
        Err("only a scenario names jars like this; an option names them as jars:DIR".to_owned())
    } else if is_rule_file(token) {
        read(Path::new(token))
    } else if let Some((first_entry, _)) = token.split_once(':')
        && Path::new(first_entry).exists()
    {
        Err(format!(
            "this is not a release; a class path begins with `jars:`, as in `jars:{token}`"
        ))
    } else {
        token
            .parse()
            .map_err(|error: releases::UnknownRelease| error.to_string())
    }
}

fn read(path: &Path) -> Result<Release, String> {
    let name = path.display();
    let text = text_file::read(path, MAX_CONFIG_BYTES)
        .map_err(|reason| format!("the rule set {name} cannot be read: {reason}"))?;
    parse_rule_set(&text).map_err(|problem| {
        let line = problem.position(&text).line;
        let invisible = describe_invisible(&text, &name.to_string());
        let mut parts = chain!([problem.message], problem.suggestion, invisible);
        format!("{name}:{line}: {}", parts.join("; "))
    })
}

/// The rule-set files that the scenario at `path` refers to, each with the release that it defines.
fn rule_files_in(text: &str, path: &Path) -> Result<Vec<(Spanned<String>, Release)>, Diagnosis> {
    let tokens = release_words(text)
        .into_iter()
        .filter(|token| is_rule_file(&token.value));
    let rule_sets = tokens.map(|token| match read(&folder_of(path).join(&token.value)) {
        Ok(release) => Ok((token, release)),
        Err(reason) => {
            let line = LineColumn::from_offset(text, token.span.start).line;
            Err(Diagnosis::new(reason).at(format!("{}:{line}", path.display())))
        }
    });
    rule_sets.collect()
}

/// Replaces each rule-set file name in a scenario with an inline rule set, so that the scenario is self-contained.
pub(crate) fn inline_rule_files(mut text: String, path: &Path) -> Result<String, Diagnosis> {
    for (token, release) in rule_files_in(&text, path)?.into_iter().rev() {
        text.replace_range(token.span, release.name());
    }
    Ok(text)
}

/// Reverses `inline_rule_files`: replaces the inline rule sets in the text `new` with the file names from the scenario at `path`.
pub fn with_file_names(new: &str, path: &Path) -> String {
    let old = text_file::read(path, MAX_SCENARIO_BYTES).unwrap_or_default();
    let files = rule_files_in(&old, path).unwrap_or_default();
    let mut new = new.to_owned();
    for token in release_words(&new).into_iter().rev() {
        if let Some((file, _)) = files.iter().find(|file| file.1.name() == token.value) {
            new.replace_range(token.span, &old[file.span.clone()]);
        }
    }
    new
}

#[test]
fn a_class_path_without_its_prefix_is_not_corrected_to_a_release() {
    assert!(release("src:4.4.0").unwrap_err().contains("jars:src:4.4.0"));
}
