//! A YAML document with line numbers, and with aliases and merge keys resolved.
//!
//! The tree is built from the parser's events, so that scalars are normalized as in Compose, and aliases share their nodes.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;

use files::invisible::describe_invisible;
use files::limits::{MAX_CONFIG_BYTES, MAX_CONFIG_DEPTH};
use files::misplaced_secret::masked_name;
use libyaml_safer::{Event, EventData, Parser, ScalarStyle};
use terminal::Diagnosis;

use super::scalar;

/// The expansion of the tag prefix `!!`.
const CORE_TAG: &str = "tag:yaml.org,2002:";

#[derive(Debug, Default)]
pub(super) struct Origin {
    pub(super) file: String,
    /// The directory against which relative paths in `file` are resolved.
    pub(super) dir: String,
    pub(super) is_loaded_by_extends: bool,
}

/// A YAML value with its source location. For a map entry, `line` is the line of the key.
#[derive(Clone, Debug)]
pub(super) struct Node {
    pub(super) origin: Rc<Origin>,
    pub(super) line: usize,
    pub(super) value: Value,
    pub(super) tag: Tag,
    /// The variables that the text refers to, but that are not set.
    pub(super) unset: Vec<String>,
    /// Whether Compose stores this map of variables as a list. `!reset` has no effect on the entries of such a list.
    pub(super) is_list: bool,
    /// The earlier values of this environment variable that were overridden, oldest first.
    pub(super) history: Vec<Option<Rc<str>>>,
    /// Number of levels below this node. Aliases can add levels that the text does not show.
    height: usize,
}

/// Compose's merge tags, `!reset` and `!override`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Tag {
    None,
    Reset,
    Override,
}

#[derive(Clone, Debug)]
pub(super) enum Value {
    Null,
    Text(Rc<str>),
    List(Rc<[Node]>),
    Map(Rc<BTreeMap<Rc<str>, Node>>),
}

impl Node {
    pub(super) fn with_value(&self, value: Value) -> Node {
        Node {
            value,
            ..self.clone()
        }
    }

    pub(super) fn location(&self) -> String {
        format!("{}:{}", self.origin.file, self.line)
    }

    pub(super) fn error(&self, reason: &str) -> Diagnosis {
        Diagnosis::new(format!("the Compose file cannot be used: {reason}")).at(self.location())
    }

    /// Describes the key of this node for a report. A key that does not look like a Compose key is omitted, as it may be a secret.
    pub(super) fn describe_key(&self, key: &str) -> String {
        if key
            .bytes()
            .all(|byte| byte.is_ascii_lowercase() || b"_.".contains(&byte))
        {
            format!("`{}` in {}", masked_name(key), self.location())
        } else {
            format!("the key in {}", self.location())
        }
    }

    /// The value of a key. Unlike [`Self::get`], it also returns a null value.
    pub(super) fn entry(&self, key: &str) -> Option<&Node> {
        match &self.value {
            Value::Map(map) => map.get(key),
            _ => None,
        }
    }

    pub(super) fn get(&self, key: &str) -> Option<&Node> {
        self.entry(key)
            .filter(|node| !matches!(node.value, Value::Null))
    }

    pub(super) fn text(&self) -> Option<&str> {
        match &self.value {
            Value::Text(text) => Some(text),
            _ => None,
        }
    }

    /// The items of a list. Any other value counts as a list of one.
    pub(super) fn items(&self) -> &[Node] {
        match &self.value {
            Value::List(items) => items,
            _ => std::slice::from_ref(self),
        }
    }

    /// The entries of a map in the order of their lines.
    pub(super) fn entries(&self) -> Vec<(&str, &Node)> {
        let Value::Map(map) = &self.value else {
            return Vec::new();
        };
        let mut entries: Vec<_> = map.iter().map(|(key, node)| (&**key, node)).collect();
        entries.sort_by_key(|(_, node)| node.line);
        entries
    }
}

pub(super) fn parse(origin: Origin, text: &str) -> Result<Vec<Node>, Diagnosis> {
    let origin = Rc::new(origin);
    parse_documents(&origin, text).map_err(|error| {
        let invisible = describe_invisible(text, &origin.file);
        invisible.into_iter().fold(error, Diagnosis::found)
    })
}

