//! Only `compat` knows which release of kraftsim could find a violation. Any other code that did could let that decide a verdict.

use crate::hygiene::{is_test_file, sources};

/// The names through which code learns the age of a check, or gets only a part of the violations.
const FORBIDDEN: [&str; 15] = [
    "is_hashed",
    "unhashed",
    "overlooked_",
    "was_overlooked",
    "was_always_reported",
    "former_rule",
    "::FormerRule",
    "::SymptomOverlooked",
    "Age::",
    "aged_violations",
    "released_violations",
    "invariants().violations()",
    "summary.exits",
    "summary().exits",
    "Judgement::of(",
];

/// The numbers of the lines that use one of these names, apart from comments and inline tests.
fn uses(text: &str) -> Vec<usize> {
    let product = text
        .split("#[cfg(test)]\nmod tests {")
        .next()
        .unwrap_or(text);
    let is_use = |line: &str| {
        !line.trim_start().starts_with("//") && FORBIDDEN.iter().any(|name| line.contains(name))
    };
    let lines = (1..).zip(product.lines());
    lines
        .filter(|(_, line)| is_use(line))
        .map(|(number, _)| number)
        .collect()
}

#[test]
fn only_compat_knows_the_age_of_a_check() {
    let mut found = Vec::new();
    for (path, text) in sources() {
        let is_compat = path.contains("/compat/") || path.ends_with("/compat.rs");
        if path.starts_with("crates/")
            && !is_compat
            && !is_test_file(&path)
            && !path.ends_with("_tests.rs")
        {
            found.extend(uses(&text).iter().map(|line| format!("{path}:{line}")));
        }
    }
    assert!(
        found.is_empty(),
        "use the whole list of violations, or move this to `compat`:\n{}",
        found.join("\n")
    );
}

#[test]
fn a_filter_by_age_is_detected() {
    let text = "// is_hashed\nlist.retain(|entry| entry.is_hashed());\n#[cfg(test)]\nmod tests {\nis_hashed\n}";
    assert_eq!(uses(text), [2]);
}
