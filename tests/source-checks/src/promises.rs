//! The compiler keeps a release's rules from a promise, because no `Fact` leads to them. This closes the ways around its input.

use crate::workspace::{files, read, root};

/// What a promise must not name: the crate with the rules, the events and views that carry them, and the trait that receives those.
const FORBIDDEN: [&str; 8] = [
    "releases::",
    "Observed::",
    "Observed<",
    "Inspection",
    "NodeView",
    "Dialect",
    ".replays",
    "Checker for",
];

fn forbidden_names(text: &str) -> Vec<&'static str> {
    let product = text.split("#[cfg(test)]").next().unwrap_or_default();
    let code: Vec<&str> = product
        .lines()
        .filter(|line| !line.trim_start().starts_with("//"))
        .collect();
    FORBIDDEN
        .into_iter()
        .filter(|name| code.iter().any(|line| line.contains(name)))
        .collect()
}

#[test]
fn no_promise_can_reach_the_rules_of_a_release() {
    let paths = files(&root().join("crates/invariants/src/promise"), &[".rs"]);
    assert!(paths.len() > 20);
    for path in paths.iter().filter(|path| !path.ends_with("tests.rs")) {
        assert_eq!(forbidden_names(&read(path)), [""; 0], "{}", path.display());
    }
}

#[test]
fn a_promise_that_names_the_rules_is_detected() {
    assert_eq!(
        forbidden_names("use releases::Rules;\n// Observed\n#[cfg(test)]\nNodeView"),
        ["releases::"]
    );
}
