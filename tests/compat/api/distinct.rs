//! Merges the frozen uses of the API, most of which are the same in every release.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

/// Each statement of a function after the first begins like this.
const NEXT_STATEMENT: &str = "\n        ";

/// Rust code that has each use and each example of the frozen `files` once, and the imports of the last file.
pub(crate) fn distinct_uses(files: &[String]) -> String {
    let mut imports = Vec::new();
    let mut examples = BTreeSet::new();
    let mut uses: BTreeMap<(String, &str), BTreeSet<String>> = BTreeMap::new();
    for file in files {
        imports.clear();
        let mut sections = file.split("\npub mod ");
        // With this separator, each use is one line.
        let code = sections
            .next()
            .unwrap_or_default()
            .replace(NEXT_STATEMENT, "\t");
        examples.extend(sections.map(str::trim_end));
        for line in code
            .lines()
            .filter(|line| !["const _: () = {", "};"].contains(line))
        {
            let single = line
                .strip_prefix("const _: () = ")
                .and_then(|rest| rest.strip_suffix(';'));
            if let Some(block) = single.or(line.strip_prefix("    ")) {
                let (start, parts, end) = split(block);
                uses.entry((start.to_owned(), end))
                    .or_default()
                    .extend(parts);
            } else {
                imports.push(line.to_owned());
            }
        }
    }
    let mut code = imports.join("\n");
    for ((start, end), parts) in uses {
        let parts: Vec<String> = parts.into_iter().collect();
        let _ = write!(
            code,
            "\nconst _: () = {start}{}{end};",
            parts.join(NEXT_STATEMENT)
        );
    }
    for (index, example) in examples.into_iter().enumerate() {
        let _ = write!(code, "\nmod example_{index} {{ pub mod {example} }}");
    }
    code
}

/// The beginning of a block, its parts that compile without each other, and its end. `earlier.py` splits in the same way.
fn split(block: &str) -> (&str, Vec<String>, &'static str) {
    let around = |opening: &str, end: &'static str| {
        let (start, rest) = block.split_at(block.find(opening)? + opening.len());
        Some((start, rest.strip_suffix(end)?, end))
    };
    if let Some((start, names, end)) = around("::{", "}; }").filter(|_| block.starts_with("{ use "))
    {
        let names = names.split(", ").filter(|name| !name.is_empty());
        (start, names.map(|name| format!("{name},")).collect(), end)
    } else if let Some((start, body, end)) = around(") { ", " } }")
        && start.contains("(mut v: ")
    {
        (start, body.split('\t').map(str::to_owned).collect(), end)
    } else {
        (block, Vec::new(), "")
    }
}
