//! Rules for the source that no lint checks: the size of files and functions, and text that must not be in the repository.

use std::fs;
use std::path::Path;

use syn::visit::Visit;

use crate::workspace::{files, read, root};

const MAX_FILE_LINES: usize = 500;
const MAX_FUNCTION_LINES: usize = 80;
/// The limit for a function in a test file. It is higher, because many tests contain a table of cases.
const MAX_TEST_LINES: usize = 120;

/// The relative path and the text of every Rust file.
pub(crate) fn sources() -> Vec<(String, String)> {
    let root = root();
    files(&root, &[".rs"])
        .iter()
        .map(|path| (relative_path(&root, path), read(path)))
        .collect()
}

fn relative_path(root: &Path, path: &Path) -> String {
    path.strip_prefix(root)
        .expect("a file below the root")
        .display()
        .to_string()
}

pub(crate) fn is_test_file(path: &str) -> bool {
    path.contains("tests/") || path.ends_with("/tests.rs")
}

/// Returns (first line number, line count) for each function longer than `max_lines`. A function ends at the first closing brace
/// with the same indentation.
fn long_functions(text: &str, max_lines: usize) -> Vec<(usize, usize)> {
    let lines: Vec<&str> = text.lines().collect();
    let mut too_long = Vec::new();
    for (index, line) in lines.iter().enumerate() {
        let code = line.trim_start();
        let indent = &line[..line.len() - code.len()];
        let is_function = [
            "fn ",
            "pub fn ",
            "pub(crate) fn ",
            "pub(super) fn ",
            "const fn ",
            "pub const fn ",
        ]
        .iter()
        .any(|start| code.starts_with(start));
        if !is_function || code.ends_with(';') || code.ends_with('}') {
            continue;
        }
        let end = format!("{indent}}}");
        let length = lines[index..]
            .iter()
            .position(|line| **line == end)
            .map_or(0, |last| last + 1);
        if length > max_lines {
            too_long.push((index + 1, length));
        }
    }
    too_long
}

#[test]
fn files_are_short_enough_to_read() {
    let mut too_long = Vec::new();
    for (name, text) in sources() {
        let lines = text.lines().count();
        if lines > MAX_FILE_LINES {
            too_long.push(format!("{name}: {lines} lines"));
        }
    }
    assert!(too_long.is_empty(), "too long:\n{}", too_long.join("\n"));
}

#[test]
fn functions_are_short_enough_to_read() {
    let mut too_long = Vec::new();
    for (name, text) in sources() {
        let max_lines = if is_test_file(&name) {
            MAX_TEST_LINES
        } else {
            MAX_FUNCTION_LINES
        };
        for (line, length) in long_functions(&text, max_lines) {
            too_long.push(format!("{name}:{line}: {length} lines"));
        }
    }
    assert!(
        too_long.is_empty(),
        "over {MAX_FUNCTION_LINES} lines:\n{}",
        too_long.join("\n")
    );
}

#[test]
fn a_long_function_is_detected() {
    let text = "impl X {\n    fn a() {\n        1;\n        2;\n    }\n}\nfn b() {\n}\n";
    assert_eq!(long_functions(text, 3), [(2, 4)]);
    assert_eq!(long_functions(text, 4), []);
}

/// The repository must not contain paths of the machine on which it was written, or host names of package registries.
#[test]
fn no_local_paths_or_registry_hosts() {
    let root = root();
    // The strings are split so that this file does not fail its own check.
    let forbidden = [
        "/work|/",
        "/ro|ot/",
        "/home|/",
        "crates|.io/",
        "repo1|.maven",
        "repo.mav|en.apache",
        "index.crates|.io",
        "localhost|:80",
    ]
    .map(|text| text.replace('|', ""));
    let suffixes = [
        ".rs",
        ".md",
        ".toml",
        ".scenario",
        ".py",
        ".java",
        ".sh",
        ".yml",
        ".tsv",
        ".txt",
        "run",
        "kafka-oracle",
    ];
    let mut violations = Vec::new();
    for path in files(&root, &suffixes)
        .iter()
        .chain(&files(&root.join(".ci"), &["run"]))
    {
        for (index, line) in read(path).lines().enumerate() {
            if let Some(word) = forbidden.iter().find(|word| line.contains(word.as_str())) {
                violations.push(format!(
                    "{}:{}: {word}",
                    relative_path(&root, path),
                    index + 1
                ));
            }
        }
    }
    assert!(violations.is_empty(), "{}", violations.join("\n"));
}

/// Only the `releases` crate may match on a Kafka release. Other crates must look up release-specific behaviour in its tables.
#[test]
fn only_the_releases_crate_matches_on_releases() {
    let is_arm = |line: &str| {
        let is_pattern = |text: &str| {
            let text = text.trim_start().trim_start_matches("| ");
            ["Release::V", "Release::Kip", "RuleSet::", "ReleaseLine::V"]
                .iter()
                .any(|name| text.starts_with(name))
        };
        let macro_args = line
            .split_once("matches!(")
            .and_then(|(_, rest)| rest.split_once(','));
        line.split_once("=>")
            .is_some_and(|(pattern, _)| is_pattern(pattern))
            || macro_args.is_some_and(|(_, pattern)| is_pattern(pattern))
            || line
                .split_once(" | ")
                .is_some_and(|(_, pattern)| is_pattern(pattern))
    };
    for line in [
        "ReleaseLine::V3_9 => 1,",
        "matches!(line, ReleaseLine::V3_9)",
        "    ReleaseLine::V3_9 | ReleaseLine::V4_0",
    ] {
        assert!(is_arm(line), "{line}");
    }
    let other_sources = sources()
        .into_iter()
        .filter(|(name, _)| !name.starts_with("crates/releases/") && !is_test_file(name));
    let mut violations = Vec::new();
    for (name, text) in other_sources {
        let arms = text.lines().enumerate().filter(|(_, line)| is_arm(line));
        violations.extend(arms.map(|(index, _)| format!("{name}:{}", index + 1)));
    }
    assert!(violations.is_empty(), "{}", violations.join("\n"));
}

