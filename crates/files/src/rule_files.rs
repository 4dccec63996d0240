//! Reads the rule-set files that options and scenarios name instead of a release.

use std::path::Path;

use releases::Release;
use scenario::rule_file::{is_rule_file, release_words, rule_set};
use scenario::{Place, Spanned};
use terminal::Diagnosis;

use crate::limits::{MAX_CONFIG_BYTES, MAX_SCENARIO_BYTES};
use crate::replace::folder_of;
use crate::text_file;

/// A release by its name, or the rule set in a `.toml` file.
pub fn release(word: &str) -> Result<Release, String> {
    if word.starts_with("jars:") {
        Err("this needs the model, whose rules and state kraftsim can read and copy; run, explore, sweep, shrink, matrix and rehearse \
             take jars as a release".to_owned())
    } else if Release::with_jars_suffix(word).is_some() {
        Err("only a scenario names jars like this; an option names them as jars:DIR".to_owned())
    } else if is_rule_file(word) {
        read(Path::new(word))
    } else {
        word.parse()
            .map_err(|error: releases::UnknownRelease| error.to_string())
    }
}

fn read(path: &Path) -> Result<Release, String> {
    let name = path.display();
    let text = text_file::read(path, MAX_CONFIG_BYTES)
        .map_err(|why| format!("the rule set {name} cannot be read: {why}"))?;
    rule_set(&text).map_err(|problem| {
        let hint = problem.suggestion.as_ref().map(|hint| format!("; {hint}"));
        format!(
            "{name}:{}: {}{}",
            problem.place(&text).line,
            problem.message,
            hint.unwrap_or_default()
        )
    })
}

/// The files that the scenario at `path` names, each with its rule set.
fn named_in(text: &str, path: &Path) -> Result<Vec<(Spanned<String>, Release)>, Diagnosis> {
    let words = release_words(text)
        .into_iter()
        .filter(|word| is_rule_file(&word.value));
    let rule_sets = words.map(|word| match read(&folder_of(path).join(&word.value)) {
        Ok(release) => Ok((word, release)),
        Err(why) => Err(Diagnosis::new(why).at(format!(
            "{}:{}",
            path.display(),
            Place::of(text, word.span.start).line
        ))),
    });
    rule_sets.collect()
}

/// The text of a scenario with each rule-set file replaced by the name that lists its rules. It then runs without those files.
pub(crate) fn inlined(mut text: String, path: &Path) -> Result<String, Diagnosis> {
    for (word, release) in named_in(&text, path)?.into_iter().rev() {
        text.replace_range(word.span, release.name());
    }
    Ok(text)
}

/// Replaces the inlined rule sets in `new` with the rule file names that the scenario at `path` uses.
pub fn with_file_names(new: &str, path: &Path) -> String {
    let old = text_file::read(path, MAX_SCENARIO_BYTES).unwrap_or_default();
    let (files, mut new) = (named_in(&old, path).unwrap_or_default(), new.to_owned());
    for word in release_words(&new).into_iter().rev() {
        if let Some((file, _)) = files
            .iter()
            .find(|(_, release)| release.name() == word.value)
        {
            new.replace_range(word.span, &old[file.span.clone()]);
        }
    }
    new
}
