//! The values that `--vary` gives to [parameters](crate::parameters), and their combinations.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use determinism::Time;
use itertools::Itertools;
use records::feature::{FeatureTable, ReleaseLine};
use releases::Release;

use crate::limits::MAX_COMBINATIONS;
use crate::verbs::network::{parts_per_million, percentage};
use crate::{Problem, duration};

/// A range of times or shares without a step is split into this many.
const DEFAULT_STEPS: u64 = 10;

/// The values of one parameter, as in `from=3.9.2,4.1.2`, or of several that change together, as in `old/new=3.9.2/4.0.2,4.3.1/4.4.0`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Axis {
    pub names: Vec<String>,
    /// Each entry has one value for each name.
    pub values: Vec<Vec<String>>,
    /// Whether the values are those of one range, so that the first and the last describe any neighbours.
    pub is_range: bool,
}

fn error(message: impl Into<String>, advice: &str) -> Problem {
    Problem::new(0..0, message).with_suggestion(advice)
}

fn too_many() -> Problem {
    let message = format!("there are more than {MAX_COMBINATIONS} combinations");
    error(message, "give fewer values, or a step, as in 100..900:100")
}

impl FromStr for Axis {
    type Err = Problem;

    fn from_str(text: &str) -> Result<Self, Problem> {
        let example = "write NAME=VALUE,VALUE or NAME=FIRST..LAST";
        let (names, list) = (text.split_once('='))
            .ok_or_else(|| error("the name or the values are missing", example))?;
        let name = |name: &str| name.trim().trim_start_matches('$').to_owned();
        let names: Vec<String> = names.split('/').map(name).collect();
        let (mut values, mut is_range) = (Vec::new(), false);
        for item in list.split(',').map(str::trim) {
            let parts = item.splitn(names.len(), '/').map(str::trim);
            let parts: Vec<String> = parts.map(str::to_owned).collect();
            if parts.len() < names.len() || parts.iter().any(String::is_empty) {
                let message = format!("a value of `{}` is missing", names.join("/"));
                return Err(error(message, example));
            }
            if item.contains(char::is_control) {
                return Err(error("a value is one line of text", example));
            }
            match range(item)?.filter(|_| names.len() == 1) {
                Some(range) => {
                    is_range = !list.contains(',');
                    values.extend(range.into_iter().map(|value| vec![value]));
                }
                None => values.push(parts),
            }
            if values.len() > MAX_COMBINATIONS {
                return Err(too_many());
            }
        }
        let mut seen = BTreeSet::new();
        values.retain(|value| seen.insert(value.clone()));
        Ok(Axis {
            names,
            values,
            is_range,
        })
    }
}

/// The values from `FIRST..LAST[:STEP]`, both included; `None` if the text is no range.
fn range(text: &str) -> Result<Option<Vec<String>>, Problem> {
    let is_range = text.starts_with(|c: char| c.is_ascii_digit());
    let Some((first, rest)) = text.split_once("..").filter(|_| is_range) else {
        return Ok(None);
    };
    let rest = rest.trim_start_matches('=');
    let (last, step) =
        (rest.split_once(':')).map_or((rest, None), |(last, step)| (last, Some(step)));
    let time = |text| duration::parse(text).ok().map(Time::as_micros);
    let share = |text| parts_per_million(text).map(u64::from);
    let default_step = |first, last: u64| Some((last.saturating_sub(first) / DEFAULT_STEPS).max(1));
    let values = if let (Ok(first), Ok(last)) = (first.parse(), last.parse()) {
        let step = step.map_or(Some(1), |step| step.parse().ok());
        steps(first, last, step)?
            .map(|number| number.to_string())
            .collect()
    } else if let (Some(first), Some(last)) = (time(first), time(last)) {
        let step = step.map_or(default_step(first, last), time);
        let times = steps(first, last, step)?.map(Time::from_micros);
        times.map(duration::print).collect()
    } else if let (Some(first), Some(last)) = (share(first), share(last)) {
        let step = step.map_or(default_step(first, last), share);
        steps(first, last, step)?.map(percentage).collect()
    } else {
        let between = |names: Vec<&str>| {
            let [first, last] = [first, last].map(|end| names.iter().position(|name| *name == end));
            let names = names.get(first?..=last?)?.iter();
            Some(names.map(|name| (*name).to_owned()).collect::<Vec<_>>())
        };
        let mut lists = ordered_names().into_iter().filter(|_| step.is_none());
        lists.find_map(between).unwrap_or_default()
    };
    if values.is_empty() {
        let advice = "a range goes up between two modelled releases, metadata.versions, numbers, times or shares; only the last three take a step";
        return Err(error(format!("`{text}` is not a range"), advice));
    }
    Ok(Some(values))
}