/// Only these crates may use clocks, the environment and threads. The others are the deterministic core.
const IO_CRATES: [&str; 6] = ["terminal", "files", "campaign", "jvm", "cli", "kraftsim"];

/// Core crates must inherit `crates/clippy.toml`, which forbids nondeterminism. Only the I/O crates override it.
#[test]
fn every_crate_has_docs_and_the_right_lints() {
    let crates = root().join("crates");
    let lints = read(&crates.join("clippy.toml"));
    for forbidden in ["HashMap", "SystemTime::now", "thread::spawn", "env::var"] {
        assert!(
            lints.contains(forbidden),
            "crates/clippy.toml forbids {forbidden}"
        );
    }
    let folders = fs::read_dir(crates).expect("the crates").flatten();
    for folder in folders
        .map(|entry| entry.path())
        .filter(|path| path.is_dir())
    {
        let text = read(&folder.join("src/lib.rs"));
        assert!(
            text.starts_with("//! "),
            "{}: lib.rs opens with what the crate is",
            folder.display()
        );
        let does_io = IO_CRATES.iter().any(|name| folder.ends_with(name));
        assert_eq!(
            folder.join("clippy.toml").is_file(),
            does_io,
            "{}: a crate of the core has no lints of its own",
            folder.display()
        );
    }
}

/// Public types, and public functions with arguments, that have no doc comment. rustc's `missing_docs` would also demand one for
/// every getter and field, where it could only repeat the name.
#[derive(Default)]
struct UndocumentedItems(Vec<String>);

impl UndocumentedItems {
    fn find_in(text: &str) -> Vec<String> {
        let mut visitor = UndocumentedItems::default();
        visitor.visit_file(&syn::parse_file(text).expect("valid Rust source"));
        visitor.0
    }

    fn check(
        &mut self,
        visibility: &syn::Visibility,
        attributes: &[syn::Attribute],
        name: &syn::Ident,
    ) {
        let is_documented = attributes
            .iter()
            .any(|attribute| attribute.path().is_ident("doc"));
        if matches!(visibility, syn::Visibility::Public(_)) && !is_documented {
            self.0.push(name.to_string());
        }
    }
}

fn has_arguments(function: &syn::Signature) -> bool {
    function
        .inputs
        .iter()
        .any(|input| matches!(input, syn::FnArg::Typed(_)))
}

impl Visit<'_> for UndocumentedItems {
    fn visit_item(&mut self, item: &syn::Item) {
        match item {
            syn::Item::Struct(item) => self.check(&item.vis, &item.attrs, &item.ident),
            syn::Item::Enum(item) => self.check(&item.vis, &item.attrs, &item.ident),
            syn::Item::Trait(item) => self.check(&item.vis, &item.attrs, &item.ident),
            syn::Item::Fn(item) if has_arguments(&item.sig) => {
                self.check(&item.vis, &item.attrs, &item.sig.ident);
            }
            _ => syn::visit::visit_item(self, item),
        }
    }

    fn visit_impl_item_fn(&mut self, item: &syn::ImplItemFn) {
        if has_arguments(&item.sig) {
            self.check(&item.vis, &item.attrs, &item.sig.ident);
        }
    }
}

#[test]
fn public_types_and_functions_with_arguments_are_documented() {
    let sample =
        "#[derive(Debug)] pub struct A; impl A { pub const fn b(_: u8) {} pub fn c(&self) {} }";
    assert_eq!(UndocumentedItems::find_in(sample), ["A", "b"]);
    let mut undocumented = Vec::new();
    for (name, text) in sources().iter().filter(|(name, _)| !is_test_file(name)) {
        undocumented.extend(
            UndocumentedItems::find_in(text)
                .iter()
                .map(|item| format!("{name}: {item}")),
        );
    }
    assert!(undocumented.is_empty(), "{undocumented:#?}");
}

/// A command line of Kafka's tools that is written by hand is not run by the test with the real tools.
#[test]
fn kafka_commands_come_from_one_table() {
    let has_arguments = |line: &str| {
        let mut scripts = line
            .split("kafka-")
            .skip(1)
            .filter_map(|rest| rest.split_once(".sh "));
        scripts.any(|(name, rest)| {
            !name.contains(' ')
                && ["--", "format", "upgrade", "describe", "unregister"]
                    .iter()
                    .any(|word| rest.starts_with(word))
        })
    };
    assert!(
        has_arguments("run `kafka-topics.sh --describe`")
            && !has_arguments("with kafka-acls.sh, allow")
    );
    for (path, text) in sources() {
        if path.starts_with("crates/")
            && !is_test_file(&path)
            && !path.ends_with("/kafka_command.rs")
        {
            let mut code = text
                .lines()
                .take_while(|line| *line != "#[cfg(test)]")
                .filter(|line| !line.trim_start().starts_with("//"));
            assert_eq!(code.find(|line| has_arguments(line)), None, "{path}");
        }
    }
}
