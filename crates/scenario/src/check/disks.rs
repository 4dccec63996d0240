//! Checks the commands that edit the disks of nodes.

use super::{CheckResult, Checker, reject};
use crate::action::DiskAction;
use crate::{Problem, Span, Spanned};

impl Checker {
    pub(super) fn check_disk(&mut self, disk: &DiskAction, span: &Span) -> CheckResult {
        match disk {
            DiskAction::Format(format)
                if format.with_unquoted_scram().has_doubtful_scram_user() =>
            {
                let is_open =
                    |value: &String| value.starts_with('\'') && !value[1..].ends_with('\'');
                if format.scram.iter().any(is_open) {
                    let message = "the quote before a value of `scram` is not closed";
                    return reject(span, message, "end the value with `'`, or remove the quote");
                }
                let message =
                    "a value of `scram` is neither a user name nor a value of --add-scram";
                let hint = "check its quotes, and write it like `scram alice` or `scram SCRAM-SHA-512=[name=alice,…]`";
                reject(span, message, hint)
            }
            DiskAction::Copy { name, .. } => {
                self.saved_file_names.push(name.value.clone());
                Ok(())
            }
            DiskAction::Put { name, .. } => {
                check_saved(name, &self.saved_file_names, "copy 1:FILE")
            }
            DiskAction::BackUp { name, .. } => {
                self.backup_names.push(name.value.clone());
                Ok(())
            }
            DiskAction::Restore { name, .. } => check_saved(name, &self.backup_names, "back-up 1"),
            _ => Ok(()),
        }
    }
}

/// Checks that an earlier `save_command` has saved a file or disk under `name`.
fn check_saved(name: &Spanned<String>, saved_names: &[String], save_command: &str) -> CheckResult {
    if saved_names.contains(&name.value) {
        return Ok(());
    }
    let problem = Problem::new(name.span.clone(), format!("nothing is saved as `{name}`"));
    let problem = problem.with_suggestion(format!("`{save_command} as {name}` comes first"));
    Err(problem.suggest_nearest(&name.value, saved_names.iter().map(String::as_str)))
}
