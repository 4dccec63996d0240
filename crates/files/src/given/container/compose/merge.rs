//! How `extends` and an override file change a definition (`compose-spec/compose-go`: `override/merge.go`).

use std::rc::Rc;

use super::yaml::{Node, Tag, Value};

/// Applies `over` to `base`. The tags of `over` stay, because they also apply to the files before this one.
pub(super) fn merge(base: Option<Node>, over: Node) -> Node {
    match base.as_ref().and_then(settled) {
        Some(base) => merged(&base, over, ""),
        None => over,
    }
}

fn merged(base: &Node, mut over: Node, key: &str) -> Node {
    if over.tag != Tag::None || matches!(key, "command" | "entrypoint") {
        return over;
    }
    over.value = match (&base.value, &over.value) {
        (_, Value::Null) => return base.clone(),
        (Value::List(first), Value::List(second)) => {
            Value::List(first.iter().chain(second.iter()).cloned().collect())
        }
        (Value::Map(first), Value::Map(second)) => {
            let mut map = (**first).clone();
            for (name, node) in second.iter() {
                // A variable without a value replaces the inherited one too.
                let node = match first.get(name).filter(|_| key != "environment") {
                    Some(inherited) => merged(inherited, node.clone(), name),
                    None => node.clone(),
                };
                map.insert(name.clone(), node);
            }
            Value::Map(Rc::new(map))
        }
        _ => return over,
    };
    over
}

/// A definition without tags, and without the parts that `!reset` removes.
pub(super) fn settled(node: &Node) -> Option<Node> {
    let value = match &node.value {
        _ if node.tag == Tag::Reset => return None,
        Value::List(items) => Value::List(items.iter().filter_map(settled).collect()),
        Value::Map(map) => {
            let entries = map.iter();
            let entries = entries.filter_map(|(key, node)| Some((key.clone(), settled(node)?)));
            Value::Map(Rc::new(entries.collect()))
        }
        other => other.clone(),
    };
    let mut node = node.with(value);
    node.tag = Tag::None;
    Some(node)
}
