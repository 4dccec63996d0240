//! Only the readers of stored files know kraftsim's history. No other code has a branch or a name for an earlier release.

use crate::hygiene::{is_test_file, sources};

/// The readers that are not modules named `old`.
const READERS: [&str; 1] = ["crates/campaign/src/profile_file.rs"];

/// Each kind of history, with the texts that give it away.
const SIGNS: [(&str, &[&str]); 3] = [
    ("a module for old names", &["mod compat", "compat::"]),
    ("a deprecated item", &["#[deprecated"]),
    (
        "a hidden alias",
        &[
            "(alias = ",
            " alias = \"",
            "(aliases = ",
            " aliases = [",
            ".alias(",
            ".aliases(",
            "short_alias",
        ],
    ),
];

fn is_reader(path: &str) -> bool {
    path.ends_with("/old.rs") || path.contains("/old/") || READERS.contains(&path)
}

/// Whether the line has a version such as 0.1.3. Kafka's own versions that begin with 0 are 0.7 and later.
fn names_a_release(line: &str) -> bool {
    let mut numbers = line.split(|c: char| !c.is_ascii_digit() && c != '.');
    numbers.any(|number| {
        let parts: Vec<&str> = number.trim_end_matches('.').split('.').collect();
        matches!(parts[..], ["0", "1" | "2", _])
    })
}

/// Whether the line names an older version of the language, or compares a scenario's version with a number.
fn names_a_language(line: &str) -> bool {
    let is_compared =
        line.contains("earlier_version(") && line.contains(|c: char| c.is_ascii_digit());
    is_compared
        || (0..6).any(|number| {
            let texts = [
                format!("\"version {number}\\n"),
                format!("Declaration::Version({number}"),
                format!("is_version_{number}"),
            ];
            texts.iter().any(|text| line.contains(text))
        })
}

/// Each line that knows the history, as its number and what it has. Comments count too, but inline tests do not.
fn findings(text: &str) -> Vec<(usize, &'static str)> {
    let product = text
        .split("#[cfg(test)]\nmod tests {")
        .next()
        .unwrap_or(text);
    let (mut found, mut previous) = (Vec::new(), "");
    for (number, line) in (1..).zip(product.lines().map(str::trim)) {
        let padded = format!(" {line}");
        let signs = SIGNS
            .iter()
            .filter(|(_, texts)| texts.iter().any(|text| padded.contains(text)));
        found.extend(signs.map(|(kind, _)| (number, *kind)));
        let is_renaming =
            line.starts_with("pub type ") || line.starts_with("pub use ") && line.contains(" as ");
        for (is_found, kind) in [
            (names_a_release(line), "a release of kraftsim"),
            (names_a_language(line), "a version of the language"),
            (
                previous == "#[doc(hidden)]" && is_renaming,
                "a hidden alias",
            ),
        ] {
            found.extend(is_found.then_some((number, kind)));
        }
        previous = line;
    }
    found
}

#[test]
fn only_the_readers_of_stored_files_know_an_earlier_release() {
    let (sources, mut found) = (sources(), Vec::new());
    for reader in READERS {
        assert!(sources.iter().any(|(path, _)| path == reader), "{reader}");
    }
    for (path, text) in sources {
        if path.split(['/', '.']).any(|name| name == "compat") {
            found.push(format!("{path}: a module for old names"));
        }
        let is_test = is_test_file(&path) || path.ends_with("_tests.rs");
        if path.starts_with("crates/") && !is_test && !is_reader(&path) {
            let lines = findings(&text).into_iter();
            found.extend(lines.map(|(line, kind)| format!("{path}:{line}: {kind}")));
        }
    }
    assert!(
        found.is_empty(),
        "delete this, or move it to a module named `old` if a stored file needs it:\n{}",
        found.join("\n")
    );
}

#[test]
fn each_kind_of_history_is_detected() {
    for text in [
        "if written_by == \"0.1.4\" {",
        "// As in kraftsim 0.1.1.",
        "mod compat;",
        "#[deprecated(note = \"use b\")]",
        "#[arg(long, alias = \"on\")]",
        "#[serde(alias = \"held\")]",
        "#[doc(hidden)]\npub use a::B as C;",
        "#[doc(hidden)]\npub type A = B;",
        "if old::earlier_version(scenario) < Some(3) {",
        "Declaration::Version(1) => true,",
        "format!(\"version 3\\n{text}\")",
    ] {
        assert_eq!(findings(text).len(), 1, "{text}");
    }
    let harmless = "\"127.0.1.1\" Kafka 0.10.2, 4.0.1\n#[arg(visible_alias = \"a\")]\n#[cfg(test)]\nmod tests {\n0.1.4\n}";
    assert_eq!(findings(harmless), []);
}
