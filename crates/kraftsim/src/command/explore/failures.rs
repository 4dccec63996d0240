//! A folder for each distinct failure: the shortest scenario that shows it, and everything to look into it.

use std::io;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use simulator::describe::counted;
use simulator::search::{Failure, Given, Shrunk, known_bugs, one_by_one, shrink};

use super::arguments::ExploreArgs;
use super::as_scenario;
use super::summary::{FailingSeeds, Summary};
use crate::command::run::report::RunReport;
use crate::command::run::viewed::{PAGE_NAME, page};
use crate::command::shrink::{report_of, with_progress};
use crate::console::Tone;
use crate::jobs::{Jobs, until_interrupted};
use crate::new_folder::{NewFolder, WriteError};
use crate::{Console, Diagnosis};

/// The name of the shortest scenario.
const SHRUNK_NAME: &str = "shrunk.scenario";
/// The longest name of a folder.
const LONGEST_NAME: usize = 60;

/// A failure, and what was found out about it.
pub(super) struct KeptFailure {
    failure: Failure,
    seeds: FailingSeeds,
    folder: PathBuf,
    /// `None` if the folder exists already: it is not changed.
    written: Option<WrittenFailure>,
}

struct WrittenFailure {
    commands: usize,
    /// The known bugs that cause it; `None` if Ctrl-C ended the search for them.
    bugs: Option<Vec<&'static str>>,
    /// The run of the shortest scenario, if `--report` needs it.
    run: Option<RunReport>,
}

/// Shrinks each distinct failure and writes it to its folder. After Ctrl-C, the failures are written as they are.
pub(super) fn keep(
    args: &ExploreArgs,
    summary: &Summary,
    jobs: &Jobs,
) -> Result<Vec<KeptFailure>, Diagnosis> {
    let mut kept: Vec<KeptFailure> = Vec::new();
    let count = summary.distinct.len();
    for (at, (failure, seeds)) in summary.distinct.iter().enumerate() {
        let mut name = name_of(failure);
        let is_known = |name: &str| args.failures.join(name).join(SHRUNK_NAME).is_file();
        let is_other = |name: &str| {
            let folder = args.failures.join(name);
            kept.iter().any(|one| one.folder == folder)
                || (folder.symlink_metadata().is_ok() && !is_known(name))
        };
        if is_other(&name) {
            name = format!("{name}-{}", seeds.earliest.seed);
        }
        let folder = args.failures.join(&name);
        let written = if is_known(&name) {
            None
        } else {
            let what = format!(
                "failure {} of {count}, {}: looking for a shorter scenario",
                at + 1,
                failure.id
            );
            Some(write(args, (failure, seeds), &name, (jobs, &what))?)
        };
        kept.push(KeptFailure {
            failure: failure.clone(),
            seeds: seeds.clone(),
            folder,
            written,
        });
    }
    Ok(kept)
}

/// The invariant, and the words of the place: `Q-1-the-voter-set-at-offset-has-new-members`.
fn name_of(failure: &Failure) -> String {
    let place = failure.place.to_ascii_lowercase();
    let words = place.split(|c: char| !c.is_ascii_alphanumeric());
    let mut name = failure.id.to_owned();
    for word in words.filter(|word| !word.is_empty()) {
        if name.len() + 1 + word.len() > LONGEST_NAME {
            break;
        }
        name = format!("{name}-{word}");
    }
    name
}

/// The run of the earliest seed, its shortest scenario, and the run of this scenario.
fn shortened(
    args: &ExploreArgs,
    seeds: &FailingSeeds,
    (jobs, what): (&Jobs, &str),
) -> Result<(RunReport, Shrunk, RunReport), Diagnosis> {
    let outcome = &seeds.earliest;
    let original = as_scenario::run_as_scenario(args, outcome)?;
    let given = Given::new();
    let (scenario, effort) = (outcome.scenario(), args.effort.effort);
    let mut shrunk = with_progress(&scenario, &given, jobs, effort, what);
    if jobs.interrupted() && !matches!(shrunk, Ok(Some(_))) {
        shrunk = shrink(&scenario, &given, &one_by_one, 0);
    }
    let shrunk = shrunk.ok().flatten().ok_or_else(|| {
        Diagnosis::new(format!("seed {} does not fail as a scenario", outcome.seed))
            .advice("this is a defect of kraftsim: please report it with the command that you ran")
    })?;
    let report = report_of(&shrunk, &original.source)?;
    Ok((original, shrunk, report))
}

/// The runs for a page: the shortest scenario of each distinct failure, or the last seed if all held.
pub(super) fn runs_to_show(
    args: &ExploreArgs,
    summary: &Summary,
    kept: Vec<KeptFailure>,
    jobs: &Jobs,
) -> Result<Vec<RunReport>, Diagnosis> {
    if summary.distinct.is_empty() {
        let last = summary.last.iter();
        return last
            .map(|outcome| as_scenario::run_as_scenario(args, outcome))
            .collect();
    }
    // `keep` has returned the failures in the same order, or none of them.
    let mut known = kept.into_iter().map(|one| one.written?.run);
    let runs = summary.distinct.iter().map(|(failure, seeds)| {
        let (id, seed) = (failure.id, seeds.earliest.seed);
        let what = format!("{id}: looking for a shorter scenario");
        let mut run = match known.next().flatten() {
            Some(run) => run,
            None => shortened(args, seeds, (jobs, &what))?.2,
        };
        let count = counted(seeds.count, "seed");
        run.outcome.title = Some(format!(
            "{id} is violated in {count}, for example seed {seed}"
        ));
        run.source.name = format!("{id}-{seed}.scenario");
        Ok(run)
    });
    runs.collect()
}