/// Every `step` from `first` on, and `last` itself.
fn steps(first: u64, last: u64, step: Option<u64>) -> Result<impl Iterator<Item = u64>, Problem> {
    let step = step.filter(|step| *step > 0).ok_or_else(|| {
        let advice = "write it like the ends of the range, as in 1s..2s:250ms";
        error("the step is not a positive number, time or share", advice)
    })?;
    let count = last.checked_sub(first).map(|span| span.div_ceil(step));
    if count >= Some(MAX_COMBINATIONS as u64) {
        return Err(too_many());
    }
    let indices = count.into_iter().flat_map(|count| 0..=count);
    Ok(indices.map(move |index| first.saturating_add(index.saturating_mul(step)).min(last)))
}

/// The releases, the production metadata.versions, and those without their `-IV`, each from the oldest on.
fn ordered_names() -> [Vec<&'static str>; 3] {
    let tables = ReleaseLine::ALL.into_iter().map(FeatureTable::for_line);
    let levels = tables.flat_map(|table| {
        let infos = table.metadata_versions.iter();
        infos.filter(move |info| table.is_production(info.version))
    });
    let levels: BTreeSet<_> = levels
        .map(|info| (info.version.0, info.name, info.release()))
        .collect();
    let mut lines: Vec<&str> = levels.iter().map(|(.., line)| *line).collect();
    lines.dedup();
    [
        Release::ALL.map(Release::name).to_vec(),
        levels.iter().map(|(_, name, _)| *name).collect(),
        lines,
    ]
}

/// One value for each varied parameter.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Combination {
    /// Each name with its value.
    pub values: Vec<(String, String)>,
}

impl fmt::Display for Combination {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let assignment = |(name, value): &(String, String)| format!("{name}={value}");
        f.write_str(&self.values.iter().map(assignment).join(", "))
    }
}

/// The values of the axes that are in none of the combinations that have `run`, each as `NAME=VALUE`.
pub fn values_outside(axes: &[Axis], run: &[&Combination]) -> Vec<String> {
    let mut outside = Vec::new();
    for axis in axes {
        for values in &axis.values {
            let pairs: Vec<_> = axis.names.iter().cloned().zip(values.clone()).collect();
            if !run
                .iter()
                .any(|own| pairs.iter().all(|pair| own.values.contains(pair)))
            {
                outside.push(format!("{}={}", axis.names.join("/"), values.join("/")));
            }
        }
    }
    outside
}

/// All combinations of the axes. The last axis changes fastest.
///
/// # Errors
///
/// If a name is varied twice, or there are more than [`MAX_COMBINATIONS`].
pub fn combinations(axes: &[Axis]) -> Result<Vec<Combination>, Problem> {
    let (mut all, mut names) = (vec![Combination::default()], BTreeSet::new());
    for axis in axes {
        if let Some(name) = axis.names.iter().find(|name| !names.insert(*name)) {
            let advice = "list all its values at once, separated by commas";
            return Err(error(format!("`{name}` is varied twice"), advice));
        }
        if all.len() * axis.values.len() > MAX_COMBINATIONS {
            return Err(too_many());
        }
        let extended = all.iter().flat_map(|earlier| {
            axis.values.iter().map(|values| {
                let added = axis.names.iter().cloned().zip(values.iter().cloned());
                let values = earlier.values.iter().cloned().chain(added).collect();
                Combination { values }
            })
        });
        all = extended.collect();
    }
    Ok(all)
}