fn parse_documents(origin: &Rc<Origin>, text: &str) -> Result<Vec<Node>, Diagnosis> {
    // The parser needs a line break after a block scalar.
    let text = format!("{text}\n");
    let mut events = Parser::new();
    events.set_input(text.as_bytes());
    let mut loader = Loader {
        origin,
        events,
        line: 1,
        anchors: BTreeMap::new(),
        merged_entries: 0,
    };
    let mut documents = Vec::new();
    while let Some(root) = loader.next_node(0)? {
        match root.value {
            Value::Null => {}
            Value::Map(_) if documents.len() < MAX_CONFIG_DEPTH => documents.push(root),
            Value::Map(_) => {
                let reason =
                    format!("it has more than {MAX_CONFIG_DEPTH} documents, which is the limit");
                return Err(root.error(&reason));
            }
            _ => return Err(root.error("a map with `services` is expected here")),
        }
    }
    Ok(documents)
}

struct Loader<'a> {
    origin: &'a Rc<Origin>,
    events: Parser<&'a [u8]>,
    /// The line of the last event.
    line: usize,
    anchors: BTreeMap<String, Node>,
    /// The number of entries copied by merge keys (`<<`), for the size limit.
    merged_entries: u64,
}

impl Loader<'_> {
    fn error(&self, line: usize, reason: &str) -> Diagnosis {
        Diagnosis::new(format!("the Compose file cannot be read: {reason}"))
            .at(format!("{}:{line}", self.origin.file))
    }

    fn check_depth(&self, line: usize, depth: usize) -> Result<(), Diagnosis> {
        if depth > MAX_CONFIG_DEPTH {
            let reason =
                format!("it is nested more than {MAX_CONFIG_DEPTH} deep, which is the limit");
            return Err(self.error(line, &reason));
        }
        Ok(())
    }

    fn next_event(&mut self) -> Result<Option<Event>, Diagnosis> {
        // The parser panics if a comma follows a tag, as in `[!a, b]`.
        let next = catch_unwind(AssertUnwindSafe(|| self.events.next()));
        let next = next
            .map_err(|_| self.error(self.line, "invalid YAML; quote values that begin with `!`"))?;
        next.transpose().map_err(|error| {
            let line = error
                .problem_mark()
                .map_or(self.line, |mark| mark.line as usize + 1);
            self.error(line, error.problem())
                .expected("YAML, indented with spaces")
        })
    }

    fn parse_tag(&self, event: &EventData) -> Result<Tag, Diagnosis> {
        let (EventData::Scalar { tag: Some(tag), .. }
        | EventData::SequenceStart { tag: Some(tag), .. }
        | EventData::MappingStart { tag: Some(tag), .. }) = event
        else {
            return Ok(Tag::None);
        };
        match (tag.as_str(), tag.strip_prefix(CORE_TAG)) {
            ("!reset", _) => Ok(Tag::Reset),
            ("!override", _) => Ok(Tag::Override),
            (_, Some("str" | "int" | "float" | "bool" | "null" | "seq" | "map")) => Ok(Tag::None),
            _ => Err(self.error(
                self.line,
                "this tag is not supported; quote values that begin with `!`",
            )),
        }
    }

    /// The next node; `None` at the end of a collection or of the file.
    fn next_node(&mut self, depth: usize) -> Result<Option<Node>, Diagnosis> {
        while let Some(event) = self.next_event()? {
            let line = event.start_mark.line as usize + 1;
            self.line = line;
            self.check_depth(line, depth)?;
            let tag = self.parse_tag(&event.data)?;
            let (value, anchor) = match event.data {
                EventData::Scalar {
                    value,
                    style,
                    anchor,
                    tag,
                    ..
                } => {
                    // Whether the scalar may be a number, a boolean, a time or null, rather than always a string.
                    let is_typed = match tag.as_deref().and_then(|tag| tag.strip_prefix(CORE_TAG)) {
                        Some(kind) => kind != "str",
                        None => style == ScalarStyle::Plain && tag.is_none(),
                    };
                    if is_typed && scalar::is_not_finite(&value) {
                        return Err(self.error(line, "this number is not finite; quote it"));
                    }
                    let text = if is_typed {
                        scalar::resolve(&value)
                    } else {
                        Some(value)
                    };
                    let value = text.map_or(Value::Null, |text| Value::Text(text.into()));
                    (value, anchor)
                }
                EventData::SequenceStart { anchor, .. } => {
                    let items = std::iter::from_fn(|| self.next_node(depth + 1).transpose());
                    (Value::List(items.collect::<Result<_, _>>()?), anchor)
                }
                EventData::MappingStart { anchor, .. } => (self.parse_map(depth + 1, tag)?, anchor),
                EventData::Alias { anchor } => {
                    let reason = "an alias refers to itself, or to no earlier anchor";
                    let node = self.anchors.get(&anchor).cloned();
                    return node.map(Some).ok_or_else(|| self.error(line, reason));
                }
                EventData::SequenceEnd | EventData::MappingEnd | EventData::StreamEnd => break,
                _ => continue,
            };
            let child_height = match &value {
                Value::List(items) => items.iter().map(|node| node.height).max(),
                Value::Map(map) => map.values().map(|node| node.height).max(),
                Value::Null | Value::Text(_) => None,
            };
            let height = child_height.map_or(0, |child_height| child_height + 1);
            self.check_depth(line, height)?;
            let node = Node {
                origin: self.origin.clone(),
                line,
                value,
                tag,
                unset: Vec::new(),
                is_list: false,
                history: Vec::new(),
                height,
            };
            self.anchors.extend(anchor.map(|name| (name, node.clone())));
            return Ok(Some(node));
        }
        Ok(None)
    }

    fn parse_map(&mut self, depth: usize, map_tag: Tag) -> Result<Value, Diagnosis> {
        let (mut map, mut merges) = (BTreeMap::new(), Vec::new());
        while let Some(key) = self.next_node(depth)? {
            let line = key.line;
            let (Value::Text(key), Some(node)) = (key.value, self.next_node(depth)?) else {
                return Err(self.error(line, "a key is not text; is this an unfilled template?"));
            };
            if &*key == "<<" {
                merges.push(node);
            } else if let Some(first) = map.insert(key.clone(), Node { line, ..node }) {
                let key = masked_name(&key);
                let reason = format!("`{key}` is already set in line {}", first.line);
                return Err(self.error(line, &reason));
            }
        }
        // A map's own keys win over merged ones, and earlier merges over later ones.
        for merge in merges.iter().flat_map(Node::items) {
            let Value::Map(entries) = &merge.value else {
                return Err(self.error(merge.line, "`<<` can merge only maps"));
            };
            self.merged_entries += entries.len() as u64 + 1;
            if self.merged_entries > MAX_CONFIG_BYTES {
                let reason =
                    format!("it merges more than {MAX_CONFIG_BYTES} entries, which is the limit");
                return Err(self.error(merge.line, &reason));
            }
            for (key, node) in entries.iter() {
                let entry = map.entry(key.clone()).or_insert_with(|| node.clone());
                // Compose removes a key tagged `!reset` before it applies `<<`, so the merged value takes its place.
                if entry.tag == Tag::Reset && node.tag != Tag::Reset && map_tag == Tag::None {
                    entry.clone_from(node);
                    entry.tag = Tag::Override;
                }
            }
        }
        Ok(Value::Map(Rc::new(map)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<Node, Diagnosis> {
        let origin = Origin {
            file: "f".to_owned(),
            ..Origin::default()
        };
        Ok(super::parse(origin, text)?.remove(0))
    }

    #[test]
    fn explicit_keys_and_earlier_merges_take_precedence() {
        let root =
            parse("a: &a {x: 1, y: 1}\nb: &b {y: 2, z: 02}\nc:\n  x: 3\n  <<: [*a, *b]\n").unwrap();
        let entries = root.get("c").unwrap().entries();
        let entries = entries
            .iter()
            .map(|(key, node)| (*key, node.text().unwrap(), node.line));
        assert_eq!(
            entries.collect::<Vec<_>>(),
            [("y", "1", 1), ("z", "2", 2), ("x", "3", 4)]
        );
    }

    #[test]
    fn brackets_and_quotes_may_close_in_the_column_of_their_key() {
        let root = parse("s:\n  a: [\n    '1',\n  ]\n  b: \"x\n  \"\n  c: |\n    y").unwrap();
        assert_eq!(root.get("s").unwrap().entries().len(), 3);
    }

    #[test]
    fn invalid_recursive_and_deeply_nested_documents_are_rejected() {
        for (text, reason) in [
            ("a: 1\na: 2", "already set in line 1"),
            ("a: &a [*a]", "refers to itself"),
            ("a: 1\n---\nb", "f:3"),
            ("a: !secret", "tag"),
            ("a: [!b, c]", "f:1"),
            ("<<: 1", "only maps"),
            (&"- ".repeat(100), "the limit"),
        ] {
            let error = parse(text).unwrap_err().to_string();
            assert!(error.contains(reason), "{error}");
        }
    }
}
