use std::collections::BTreeSet;

use super::method_diff::Position::{self, After, Before, Taken};
use super::{Patch, Side};
use crate::class_file::{Flow, Instruction, Local, Members, Method};

/// Assembles a method. Commas separate its lines, which count from `first_line`. An instruction is any word, or `load:SLOT`,
/// `store:SLOT`, `if:INDEX`, `goto:INDEX`, `switch:INDEX`, `lambda:NUMBER` or `return`.
fn method(name: &str, first_line: u16, text: &str) -> Method {
    let lines = text.split(',').zip(first_line..);
    let words =
        lines.flat_map(|(text, line)| text.split_whitespace().map(move |word| (word, line)));
    let code = words.map(|(word, line)| {
        let (operation, operand) = word.split_once(':').unwrap_or((word, "0"));
        let number: usize = operand.parse().unwrap();
        let mut digest = determinism::Digest::new();
        digest.write_bytes(operation.as_bytes());
        let mut instruction = Instruction {
            operation: digest.value(),
            line: Some(line),
            ..Instruction::default()
        };
        match operation {
            "load" => instruction.local = Some(Local::Load(number)),
            "store" => instruction.local = Some(Local::Store(number)),
            "if" => (instruction.flow, instruction.targets) = (Flow::Conditional, vec![number]),
            "goto" => (instruction.flow, instruction.targets) = (Flow::Goto, vec![number]),
            "switch" => (instruction.flow, instruction.targets) = (Flow::Switch, vec![number]),
            "lambda" => {
                instruction.lambda = Some((format!("lambda$run${number}"), "(II)V".to_owned()));
            }
            "return" => instruction.flow = Flow::Exit,
            _ => {}
        }
        instruction
    });
    Method {
        name: name.to_owned(),
        descriptor: "(II)V".to_owned(),
        access: 0,
        code: code.collect(),
    }
}

fn compare_classes(old: Vec<Method>, new: Vec<Method>) -> Patch {
    compare_on(Side::Patched, old, new)
}

fn compare_on(side: Side, old: Vec<Method>, new: Vec<Method>) -> Patch {
    let class = |methods| Members {
        methods,
        ..Members::default()
    };
    let mut patch = Patch::new(side);
    patch.add_members("a/A.class", &class(old), &class(new));
    patch
}

/// The old lines count from 1, and the new ones from 101.
fn compare(old: &str, new: &str) -> Patch {
    compare_classes(vec![method("run", 1, old)], vec![method("run", 101, new)])
}

fn lines(patch: &Patch) -> Vec<u16> {
    let lines = patch.coverage(&BTreeSet::new()).lines;
    lines.iter().filter_map(|line| line.line).collect()
}

/// The changed lines, and the instruction and position of each probe.
fn measures(patch: &Patch) -> (Vec<u16>, Vec<(usize, Position)>) {
    let probes = patch.probes.iter();
    let probes = probes.map(|probe| (probe.instruction, probe.position));
    (lines(patch), probes.collect())
}

#[test]
fn shifted_lines_jumps_and_slots_are_no_changes() {
    let old = "a store:3, load:3 if:5, b, load:3 return";
    assert!(lines(&compare(old, old)).is_empty());
    assert!(lines(&compare(old, "a, store:3 load:3 if:5 b, load:3, return")).is_empty());
    let new = "c store:3, a store:4, load:4 if:7, b, load:4 return";
    assert_eq!(lines(&compare(old, new)), [101]);
}

#[test]
fn another_variable_is_a_change() {
    for (old, new, expected) in [
        ("a, load:1 load:2 b", "a, load:2 load:1 b", &[102][..]),
        ("a store:1, load:1 b", "a store:2, load:1 b", &[101]),
        (
            "a store:3, load:3 b",
            "c store:3, a store:4, load:3 b",
            &[101, 102, 103],
        ),
    ] {
        assert_eq!(lines(&compare(old, new)), expected);
    }
}

#[test]
fn only_the_changed_operand_of_a_condition_counts() {
    let patch = compare("a if:5 b if:5, c, return", "a if:5 d if:5, c, return");
    assert_eq!(measures(&patch), (vec![101], vec![(1, After), (2, Before)]));
    let reached = |hits: &[usize]| {
        patch.coverage(&hits.iter().copied().collect()).lines[0]
            .reached
            .len()
    };
    assert_eq!([reached(&[]), reached(&[1]), reached(&[0, 1])], [0, 1, 2]);
}

