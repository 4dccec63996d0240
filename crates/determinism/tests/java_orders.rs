//! Compares the iteration orders of Java's collections with those of a real JVM (`JavaOrders.java` recorded them).

use determinism::java::{
    ConcurrentTable, HashTable, hash_all, hash_bool, hash_long, hash_string, hash_uuid,
    sort_as_immutable_set,
};

const RECORDED: &str = include_str!("java_orders.txt");

/// The `hashCode()` of a key that is an `Integer` or a `String`.
fn hash(key: &&str) -> i32 {
    key.parse().unwrap_or_else(|_| hash_string(key))
}

fn items(text: &str) -> Vec<&str> {
    text.split(',').filter(|item| !item.is_empty()).collect()
}

fn sorted<'a>(table: HashTable, items: &[&'a str]) -> Vec<&'a str> {
    let mut items = items.to_vec();
    table.sort(&mut items, hash);
    items
}

/// The order of `Set.of` in a JVM whose randomized iteration begins one step from slot `start`, towards higher slots if `is_upward`.
fn set_of_order<'a>(items: &[&'a str], start: usize, is_upward: bool) -> Vec<&'a str> {
    let slots = items.len() * 2;
    let mut table = vec![None; slots];
    let mut downward = items.to_vec();
    sort_as_immutable_set(&mut downward, hash);
    // `sort_as_immutable_set` does not expose its table, so rebuild the table, in the order of insertion.
    for item in items {
        let mut slot = hash(item).rem_euclid(slots as i32) as usize;
        while table[slot].is_some() {
            slot = (slot + 1) % slots;
        }
        table[slot] = Some(*item);
    }
    let from_the_end: Vec<&str> = table.iter().rev().flatten().copied().collect();
    assert_eq!(downward, from_the_end);
    let stride = if is_upward { 1 } else { slots - 1 };
    let slot = |step: usize| (start + stride * step) % slots;
    (1..=slots).filter_map(|step| table[slot(step)]).collect()
}

fn hashes(items: &[&str], hash: impl Fn(&str) -> i32) -> Vec<String> {
    items.iter().map(|item| hash(item).to_string()).collect()
}

fn parse_long(text: &str) -> i64 {
    text.parse().expect("a long was printed")
}

fn parse_uuid(text: &str) -> [u8; 16] {
    u128::from_str_radix(&text.replace('-', ""), 16)
        .expect("a uuid was printed")
        .to_be_bytes()
}

#[test]
fn iteration_orders_match_the_jvm() {
    let mut kinds = std::collections::BTreeSet::new();
    for line in RECORDED.lines() {
        let fields: Vec<&str> = line.split('\t').collect();
        let (kind, argument) = (fields[0], fields[1].parse::<i32>().unwrap());
        let (inputs, expected) = (items(fields[2]), items(fields[3]));
        let actual = match kind {
            "new" => sorted(HashTable::new(), &inputs),
            "capacity" => sorted(HashTable::with_capacity(argument as usize), &inputs),
            "copy" => sorted(HashTable::copy_of_map(inputs.len()), &inputs),
            "collection" => sorted(HashTable::copy_of_collection(inputs.len()), &inputs),
            "concurrent" => {
                let mut table = ConcurrentTable::new();
                for key in &inputs {
                    table.insert(hash(key), *key);
                }
                table.iter().copied().collect()
            }
            "set-up" | "set-down" => set_of_order(&inputs, argument as usize, kind == "set-up"),
            "uuid" | "long" | "bool" => {
                let actual = match kind {
                    "uuid" => hashes(&inputs, |text| hash_uuid(&parse_uuid(text))),
                    "long" => hashes(&inputs, |text| hash_long(parse_long(text))),
                    _ => hashes(&inputs, |text| hash_bool(text == "true")),
                };
                assert_eq!(actual, expected, "{kind}");
                expected.clone()
            }
            "list" => {
                let all = inputs.iter().map(|text| hash_long(parse_long(text)));
                assert_eq!(hash_all(all), argument);
                expected.clone()
            }
            other => panic!("{other}"),
        };
        assert_eq!(actual, expected, "{line}");
        kinds.insert(kind);
    }
    assert!(kinds.len() >= 9, "{kinds:?}");
}

#[test]
fn strings_hash_by_utf_16_units() {
    assert_eq!(hash_string("metadata.version"), 1_098_778_905);
    assert_eq!(hash_string("\u{1F600}"), 0xd83d * 31 + 0xde00);
}

#[test]
fn colliding_keys_keep_insertion_order_until_the_table_grows() {
    let mut names = ["a", "q"];
    HashTable::new().sort(&mut names, hash);
    assert_eq!(
        names,
        ["a", "q"],
        "hashes 97 and 113 collide with 16 buckets"
    );
    names.reverse();
    HashTable::new().grown_to_fit(13).sort(&mut names, hash);
    assert_eq!(names, ["a", "q"], "no collision with 32 buckets");
}
