//! Interpolates the variables in a Compose definition, and normalizes the keys that have several syntaxes.

use std::collections::BTreeMap;
use std::rc::Rc;

use files::limits::MAX_CONFIG_BYTES;
use terminal::Diagnosis;

use super::merge::with_override_history;
use super::yaml::{Node, Tag, Value};
use crate::input::given::container::interpolation::{Dialect, Interpolation, printable_names};
use crate::input::given::container::variables::Lookup;

/// The size charged for a node in addition to its text. Otherwise YAML aliases could repeat empty collections without limit.
const NODE_BYTES: usize = 8;

/// Expands one service, or the top-level keys. Continues after an error, so that the caller can still tell whether a service runs Kafka.
pub(super) struct Expansion<'a> {
    lookup: &'a Lookup<'a>,
    charged_bytes: u64,
    /// The first error.
    pub(super) result: Result<(), Diagnosis>,
}

impl<'a> Expansion<'a> {
    pub(super) fn new(lookup: &'a Lookup<'a>) -> Self {
        Expansion {
            lookup,
            charged_bytes: 0,
            result: Ok(()),
        }
    }

    pub(super) fn fail(&mut self, error: Diagnosis) {
        if self.result.is_ok() {
            self.result = Err(error);
        }
    }

    pub(super) fn expand_service(&mut self, node: &Node) -> Node {
        if matches!(node.value, Value::Text(_) | Value::List(_)) {
            self.fail(node.error("a service must be a map"));
        }
        let entries = node.entries().into_iter();
        let entries = entries
            .filter(|(key, _)| !key.starts_with("x-"))
            .map(|(key, node)| {
                let node = match (key, &node.value) {
                    _ if node.tag == Tag::Reset => self.expand(node, None),
                    ("environment", Value::Map(map)) => {
                        let value = |(name, node): (&Rc<str>, _)| {
                            (name.clone(), self.expand(node, Some(name)))
                        };
                        node.with_value(Value::Map(Rc::new(map.iter().map(value).collect())))
                    }
                    ("environment" | "networks" | "depends_on", Value::List(_)) => {
                        self.list_to_map(node)
                    }
                    ("env_file" | "tmpfs", Value::Text(_)) => {
                        node.with_value(Value::List([self.expand(node, None)].into()))
                    }
                    _ => self.expand(node, None),
                };
                (key.into(), node)
            });
        node.with_value(Value::Map(Rc::new(entries.collect())))
    }

    /// Expands the variable references in a node. `variable` is the environment variable being set, whose name may mark it as a secret.
    pub(super) fn expand(&mut self, node: &Node, variable: Option<&str>) -> Node {
        self.charged_bytes += (NODE_BYTES + variable.map_or(0, str::len)) as u64;
        if self.charged_bytes > MAX_CONFIG_BYTES {
            let reason =
                format!("it expands to more than {MAX_CONFIG_BYTES} bytes, which is the limit");
            self.fail(node.error(&reason));
            return node.with_value(Value::Null);
        }
        node.with_value(match &node.value {
            // Compose drops a list or map tagged `!reset` before it expands variables.
            Value::List(_) | Value::Map(_) if node.tag == Tag::Reset => Value::Null,
            Value::Null => Value::Null,
            Value::Text(text) => return self.expand_text(node, text, variable),
            Value::List(items) => {
                Value::List(items.iter().map(|child| self.expand(child, None)).collect())
            }
            Value::Map(map) => {
                let entries = map
                    .iter()
                    .map(|(key, child)| (key.clone(), self.expand(child, None)));
                Value::Map(Rc::new(entries.collect()))
            }
        })
    }

    fn expand_text(&mut self, node: &Node, text: &str, variable: Option<&str>) -> Node {
        let mut interpolation = Interpolation::new(Dialect::Compose, self.lookup);
        let expanded = interpolation.expand(text).unwrap_or_else(|reason| {
            self.fail(node.error(&reason));
            text.to_owned()
        });
        self.charged_bytes += expanded.len().max(text.len()) as u64;
        let mut node = node.with_value(Value::Text(expanded.into()));
        let (variable, value) = match (variable, text.split_once('=')) {
            (None, Some((name, value))) if releases::secrets::mask_urls(name) == name => {
                (Some(name), value)
            }
            _ => (variable, text),
        };
        node.unset = printable_names(interpolation.unset, variable, value, &node.location());
        node
    }

    /// Converts a list of `NAME` and `NAME=value` items to a map.
    fn list_to_map(&mut self, list: &Node) -> Node {
        let mut map = BTreeMap::new();
        for item in self.expand(list, None).items() {
            let (name, value) = match item.text().map(|text| (text, text.split_once('='))) {
                Some((_, Some((name, value)))) if name.trim_end() == name => {
                    (name, Value::Text(value.into()))
                }
                Some((name, None)) if !name.contains([':', ' ']) => (name, Value::Null),
                _ => {
                    let error = item.error("this item has no name that is followed by `=`");
                    self.fail(error.expected("- NAME=value"));
                    continue;
                }
            };
            let node = with_override_history(map.get(name), item.with_value(value));
            map.insert(name.into(), node);
        }
        let mut node = list.with_value(Value::Map(Rc::new(map)));
        node.is_list = true;
        node
    }
}
