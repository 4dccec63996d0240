//! [`Patch`]: compares the changed classes of a build with the baseline's, method by method.

use std::collections::{BTreeMap, BTreeSet};

use super::method_diff::{Line, MethodDiff, Position};
use super::{ChangedLine, PatchCoverage};
use crate::class_file::{Flow, Members, Method, class_name};

/// A probe in a class file. The method and the instruction are indexes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Probe {
    pub(super) file: String,
    pub(super) method: usize,
    pub(super) instruction: usize,
    pub(super) position: Position,
}

/// The build whose classes get the probes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Side {
    /// They show which changed lines it executes.
    #[default]
    Patched,
    /// They show whether the condition of a removed guard has held. Only the baseline still evaluates it.
    Baseline,
}

#[derive(Default)]
pub(crate) struct Patch {
    side: Side,
    /// Each line, and for each of its places the indexes of the probes, any of which shows it.
    lines: Vec<(ChangedLine, Vec<Vec<usize>>)>,
    unmeasured: BTreeSet<String>,
    pub(super) probes: Vec<Probe>,
    /// The content of each class file that has a probe.
    pub(super) files: BTreeMap<String, Vec<u8>>,
}

/// A method of the new class, its old version, and the name of the method that has its source.
type Pair<'a> = (usize, Option<&'a Method>, &'a str);

fn position_of(methods: &[Method], (name, descriptor): (&str, &str)) -> Option<usize> {
    methods
        .iter()
        .position(|method| method.name == name && method.descriptor == descriptor)
}

/// The `methods` that `others` lack.
fn missing<'a>(methods: &'a [Method], others: &[Method]) -> Vec<&'a Method> {
    let is_missing = |method: &&Method| {
        let other = position_of(others, (&method.name, &method.descriptor));
        method.has_own_code() && other.is_none_or(|at| others[at].code.is_empty())
    };
    methods.iter().filter(is_missing).collect()
}

/// Pairs the methods other than lambdas. A method whose parameters have changed is paired by its name, if that is unambiguous.
fn pair_methods<'a>(old: &'a [Method], new: &'a [Method]) -> Vec<Pair<'a>> {
    let (removed, added) = (missing(old, new), missing(new, old));
    let only = |methods: &[&'a Method], name: &str| {
        let mut named = methods.iter().filter(|method| method.name == name);
        named.next().copied().filter(|_| named.next().is_none())
    };
    let methods = new
        .iter()
        .enumerate()
        .filter(|(_, method)| method.has_own_code());
    let pair = |(index, method): (usize, &'a Method)| {
        let name = method.name.as_str();
        let same = position_of(old, (name, &method.descriptor)).map(|at| &old[at]);
        let changed = || only(&added, name).and(only(&removed, name));
        (index, same.or_else(changed), name)
    };
    methods.map(pair).collect()
}

/// The entries of a switch map, whose order depends on the compiler. Each is the five instructions before a goto.
fn switch_cases(class: &Members) -> BTreeSet<Vec<u64>> {
    let code = class.methods.iter().map(|method| &method.code);
    code.flat_map(|code| code.windows(6))
        .filter(|entry| entry[5].flow == Flow::Goto)
        .map(|entry| entry.iter().map(|step| step.operation).collect())
        .collect()
}

impl Patch {
    pub(crate) fn new(side: Side) -> Self {
        Patch {
            side,
            ..Patch::default()
        }
    }

    /// Adds the differences of one class. `old` is `None` if the baseline lacks it.
    pub(crate) fn add_class(&mut self, file: &str, old: Option<&[u8]>, new: Vec<u8>) {
        let class = class_name(file);
        // The name becomes a path in the cache, and a field of the plan.
        if file.contains(|c: char| c.is_control() || c == '\\')
            || file.starts_with('/')
            || file.contains("..")
        {
            return self.add_unmeasured(format!("{class}, which is not a valid name"));
        }
        let old_members = old.map_or(Some(Members::default()), Members::parse);
        let Some((old_members, members)) = old_members.zip(Members::parse(&new)) else {
            return self.add_unmeasured(format!("{class}, whose class file kraftsim cannot read"));
        };
        let probes = self.probes.len();
        self.add_members(file, &old_members, &members);
        if self.probes.len() > probes {
            let content = match (self.side, old) {
                (Side::Baseline, Some(old)) => old.to_vec(),
                _ => new,
            };
            self.files.insert(file.to_owned(), content);
        }
    }

    pub(crate) fn add_unmeasured(&mut self, change: String) {
        self.unmeasured.insert(change);
    }

