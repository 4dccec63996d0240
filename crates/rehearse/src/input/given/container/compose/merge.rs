//! How `extends` and an override file change a Compose definition (`compose-spec/compose-go`: `override/merge.go`).

use std::rc::Rc;

use super::yaml::{Node, Tag, Value};

/// Maximum number of overridden values tracked per variable or mount target, so that merging takes linear time.
pub(super) const MAX_HISTORY: usize = 64;

/// Applies `overlay` to `base`. The `!reset` and `!override` tags of `overlay` are kept, because they also apply to earlier files.
pub(super) fn merge(base: Option<&Node>, overlay: Node) -> Node {
    match base.and_then(apply_tags) {
        Some(base) => merge_value(&base, overlay, ""),
        None => overlay,
    }
}

fn merge_value(base: &Node, mut overlay: Node, key: &str) -> Node {
    if overlay.tag != Tag::None || matches!(key, "command" | "entrypoint") {
        return overlay;
    }
    let is_environment = key == "environment";
    overlay.is_list = is_environment;
    overlay.value = match (&base.value, &overlay.value) {
        (_, Value::Null) if is_environment => base.value.clone(),
        (_, Value::Null) => return base.clone(),
        (Value::List(first), Value::List(second)) => {
            Value::List(first.iter().chain(second.iter()).cloned().collect())
        }
        (Value::Map(first), Value::Map(second)) => {
            let mut map = (**first).clone();
            for (name, node) in second.iter() {
                let node = match first.get(name) {
                    Some(_) if is_environment && base.is_list && node.tag == Tag::Reset => continue,
                    // A variable without a value replaces the inherited one too.
                    inherited if is_environment => with_override_history(inherited, node.clone()),
                    Some(inherited) => merge_value(inherited, node.clone(), name),
                    None => node.clone(),
                };
                map.insert(name.clone(), node);
            }
            Value::Map(Rc::new(map))
        }
        _ => return overlay,
    };
    overlay
}

/// The value that Compose uses to detect duplicates. Text with an unset variable counts as empty.
fn deduplication_key(node: &Node) -> Option<&str> {
    let text = node.text()?;
    Some(if node.unset.is_empty() { text } else { "" })
}

/// Records in `node` the values that it overrides.
pub(super) fn with_override_history(inherited: Option<&Node>, mut node: Node) -> Node {
    if let Some(inherited) = inherited {
        let value = deduplication_key(inherited).map(Rc::from);
        node.history = [&inherited.history[..], &[value], &node.history].concat();
        node.history.truncate(MAX_HISTORY);
    }
    node
}

/// Whether a variable is set back to a previously overridden value. The specification takes the last value, but Compose 5.5
/// drops it as a duplicate. Also true if the history is full, since a repeat then cannot be ruled out.
pub(super) fn repeats_overridden_value(node: &Node) -> bool {
    let is_same = |value: &Option<Rc<str>>| value.as_deref() == deduplication_key(node);
    let mut from_first_match = node.history.iter().skip_while(|value| !is_same(value));
    node.history.len() == MAX_HISTORY || from_first_match.any(|value| !is_same(value))
}

/// Strips the tags of a definition and removes its `!reset` parts. Returns `None` if the whole node is reset.
pub(super) fn apply_tags(node: &Node) -> Option<Node> {
    apply_tags_below(Tag::None, node)
}

/// Applies tags recursively. The `parent` tag takes precedence, because Compose ignores all tags below an `!override`.
fn apply_tags_below(parent: Tag, node: &Node) -> Option<Node> {
    let tag = if parent == Tag::None {
        node.tag
    } else {
        parent
    };
    let inner = |node: &Node| apply_tags_below(tag, node);
    let value = match &node.value {
        _ if tag == Tag::Reset => return None,
        Value::List(items) => Value::List(items.iter().filter_map(inner).collect()),
        Value::Map(map) => {
            let entries = map.iter();
            let entries = entries.filter_map(|(key, node)| Some((key.clone(), inner(node)?)));
            Value::Map(Rc::new(entries.collect()))
        }
        other => other.clone(),
    };
    let mut node = node.with_value(value);
    node.tag = Tag::None;
    Some(node)
}