fn write(
    args: &ExploreArgs,
    (failure, seeds): (&Failure, &FailingSeeds),
    name: &str,
    (jobs, what): (&Jobs, &str),
) -> Result<WrittenFailure, Diagnosis> {
    let (original, shrunk, mut report) = shortened(args, seeds, (jobs, what))?;
    SHRUNK_NAME.clone_into(&mut report.source.name);
    let bugs = until_interrupted(|| known_bugs(&shrunk.scenario, failure, &Given::new()));
    let bugs = bugs.into_iter().map(|bug| bug.id).collect();
    let mut written = WrittenFailure {
        commands: shrunk.commands,
        bugs: Some(bugs).filter(|_| !jobs.interrupted()),
        run: None,
    };
    let summary = document(args, seeds, (&shrunk, &written));
    write_files(&args.failures, name, (&original, &report), &summary).map_err(|error| {
        Diagnosis::new("a failure cannot be written")
            .at(args.failures.display().to_string())
            .found(error.to_string())
            .advice("name another folder with --failures, or write none with --no-failures")
    })?;
    written.run = args.report.is_some().then_some(report);
    Ok(written)
}

fn write_files(
    parent: &Path,
    name: &str,
    (original, shrunk): (&RunReport, &RunReport),
    summary: &Value,
) -> Result<(), WriteError> {
    NewFolder::create_filled(parent, name, |folder| {
        folder.file("original.scenario", original.blessed().as_bytes())?;
        folder.file(SHRUNK_NAME, shrunk.blessed().as_bytes())?;
        folder.file("events.txt", events(shrunk).as_bytes())?;
        folder.file(PAGE_NAME, &page(std::slice::from_ref(shrunk)))?;
        folder.file("failure.json", format!("{summary:#}\n").as_bytes())
    })
}

/// A line for each event that led to the violation.
fn events(shrunk: &RunReport) -> String {
    let lines = shrunk.cause_lines().into_iter();
    lines.map(|line| line + "\n").collect()
}

fn document(
    args: &ExploreArgs,
    seeds: &FailingSeeds,
    (shrunk, written): (&Shrunk, &WrittenFailure),
) -> Value {
    let again = |seed: &u64| args.again(&args.releases(), &args.selection(), *seed);
    json!({
        "violation": crate::json::violation(&shrunk.violation),
        "known_bugs": written.bugs,
        "profile": args.profile.name(),
        "kafka": args.releases(),
        "failing_seeds": seeds.count,
        "seeds": seeds.seeds,
        "original_seed": seeds.earliest.seed,
        "commands_before": shrunk.commands_before,
        "commands": shrunk.commands,
        "again": seeds.seeds.iter().map(again).collect::<Vec<_>>(),
    })
}

impl KeptFailure {
    pub(super) fn document(&self) -> Value {
        json!({
            "id": self.failure.id,
            "place": self.failure.place,
            "seeds": self.seeds.count,
            "folder": self.folder.display().to_string(),
            "existed": self.written.is_none(),
            "commands": self.written.as_ref().map(|written| written.commands),
            "known_bugs": self.written.as_ref().map(|written| &written.bugs),
        })
    }

    fn print(&self, console: &mut Console) -> io::Result<()> {
        let count = counted(self.seeds.count, "seed");
        let heading = console.paint(Tone::Bad, &format!("{}, {count}", self.failure.id));
        let what = match &self.written {
            None => "this folder exists already and was not changed".to_owned(),
            Some(WrittenFailure { commands, bugs, .. }) => {
                let commands = counted(*commands as u64, "command");
                match bugs.as_deref() {
                    None => format!("not compared with known bugs, {commands}"),
                    Some([]) => format!("no known bug, {commands}"),
                    Some(bugs) => format!("this is {}, {commands}", bugs.join(", ")),
                }
            }
        };
        writeln!(console.out, "{heading}: {what}")?;
        let file = self.folder.join(SHRUNK_NAME);
        if file.exists() {
            writeln!(console.out, "  kraftsim run {}", file.display())?;
        }
        if self
            .written
            .as_ref()
            .is_some_and(|written| written.bugs.is_none())
        {
            writeln!(
                console.out,
                "  interrupted; to go on: kraftsim shrink {}",
                file.display()
            )?;
        }
        Ok(())
    }
}

/// Prints a failure a line, and the command that shows it.
pub(super) fn print(console: &mut Console, kept: &[KeptFailure]) -> io::Result<()> {
    if !kept.is_empty() {
        writeln!(console.out)?;
    }
    kept.iter().try_for_each(|failure| failure.print(console))
}

#[cfg(test)]
mod tests {
    use super::{Failure, name_of};

    #[test]
    fn a_folder_has_the_words_of_the_place() {
        let failure = Failure {
            id: "Q-1",
            place: "the voter set at offset # has # new members and lacks # of the one at offset #"
                .to_owned(),
        };
        assert_eq!(
            name_of(&failure),
            "Q-1-the-voter-set-at-offset-has-new-members-and-lacks-of-the"
        );
    }
}