#[test]
fn a_removal_is_measured_on_the_ways_into_it_and_not_at_the_next_line() {
    let at_end_of_block = compare("a if:4, b, check, c return", "a if:3, b, c return");
    assert_eq!(measures(&at_end_of_block), (vec![3], vec![(2, After)]));
    let probes = |old, new| measures(&compare(old, new)).1;
    let after_inner_block = probes(
        "a if:6, b if:5, c, check, return",
        "a if:5, b if:5, c, return",
    );
    assert_eq!(after_inner_block, [(3, Taken), (4, After)]);
    assert_eq!(probes("check, return", "return"), [(0, Before)]);
}

#[test]
fn a_removed_guard_is_measured_on_the_baseline_where_its_condition_holds() {
    let guards = |old, new| {
        let (old, new) = (method("run", 1, old), method("run", 101, new));
        measures(&compare_on(Side::Baseline, vec![old], vec![new]))
    };
    let early_exit = guards("a, bad if:4, throw, b return", "a, b return");
    assert_eq!(early_exit, (vec![2], vec![(2, After)]));
    let body_stays = guards("a, good if:4, b, return", "a, b, return");
    assert_eq!(body_stays, (vec![2], vec![(2, Taken)]));
    assert_eq!(guards("a, check, return", "a, return").1, []);
    assert_eq!(guards("a, x if:4, b, return", "a, y, b, return").1, []);
}

#[test]
fn a_removed_case_is_not_measured() {
    let patch = compare(
        "switch:3, a return, check, b return",
        "switch:3, a return, b return",
    );
    let coverage = patch.coverage(&BTreeSet::new());
    assert_eq!((coverage.lines.len(), coverage.unmeasured.len()), (0, 1));
}

#[test]
fn a_jump_with_another_target_must_go_both_ways() {
    let patch = compare("a if:3, b, c, return", "a if:4, b, c, return");
    assert_eq!(measures(&patch), (vec![101], vec![(1, After), (1, Taken)]));
}

#[test]
fn a_new_exception_handler_changes_the_lines_that_it_covers() {
    let mut new = method("run", 101, "a, b, return");
    new.code[1].handlers.push((7, 2));
    let old = method("run", 1, "a, b, return");
    assert_eq!(lines(&compare_classes(vec![old], vec![new])), [102]);
}

#[test]
fn lambdas_are_paired_by_their_use_and_not_by_their_number() {
    let class = |run, bodies: &[&str]| {
        let lambdas = bodies
            .iter()
            .zip(0..)
            .map(|(body, n)| method(&format!("lambda$run${n}"), 10 + n, body));
        lambdas.chain([method("run", 1, run)]).collect::<Vec<_>>()
    };
    let old = || class("a lambda:0, b lambda:1", &["x", "y"]);
    let added = class("c lambda:0, a lambda:1, b lambda:2", &["z", "x", "y"]);
    assert_eq!(lines(&compare_classes(old(), added)), [1, 10]);
    let swapped = compare_classes(old(), class("a lambda:0, b lambda:1", &["y", "x"]));
    assert_eq!(lines(&swapped), [10, 11]);
    assert_eq!(swapped.coverage(&BTreeSet::new()).lines[0].method, "run");
}

#[test]
fn an_added_method_is_changed_and_a_removed_one_is_not_measured() {
    let patch = compare_classes(
        vec![method("close", 1, "a")],
        vec![method("open", 5, "a, return")],
    );
    assert_eq!(lines(&patch), [5, 6]);
    assert_eq!(patch.coverage(&BTreeSet::new()).unmeasured.len(), 1);
}

#[test]
fn without_line_numbers_a_method_is_one_line() {
    let mut new = method("run", 1, "x, b, y");
    for instruction in &mut new.code {
        instruction.line = None;
    }
    let coverage = compare_classes(vec![method("run", 1, "a, b, c")], vec![new])
        .coverage(&BTreeSet::from([0]));
    let [line] = &coverage.lines[..] else {
        panic!("{coverage:?}")
    };
    assert!(line.line.is_none() && (1..line.places).contains(&line.reached.len()));
}

#[test]
fn a_switch_map_has_no_lines_and_no_order() {
    let class = |code| Members {
        declarations: [(("$SwitchMap$a$E".to_owned(), "[I".to_owned()), 0)].into(),
        methods: vec![method("<clinit>", 1, code)],
        ..Members::default()
    };
    let changes = |new| {
        let mut patch = Patch::default();
        let old = class("map A ordinal 1 put goto:0, map B ordinal 2 put goto:0");
        patch.add_members("a/A$1.class", &old, &class(new));
        let coverage = patch.coverage(&BTreeSet::new());
        (coverage.lines.len(), coverage.unmeasured.len())
    };
    let reordered = changes("map B ordinal 2 put goto:0, map A ordinal 1 put goto:0");
    let renumbered = changes("map B ordinal 1 put goto:0, map A ordinal 2 put goto:0");
    assert_eq!([reordered, renumbered], [(0, 0), (0, 1)]);
}