    pub(super) fn add_members(&mut self, file: &str, old: &Members, new: &Members) {
        let class = class_name(file);
        if new.is_switch_map() {
            if switch_cases(old) != switch_cases(new) {
                let outer = class.rsplit_once('$').map_or(&*class, |(outer, _)| outer);
                self.add_unmeasured(format!("the cases of a switch over an enum in {outer}"));
            }
            return;
        }
        let counts = (self.lines.len(), self.unmeasured.len());
        self.add_lines(file, &class, old, new);
        self.add_removals_and_constants(&class, old, new);
        // The code that uses an added or removed member shows it, unless there is no such code.
        let is_unexplained = counts == (self.lines.len(), self.unmeasured.len());
        let is_altered =
            |(member, hash)| old.declarations.get(member).is_some_and(|old| old != hash);
        if new.declarations.iter().any(is_altered)
            || is_unexplained && old.declarations != new.declarations
        {
            self.add_unmeasured(format!("the declarations of {class}"));
        }
    }

    fn add_removals_and_constants(&mut self, class: &str, old: &Members, new: &Members) {
        for (name, value) in &new.constants {
            if old.constants.get(name).is_some_and(|old| old != value) {
                self.add_unmeasured(format!(
                    "the constant {class}.{name}, in classes that were not recompiled"
                ));
            }
        }
        // Any other method matters only to its callers, which have changed too.
        for method in missing(&old.methods, &new.methods) {
            if method.name == "<clinit>"
                || method.name != "<init>" && !method.is_private_or_static()
            {
                self.add_unmeasured(format!(
                    "the removal of {class}.{}, or a change of its parameters",
                    method.name
                ));
            }
        }
    }

    fn add_lines(&mut self, file: &str, class: &str, old: &Members, new: &Members) {
        for ((line, method), places) in changed_lines(file, (old, new), self.side) {
            let (measured, unmeasured): (Vec<_>, Vec<_>) =
                places.into_iter().partition(|place| !place.is_empty());
            if !unmeasured.is_empty() {
                let number = line
                    .number
                    .map_or_default(|number| format!(" at line {number}"));
                self.add_unmeasured(if line.is_removed {
                    format!(
                        "the branch or handler that {class}.{method} has{number} in the baseline"
                    )
                } else {
                    format!("the cases of the switch in {class}.{method}{number}")
                });
            }
            if !measured.is_empty() {
                let changed = ChangedLine {
                    class: class.to_owned(),
                    method: method.to_owned(),
                    file: new.source_file.clone(),
                    line: line.number,
                    is_removed: line.is_removed,
                    places: measured.len(),
                    reached: BTreeSet::new(),
                };
                let places = measured.into_iter().map(|place| {
                    let first = self.probes.len();
                    self.probes.extend(place);
                    (first..self.probes.len()).collect()
                });
                let places = places.collect();
                self.lines.push((changed, places));
            }
        }
    }

    /// `hits` has the indexes of the probes that were hit.
    pub(crate) fn coverage(&self, hits: &BTreeSet<usize>) -> PatchCoverage {
        let lines = self.lines.iter().map(|(line, places)| {
            let is_reached =
                |place: &usize| places[*place].iter().any(|probe| hits.contains(probe));
            ChangedLine {
                reached: (0..places.len()).filter(is_reached).collect(),
                ..line.clone()
            }
        });
        PatchCoverage {
            lines: lines.collect(),
            unmeasured: self.unmeasured.clone(),
        }
    }
}

/// The places of each changed line of a class, by line and method.
///
/// The compiler numbers lambdas, so they are paired by the instructions that create them.
fn changed_lines<'a>(
    file: &str,
    (old, new): (&'a Members, &'a Members),
    side: Side,
) -> BTreeMap<(Line, &'a str), BTreeSet<Vec<Probe>>> {
    let mut lines: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    let (mut pending, mut lambdas) = (pair_methods(&old.methods, &new.methods), BTreeSet::new());
    let absent = Method::default();
    while let Some((index, old_method, name)) = pending.pop() {
        let (method, old_method) = (&new.methods[index], old_method.unwrap_or(&absent));
        let diff = MethodDiff::new(old_method, method);
        let old_index = position_of(&old.methods, (&old_method.name, &old_method.descriptor));
        let (index, changes) = match side {
            Side::Patched => (index, diff.changes()),
            Side::Baseline => (old_index.unwrap_or_default(), diff.removed_guards()),
        };
        for (line, places) in changes {
            let probe = |(instruction, position)| Probe {
                file: file.to_owned(),
                method: index,
                instruction,
                position,
            };
            let places = places
                .into_iter()
                .map(|place| place.into_iter().map(probe).collect());
            lines.entry((line, name)).or_default().extend(places);
        }
        let lambda_at = |class: &Members, method: &Method, at: usize| {
            let (name, descriptor) = method.code[at].lambda.as_ref()?;
            position_of(&class.methods, (name, descriptor))
                .filter(|at| !class.methods[*at].code.is_empty())
        };
        for (at, old_at) in diff.alignment.old_of.iter().enumerate() {
            let old_lambda = old_at.and_then(|old_at| lambda_at(old, old_method, old_at));
            if let Some(lambda) = lambda_at(new, method, at)
                && lambdas.insert((lambda, old_lambda))
            {
                pending.push((lambda, old_lambda.map(|at| &old.methods[at]), name));
            }
        }
    }
    lines
}
