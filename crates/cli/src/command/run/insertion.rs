//! `run --insert`: commands that are added to a scenario for one run.

use files::problems::LocatedProblem;
use files::scenarios::ScenarioText;
use scenario::{Problem, Scenario, Statement};
use terminal::Diagnosis;

use crate::printing::line_at;

/// For each line of a changed scenario, its number in the file; `None` if it is inserted. Empty if the text is that of the file.
#[derive(Clone, Default)]
pub(crate) struct FileLines(Vec<Option<usize>>);

impl FileLines {
    pub(crate) fn number(&self, line: usize) -> Option<usize> {
        self.0.get(line - 1).copied().unwrap_or(Some(line))
    }

    /// The lines of `new`, the printed form of `scenario`, whose statements have their positions in `old`.
    pub(crate) fn after_printing(&self, (scenario, old): (&Scenario, &str), new: &str) -> Self {
        let line = |text, statement: &Statement| line_at(text, statement.command.span.start);
        let Ok(printed) = scenario::parse(new) else {
            return FileLines::default();
        };
        let mut numbers = vec![None; new.lines().count()];
        for (before, after) in scenario
            .all_statements()
            .into_iter()
            .zip(printed.all_statements())
        {
            if !before.command.span.is_empty() {
                numbers[line(new, after) - 1] = self.number(line(old, before));
            }
        }
        FileLines(numbers)
    }

    /// `line 3`, or `an inserted line`.
    pub(super) fn describe(&self, line: usize) -> String {
        self.number(line)
            .map_or("an inserted line".to_owned(), |number| {
                format!("line {number}")
            })
    }

    /// `FILE:3`, or `FILE (--insert)`.
    pub(super) fn place(&self, file: &str, line: usize) -> String {
        self.number(line)
            .map_or(format!("{file} (--insert)"), |number| {
                format!("{file}:{number}")
            })
    }

    /// Attaches an error in the changed `source` to the line of the file, or to the option.
    pub(crate) fn locate(&self, source: &ScenarioText, mut problem: Problem) -> LocatedProblem {
        if self.0.is_empty() || problem.span.end == 0 {
            return LocatedProblem::new(source, problem);
        }
        let line = problem.position(&source.text).line;
        let (name, number) = self
            .number(line)
            .map_or(("--insert", 1), |number| (source.name.as_str(), number));
        // Empty lines replace the earlier ones, so that the excerpt gets the number that it has in the file.
        let earlier = source.text.split_inclusive('\n').take(line - 1);
        let start: usize = earlier.map(str::len).sum();
        let moved = |offset: usize| offset - start + number - 1;
        problem.span = moved(problem.span.start)..moved(problem.span.end);
        let excerpt = ScenarioText {
            path: source.path.clone(),
            name: name.to_owned(),
            text: "\n".repeat(number - 1) + &source.text[start..],
        };
        LocatedProblem::new(&excerpt, problem)
    }
}

/// Inserts each `;`-separated `[LINE:]COMMAND` before line `LINE`, which defaults to that of the previous command, or the end of the text.
pub(crate) fn insert(source: &mut ScenarioText, argument: &str) -> Result<FileLines, Diagnosis> {
    let line_count = source.text.lines().count();
    let mut is_quoted = false;
    let commands = argument.split(|character| {
        is_quoted ^= character == '"';
        character == ';' && !is_quoted
    });
    let (mut lines, mut line) = (Vec::new(), line_count + 1);
    for mut command in commands {
        let numbered = command
            .split_once(':')
            .and_then(|(line, rest)| Some((line.trim().parse::<usize>().ok()?, rest)));
        (line, command) = numbered.unwrap_or((line, command));
        if !(1..=line_count + 1).contains(&line) {
            let error = Diagnosis::new(format!(
                "--insert names line {line}, and the scenario has {line_count}"
            ));
            return Err(error
                .at(&source.name)
                .advice("without a number, the commands are added at the end"));
        }
        let command = command.trim();
        lines.extend(command.split('\n').map(|text| (line, None, text)));
    }
    lines.extend(
        (1..)
            .zip(source.text.lines())
            .map(|(line, text)| (line, Some(line), text)),
    );
    lines.sort_by_key(|(line, ..)| *line);
    let numbers = lines.iter().map(|(_, number, _)| *number).collect();
    source.text = lines.iter().flat_map(|(.., text)| [text, "\n"]).collect();
    Ok(FileLines(numbers))
}
