//! Runs all examples in `README.md`, in `tests/scenarios/commands.md` and on the pages of `docs/`. The output must match.
//!
//! A ```` ```scenario ```` block is a scenario, with or without its output. A ```` ```console ```` block
//! contains command lines after `$ kraftsim`, each with its standard output. A line `…` stands for any number of
//! lines. The commands of a page run in a new folder, with `simulations` and the files that the page tells its reader to save.
//!
//! `UPDATE_EXPECT=1 cargo test-full scenario_pages` regenerates all blocks without `…`.
#![cfg(feature = "full-tests")]

#[allow(unreachable_pub, reason = "the manual shows this program")]
mod cluster_example;
#[allow(unreachable_pub, reason = "it is written as a user's program")]
mod environment_example;

use std::fs;
use std::path::{Path, PathBuf};

use kraftsim::Exit;
use kraftsim_tests::repository;
use regex_lite::Regex;

use crate::support::run_captured;

const SCENARIO_LANGUAGE_PAGES: [&str; 2] = ["tests/scenarios/commands.md", "docs/brokers.md"];

/// The first words of every scenario command. Each must have an example in `SCENARIO_LANGUAGE_PAGES`.
const COMMANDS: [&str; 88] = [
    "admin ",
    "try ",
    "refused ",
    "roll ",
    "make-leader ",
    "environment lan",
    "environment ideal",
    "brokers ",
    "start-broker ",
    "stop-broker ",
    "version ",
    "connection errors",
    "title ",
    "shows ",
    "seed ",
    "controllers ",
    "observers ",
    "release ",
    "quorum dynamic",
    "random delays",
    "wire ",
    "set ",
    "unset ",
    "clock ",
    "with ",
    "without ",
    "format ",
    "load ",
    "copy ",
    "put ",
    "remove ",
    "truncate ",
    "corrupt ",
    "wipe ",
    "swap ",
    "clone ",
    "start ",
    "stop ",
    "crash ",
    "disarm ",
    "lose-unsynced ",
    "restart ",
    "pause ",
    "resume ",
    "upgrade ",
    "run ",
    "run until ",
    "run while ",
    "at ",
    "after step ",
    "when ",
    "repeat ",
    "end",
    "cut ",
    "isolate ",
    "split ",
    "repair ",
    "heal",
    "delay ",
    "drop ",
    "add-voter ",
    "remove-voter ",
    "upgrade-feature ",
    "downgrade-feature ",
    "register-brokers ",
    "files ",
    "log ",
    "quorum",
    "image ",
    "diff ",
    "callbacks ",
    "timeline",
    "versions ",
    "expect ",
    "never ",
    "expect source ",
    "expect requests-completed",
    "expect records ",
    "expect file ",
    "expect same-log ",
    "expect same-image ",
    "expect bootstrap-records ",
    "expect running ",
    "expect no down ",
    "expect ready ",
    "expect voter ",
    "expect no non-voter ",
    "expect advanced ",
];

struct Block {
    kind: &'static str,
    byte_range: std::ops::Range<usize>,
    text: String,
}

fn blocks(page: &str) -> Vec<Block> {
    let mut blocks = Vec::new();
    for kind in ["scenario", "console"] {
        let fence = format!("\n```{kind}\n");
        let mut from = 0;
        while let Some(offset) = page[from..].find(&fence) {
            let start = from + offset + fence.len();
            let end = start + page[start..].find("\n```\n").expect("a block has an end") + 1;
            blocks.push(Block {
                kind,
                byte_range: start..end,
                text: page[start..end].to_owned(),
            });
            from = end;
        }
    }
    blocks.sort_by_key(|block| block.byte_range.start);
    blocks
}

/// Runs a scenario block in `docs/`, so that relative paths resolve. Returns the result and the block with updated output.
fn check_scenario(block: &Block, number: usize) -> (Result<(), String>, String) {
    let path = repository::root().join(format!(
        "docs/.example-{}-{number}.scenario",
        std::process::id()
    ));
    let file = TempFile::new(&path, &block.text);
    let (exit, out, err) = run_captured(&["run", &file.name()]);
    let result = if exit == Exit::Success {
        Ok(())
    } else {
        Err(format!("{out}{err}"))
    };
    if block.text.contains("\n|") {
        let _ = run_captured(&["run", "--bless", &file.name()]);
    }
    (result, fs::read_to_string(&path).expect("just written"))
}

struct TempFile(PathBuf);

impl TempFile {
    fn new(path: &Path, text: &str) -> Self {
        fs::write(path, text).expect("docs can be written");
        TempFile(path.to_owned())
    }

    fn name(&self) -> String {
        self.0.display().to_string()
    }
}

impl Drop for TempFile {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.0);
    }
}

/// Runs the command lines of a block. Returns the result and the block with updated output. Output with `…` is not updated.
fn check_console(block: &Block) -> (Result<(), String>, String) {
    let (mut result, mut updated) = (Ok(()), String::new());
    for part in block.text.split("$ kraftsim ").skip(1) {
        let (line, documented) = part.split_once('\n').unwrap_or((part, ""));
        let args: Vec<&str> = line.split_whitespace().collect();
        let (_, out, _) = run_captured(&args);
        let has_no_ellipsis = !documented.lines().any(|line| line == "…");
        let new_text = if has_no_ellipsis { &out } else { documented };
        updated = format!("{updated}$ kraftsim {line}\n{new_text}")
            .trim_end()
            .to_owned()
            + "\n";
        if !output_matches(documented.trim_end(), out.trim_end()) {
            result = Err(format!("`kraftsim {line}` prints\n{out}"));
        }
    }
    (result, updated)
}

