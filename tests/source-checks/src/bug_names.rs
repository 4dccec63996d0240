//! Product code refers to a known bug by its constant, so that the compiler checks every table that lists it.

use crate::hygiene::{is_test_file, sources};

/// The name that this line of a `known_bugs!` table declares, with its quotes.
fn declared_name(line: &str) -> Option<&str> {
    let (constant, name) = line.trim().strip_suffix(" {")?.split_once(" = ")?;
    (name.trim_matches('"').replace('-', "_") == constant).then_some(name)
}

/// The numbers of the lines that have one of `names` as a string literal, apart from declarations, comments and inline tests.
fn literal_uses(text: &str, names: &[&str]) -> Vec<usize> {
    let product = text
        .split("#[cfg(test)]\nmod tests {")
        .next()
        .unwrap_or(text);
    let is_use = |line: &str| {
        !line.trim_start().starts_with("//")
            && declared_name(line).is_none()
            && names.iter().any(|name| line.contains(name))
    };
    let lines = (1..).zip(product.lines());
    lines
        .filter(|(_, line)| is_use(line))
        .map(|(number, _)| number)
        .collect()
}

#[test]
fn a_bug_name_is_a_string_only_in_its_declaration() {
    let mut sources = sources();
    sources.retain(|(path, _)| {
        path.starts_with("crates/") && !is_test_file(path) && !path.ends_with("_tests.rs")
    });
    let tables = sources
        .iter()
        .filter(|(path, _)| path.starts_with("crates/releases/"));
    let names: Vec<&str> = tables
        .flat_map(|(_, text)| text.lines().filter_map(declared_name))
        .collect();
    assert!(
        names.contains(&"\"KAFKA-20839\""),
        "no declarations were found"
    );
    let mut uses = Vec::new();
    for (path, text) in &sources {
        uses.extend(
            literal_uses(text, &names)
                .iter()
                .map(|line| format!("{path}:{line}")),
        );
    }
    assert!(
        uses.is_empty(),
        "use the constant of `KnownBug`:\n{}",
        uses.join("\n")
    );
}

#[test]
fn a_table_with_a_name_as_its_key_is_detected() {
    let text = "A_1 = \"A-1\" {\n// \"A-1\"\nconst T: &[&str] = &[\"A-1\"];\n#[cfg(test)]\nmod tests {\n\"A-1\"\n}";
    assert_eq!(literal_uses(text, &["\"A-1\""]), [3]);
}
