//! `run --insert`: commands that are added to a scenario for one run.

use files::scenarios::ScenarioText;
use terminal::Diagnosis;

/// Inserts each `;`-separated `[LINE:]COMMAND` before line `LINE`, which defaults to that of the previous command, or the end of the text.
pub(crate) fn insert(source: &mut ScenarioText, argument: &str) -> Result<(), Diagnosis> {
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
        lines.push((line, command.trim()));
    }
    lines.extend((1..).zip(source.text.lines()));
    lines.sort_by_key(|(line, _)| *line);
    source.text = lines.iter().flat_map(|(_, text)| [text, "\n"]).collect();
    Ok(())
}
