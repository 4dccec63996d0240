/// Sorts items by the iteration order of `Set.of(…)`. The input must be in the order of insertion. The keys of
/// `Map.of(…)` have the same order.
///
/// Java randomizes the start position and the direction in each JVM. This function uses the order
/// of a JVM that iterates backwards from the end of the hash table. One or two items keep their order.
///
/// Source: `java.util.ImmutableCollections` of Java 17, `SetN` and `MapN`.
pub fn sort_as_immutable_set<T>(items: &mut Vec<T>, hash: impl Fn(&T) -> i32) {
    if items.len() < 3 {
        return;
    }
    let mut table: Vec<Option<T>> = Vec::new();
    table.resize_with(items.len() * 2, || None);
    for item in items.drain(..) {
        let mut slot = hash(&item).rem_euclid(table.len() as i32) as usize;
        while table[slot].is_some() {
            slot = (slot + 1) % table.len();
        }
        table[slot] = Some(item);
    }
    items.extend(table.into_iter().rev().flatten());
}
