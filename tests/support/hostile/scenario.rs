//! Generates fuzz inputs by mutating the tokens of real scenario lines.

use std::fmt::Write as _;
use std::sync::LazyLock;

use super::Sampler;
use crate::repository::{files, root};

/// (The distinct command lines of the repository's scenarios, the distinct words in those lines).
static CORPUS: LazyLock<(Vec<String>, Vec<String>)> = LazyLock::new(|| {
    let mut lines = Vec::new();
    for path in files(&root().join("simulations"), &[".scenario"]) {
        let text = std::fs::read_to_string(&path).expect("a scenario can be read");
        let commands = text.lines().map(str::trim);
        let commands = commands.filter(|line| !line.is_empty() && !line.starts_with(['#', '|']));
        // Skip `write`, which reads a recording, and lines with long durations (`10s`, `30s`, …). Other tests cover both.
        let fast_commands =
            commands.filter(|line| !line.starts_with("write ") && !line.contains("0s"));
        lines.extend(fast_commands.map(str::to_owned));
    }
    lines.sort_unstable();
    lines.dedup();
    let mut words: Vec<String> = lines
        .iter()
        .flat_map(|line| line.split_whitespace().map(str::to_owned))
        .collect();
    words.sort_unstable();
    words.dedup();
    (lines, words)
});

const EDGE_CASE_TOKENS: [&str; 22] = [
    "-1",
    "0",
    "99999999999999999999",
    "2147483648",
    "\"",
    "\"\"",
    "|",
    "#",
    "1:../../x",
    "9223372036854775807",
    "18446744073709551615",
    "999999999h",
    "0us",
    "1.5us",
    "*",
    "é\u{202e}",
    "\u{1b}[2J",
    "repeat 3",
    "end",
    "when active",
    "at 1s",
    "4294967295",
];

/// Generates a scenario, which usually begins with a valid cluster declaration.
pub fn scenario(sampler: &mut Sampler<'_>) -> String {
    let (lines, words) = &*CORPUS;
    let mut text = String::new();
    if !sampler.one_in(16) {
        text.push_str("controllers 1 2 3\nset 1 controller.quorum.election.timeout.ms 200\n");
        let setup: &&str = sampler.pick(&["", "format all\n", "format all\nstart all\nrun 1s\n"]);
        text.push_str(setup);
    }
    for _ in 0..sampler.below(16) {
        let mut line: Vec<&str> = sampler.pick(lines).split(' ').collect();
        for _ in 0..sampler.below(3) {
            let index = sampler.below(line.len());
            let word = match sampler.below(3) {
                0 => *sampler.pick(&EDGE_CASE_TOKENS),
                _ => sampler.pick(words).as_str(),
            };
            match sampler.below(4) {
                0 => line.insert(index, word),
                1 if line.len() > 1 => drop(line.remove(index)),
                _ => line[index] = word,
            }
        }
        writeln!(text, "{}", line.join(" ")).expect("writing to a String cannot fail");
    }
    text
}
