//! Merges neighbouring combinations that have the same answer.

use std::ops::RangeInclusive;

use scenario::axis::Axis;

/// Combinations that share a row of the table.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Row {
    /// For each axis, the indices of the values.
    pub(super) ranges: Vec<RangeInclusive<usize>>,
    /// The indices of the combinations, in order.
    pub(super) members: Vec<usize>,
}

/// The rows of the block of combinations that begins at `first`, for axes of these lengths. `are_alike` compares two combinations by
/// their indices.
pub(super) fn merge(
    first: usize,
    lengths: &[usize],
    are_alike: &dyn Fn(usize, usize) -> bool,
) -> Vec<Row> {
    let Some((length, inner)) = lengths.split_first() else {
        let (ranges, members) = (Vec::new(), vec![first]);
        return vec![Row { ranges, members }];
    };
    let size: usize = inner.iter().product();
    let mut blocks: Vec<(RangeInclusive<usize>, Vec<Row>)> = Vec::new();
    for value in 0..*length {
        let rows = merge(first + value * size, inner, are_alike);
        let is_same = |(old, new): (&Row, &Row)| {
            old.ranges == new.ranges && are_alike(old.members[0], new.members[0])
        };
        match blocks.last_mut() {
            Some((range, last))
                if last.len() == rows.len() && last.iter().zip(&rows).all(is_same) =>
            {
                *range = *range.start()..=value;
                for (old, new) in last.iter_mut().zip(rows) {
                    old.members.extend(new.members);
                }
            }
            _ => blocks.push((value..=value, rows)),
        }
    }
    let mut all = Vec::new();
    for (range, rows) in blocks {
        for mut row in rows {
            row.ranges.insert(0, range.clone());
            all.push(row);
        }
    }
    all
}

/// Some values of an axis. Only a range may be abridged, because a reader would take the values between for tested.
pub(super) fn describe(axis: &Axis, range: RangeInclusive<usize>) -> String {
    let values: Vec<String> = axis.values[range]
        .iter()
        .map(|parts| parts.join("/"))
        .collect();
    match &values[..] {
        [first, _, .., last] if axis.is_range => format!("{first}..{last}"),
        _ => values.join(", "),
    }
}

#[cfg(test)]
mod tests {
    use super::merge;

    #[test]
    fn neighbours_merge_along_every_axis() {
        let answers = b"aabaabcba";
        let rows = merge(0, &[3, 3], &|first, other| answers[first] == answers[other]);
        let members: Vec<_> = rows.iter().map(|row| &row.members[..]).collect();
        assert_eq!(members, [&[0, 1, 3, 4][..], &[2, 5], &[6], &[7], &[8]]);
        assert_eq!(rows[0].ranges, [0..=1, 0..=1]);
    }
}