/// Whether `documented` matches `printed`. A line `…` matches any lines, and differences in spacing are ignored.
fn output_matches(documented: &str, printed: &str) -> bool {
    let lines = |text: &str| -> Vec<String> {
        let normalize = |line: &str| line.split_whitespace().collect::<Vec<_>>().join(" ");
        text.lines().map(normalize).collect()
    };
    let (documented, printed) = (lines(documented), lines(printed));
    lines_match(&documented, &printed)
}

fn lines_match(documented: &[String], printed: &[String]) -> bool {
    match documented.split_first() {
        None => printed.is_empty(),
        Some((line, rest)) if line == "…" => {
            (0..=printed.len()).any(|skip| lines_match(rest, &printed[skip..]))
        }
        Some((line, rest)) => printed
            .split_first()
            .is_some_and(|(first, tail)| first == line && lines_match(rest, tail)),
    }
}

/// Creates `folder` and makes it the working directory. Links `simulations` into the folder, and writes a file for each code block
/// that follows "Save this as `NAME`:".
fn enter_folder(folder: &Path, page: &str) -> std::io::Result<()> {
    fs::create_dir(folder)?;
    std::env::set_current_dir(folder)?;
    std::os::unix::fs::symlink(repository::root().join("simulations"), "simulations")?;
    let save_pattern = Regex::new(r"(?s)Save this as `([^`]+)`:\n\n```[a-z]+\n(.*?)```");
    for file in save_pattern
        .expect("the pattern is valid")
        .captures_iter(page)
    {
        fs::write(&file[1], &file[2])?;
    }
    Ok(())
}

#[test]
fn every_example_prints_what_its_page_shows() {
    let original_dir = std::env::current_dir().unwrap();
    let folders = tempfile::tempdir().unwrap();
    let update = std::env::var_os("UPDATE_EXPECT").is_some();
    let mut errors = Vec::new();
    let mut pages = repository::files(&repository::root().join("docs"), &[".md"]);
    pages.push(repository::root().join("README.md"));
    pages.push(repository::root().join("tests/scenarios/commands.md"));
    for (index, path) in pages.into_iter().enumerate() {
        let name = path.display();
        let page = fs::read_to_string(&path).unwrap();
        enter_folder(&folders.path().join(index.to_string()), &page).unwrap();
        let mut updated = page.clone();
        for (number, block) in blocks(&page).into_iter().enumerate() {
            let line = page[..block.byte_range.start].lines().count();
            let (result, updated_block) = if block.kind == "console" {
                check_console(&block)
            } else {
                check_scenario(&block, number)
            };
            if update {
                // Earlier replacements may have moved the block, but its distance from the end of the page is unchanged.
                let shift = |offset| updated.len() - (page.len() - offset);
                let span = shift(block.byte_range.start)..shift(block.byte_range.end);
                updated.replace_range(span, &updated_block);
            }
            // Output with `…` is not renewed, so its difference is an error even then.
            if let Err(error) = result
                && (!update || block.text.contains("\n…\n"))
            {
                errors.push(format!("{name}:{line}: {error}"));
            }
        }
        if updated != page {
            fs::write(&path, updated).unwrap();
        }
    }
    std::env::set_current_dir(original_dir).unwrap();
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

#[test]
fn the_rust_examples_are_code_that_runs() {
    cluster_example::main().unwrap();
    environment_example::main().unwrap();
    let read = |name: &str| fs::read_to_string(repository::root().join(name)).unwrap();
    let page = read("docs/library.md")
        + &read("docs/upgrade-properties.md")
        + &read("docs/guides/upgrade-properties.md");
    let sources = [
        "tests/system/scenario_pages/cluster_example.rs",
        "crates/kraftsim/tests/it/first_property.rs",
        "crates/kraftsim/examples/upgrade_property.rs",
    ];
    assert_eq!(page.matches("```rust\n").count(), sources.len());
    for name in sources {
        let source = read(name);
        let code = &source[source.find("use ").unwrap()..];
        assert!(page.contains(&format!("```rust\n{code}```\n")), "{name}");
    }
}

#[test]
fn every_command_has_an_example() {
    let page = SCENARIO_LANGUAGE_PAGES
        .map(|page| fs::read_to_string(repository::root().join(page)).unwrap())
        .concat();
    let examples: Vec<String> = blocks(&page).into_iter().map(|block| block.text).collect();
    let lines: Vec<&str> = examples
        .iter()
        .flat_map(|text| text.lines())
        .map(str::trim_start)
        .collect();
    for command in COMMANDS {
        let mut variants = lines.iter().flat_map(|line| {
            [
                *line,
                line.trim_start_matches("try "),
                line.trim_start_matches("admin "),
            ]
        });
        let documented = variants.any(|line| format!("{line} ").starts_with(command));
        assert!(
            documented,
            "`{command}` has no example on {SCENARIO_LANGUAGE_PAGES:?}"
        );
    }
}

#[test]
fn every_doc_is_listed_in_summary_md() {
    let docs = repository::root().join("docs");
    let summary = fs::read_to_string(docs.join("SUMMARY.md")).unwrap();
    let pages = repository::files(&docs, &[".md"]).into_iter();
    let unlisted_pages: Vec<PathBuf> = pages
        .filter_map(|page| Some(page.strip_prefix(&docs).ok()?.to_owned()))
        .filter(|page| !summary.contains(&format!("]({})", page.display())))
        .collect();
    assert_eq!(unlisted_pages, [PathBuf::from("SUMMARY.md")]);
}
