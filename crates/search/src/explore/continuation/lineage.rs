use std::fmt;
use std::str::FromStr;

/// Where a lineage begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    /// A formatted cluster before its first start. For an upgrade path, the cluster after some of its steps.
    Start,
    /// The recovered cluster at the end of an ordinary seed.
    End,
}

/// Names a state of a guided search by the way to it: a cluster, and then some steps of each continuation.
///
/// As text, `start-17,203:4,881:2` is the new cluster of seed 17 after four steps of seed 203 and two of seed 881.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Lineage {
    pub(crate) origin: Origin,
    pub(crate) root: u64,
    /// The seed of each continuation, and its number of steps.
    pub(crate) continuations: Vec<(u64, u8)>,
}

impl Lineage {
    pub(crate) fn new(origin: Origin, root: u64) -> Self {
        Lineage {
            origin,
            root,
            continuations: Vec::new(),
        }
    }

    pub(crate) fn then(&self, seed: u64, steps: u8) -> Self {
        let mut lineage = self.clone();
        lineage.continuations.push((seed, steps));
        lineage
    }

    pub(crate) fn is_new_cluster(&self) -> bool {
        self.origin == Origin::Start && self.continuations.is_empty()
    }

    /// Whether it begins with a whole ordinary seed, and not with a cluster of its own.
    pub fn begins_with_seed(&self) -> bool {
        self.origin == Origin::End
    }

    /// The seed that has generated the cluster.
    pub fn root(&self) -> u64 {
        self.root
    }
}

impl fmt::Display for Lineage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let origin = match self.origin {
            Origin::Start => "start",
            Origin::End => "end",
        };
        write!(f, "{origin}-{}", self.root)?;
        let mut continuations = self.continuations.iter();
        continuations.try_for_each(|(seed, steps)| write!(f, ",{seed}:{steps}"))
    }
}

/// A text is not a [`Lineage`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "`{0}` is not part of a state, such as start-17,203:4; copy the state from the command that a guided search has printed"
)]
#[non_exhaustive]
pub struct ParseLineageError(String);

impl FromStr for Lineage {
    type Err = ParseLineageError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let mut parts = text.split(',').map(str::trim);
        let first = parts.next().unwrap_or_default();
        let root = first.split_once('-').and_then(|(origin, root)| {
            let origin = match origin {
                "start" => Origin::Start,
                "end" => Origin::End,
                _ => return None,
            };
            Some(Lineage::new(origin, root.parse().ok()?))
        });
        let mut lineage = root.ok_or_else(|| ParseLineageError(first.to_owned()))?;
        for part in parts {
            let numbers = part.split_once(':');
            let numbers =
                numbers.and_then(|(seed, steps)| seed.parse().ok().zip(steps.parse().ok()));
            let numbers = numbers.ok_or_else(|| ParseLineageError(part.to_owned()))?;
            lineage.continuations.push(numbers);
        }
        Ok(lineage)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lineage_is_read_back_from_its_text() {
        for lineage in [
            Lineage::new(Origin::End, 3),
            Lineage::new(Origin::Start, 17).then(203, 4).then(881, 2),
        ] {
            assert_eq!(lineage.to_string().parse(), Ok(lineage));
        }
        for text in [
            "",
            "17",
            "middle-17",
            "start-17,",
            "start-17,203",
            "start-17,203:999",
        ] {
            assert!(text.parse::<Lineage>().is_err(), "{text}");
        }
    }
}
