//! Small operations on lists. Those of `itertools` that do the same need a hash map.

use std::collections::BTreeMap;

/// The items without repetitions, in the order of their first occurrences.
pub(crate) fn distinct<T: PartialEq>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    let mut distinct = Vec::new();
    for item in items {
        if !distinct.contains(&item) {
            distinct.push(item);
        }
    }
    distinct
}

/// The first item that `is_same` as `new`. If there is none, `new` is appended.
pub(crate) fn find_or_push<T>(
    items: &mut Vec<T>,
    new: T,
    is_same: impl Fn(&T, &T) -> bool,
) -> &mut T {
    match items.iter().position(|item| is_same(item, &new)) {
        Some(index) => &mut items[index],
        None => items.push_mut(new),
    }
}

/// The values of each key.
pub(crate) fn grouped<K: Ord, V, C: Default + Extend<V>>(
    pairs: impl IntoIterator<Item = (K, V)>,
) -> BTreeMap<K, C> {
    let mut groups = BTreeMap::<K, C>::new();
    for (key, value) in pairs {
        groups.entry(key).or_default().extend([value]);
    }
    groups
}

/// The items, or `None` if there are none.
pub(crate) fn non_empty<T>(items: impl IntoIterator<Item = T>) -> Option<Vec<T>> {
    Some(Vec::from_iter(items)).filter(|items| !items.is_empty())
}

/// The words that agree with a list of this length.
pub(crate) fn agreeing<T>(count: usize, singular: T, plural: T) -> T {
    if count == 1 { singular } else { plural }
}
