//! `run --insert`: commands that are added to a scenario for one run.

use files::scenarios::ScenarioText;
use terminal::Diagnosis;

/// Adds `[LINE:]COMMAND; COMMAND…` before that line, or at the end.
pub(crate) fn insert(source: &mut ScenarioText, given: &str) -> Result<(), Diagnosis> {
    let mut lines: Vec<&str> = source.text.lines().collect();
    let numbered = given
        .split_once(':')
        .and_then(|(line, rest)| Some((line.trim().parse::<usize>().ok()?, rest)));
    let (line, commands) = numbered.unwrap_or((lines.len() + 1, given));
    if !(1..=lines.len() + 1).contains(&line) {
        let error = Diagnosis::new(format!(
            "--insert names line {line}, and the scenario has {}",
            lines.len()
        ));
        return Err(error
            .at(&source.name)
            .advice("without a number, the commands are added at the end"));
    }
    let mut is_quoted = false;
    let commands = commands.split(|letter| {
        is_quoted ^= letter == '"';
        letter == ';' && !is_quoted
    });
    lines.splice(line - 1..line - 1, commands.map(str::trim));
    source.text = lines.join("\n") + "\n";
    Ok(())
}
