//! Generates fuzz inputs for `kraftsim drive` by mutating real schedules (lists of JSON commands).

use std::sync::LazyLock;

use serde_json::{Value, json};

use super::Sampler;
use crate::repository::{files, root};

/// The commands of the schedules in the repository: (`init` commands, all other commands).
static CORPUS: LazyLock<(Vec<Value>, Vec<Value>)> = LazyLock::new(|| {
    let mut paths = files(&root().join("oracle/schedules"), &[".jsonl"]);
    paths.extend(files(
        &root().join("tests/kafka-recordings/samples/schedules"),
        &[".jsonl"],
    ));
    let texts = paths.iter().map(std::fs::read_to_string);
    let texts = texts.map(|text| text.expect("a schedule can be read"));
    let lines: Vec<Value> = texts
        .flat_map(|text| {
            let lines = text.lines().take(400);
            let commands = lines.filter_map(|line| serde_json::from_str(line).ok());
            commands.collect::<Vec<Value>>()
        })
        .filter(|line| line["cmd"].is_string())
        .collect();
    lines.into_iter().partition(|line| line["cmd"] == "init")
});

fn edge_case_value(sampler: &mut Sampler<'_>) -> Value {
    let values = [
        json!(null),
        json!(true),
        json!(-1),
        json!(0),
        json!(1.5),
        json!(1e308),
        json!(i64::MAX),
        json!(i64::MIN),
        json!(u64::MAX),
        json!(i32::MIN),
        json!(""),
        json!("x"),
        json!("1"),
        json!("\u{1b}[2J"),
        json!([]),
        json!({}),
        json!([[[[1]]]]),
        json!([1, 2, 3, 1]),
        json!({"1": [0], "x": 3}),
        json!("AAAA"),
        json!("FETCH"),
    ];
    sampler.pick(&values).clone()
}

/// Replaces, adds or removes one value at a random position.
fn mutate(sampler: &mut Sampler<'_>, value: &mut Value) {
    if sampler.one_in(3) {
        *value = edge_case_value(sampler);
        return;
    }
    match value {
        Value::Object(fields) if !fields.is_empty() => {
            let names: Vec<String> = fields.keys().cloned().collect();
            let name = sampler.pick(&names).clone();
            if sampler.one_in(6) {
                fields.remove(&name);
            } else if let Some(field) = fields.get_mut(&name) {
                mutate(sampler, field);
            }
        }
        Value::Array(items) if !items.is_empty() => {
            let index = sampler.below(items.len());
            mutate(sampler, &mut items[index]);
        }
        other => *other = edge_case_value(sampler),
    }
}

/// Replaces a long `run` duration by 100 ms to keep fuzzing fast. Extreme values (1e9 ms or more) remain as edge cases.
fn shorten_run(line: &mut Value) {
    for key in ["ms", "step"] {
        if line["cmd"] == "run"
            && let Some(ms) = line[key].as_f64()
            && (5_000.0..1e9).contains(&ms)
        {
            line[key] = json!(100);
        }
    }
}

/// Generates the JSON lines of a mutated schedule.
pub fn schedule(sampler: &mut Sampler<'_>) -> Vec<String> {
    let (inits, others) = &*CORPUS;
    let mut lines = vec![sampler.pick(inits).clone()];
    if sampler.one_in(4) {
        mutate(sampler, &mut lines[0]);
    }
    lines.push(json!({"cmd": "run", "ms": 2000, "step": 50}));
    for _ in 0..sampler.below(12) {
        let mut line = sampler.pick(others).clone();
        for _ in 0..sampler.below(3) {
            mutate(sampler, &mut line);
        }
        shorten_run(&mut line);
        lines.push(line);
    }
    let mut lines: Vec<String> = lines.iter().map(Value::to_string).collect();
    if sampler.one_in(4) {
        let raw = String::from_utf8_lossy(sampler.take_bytes(64)).into_owned();
        let index = sampler.below(lines.len());
        lines.insert(index, raw.replace(['\n', '\r'], " "));
    }
    lines
}
