use releases::{known_keys, split_listener_prefix};

/// The most similar word in `candidates`, if it is similar enough to be what the user meant.
///
/// The distance counts insertions, deletions, replacements and transpositions. It must be less than the longer word's length, and at
/// most a third of it, rounded up.
pub fn nearest<'a>(word: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let length = word.chars().count();
    candidates
        .into_iter()
        .filter_map(|candidate| {
            let candidate_length = candidate.chars().count();
            let longest = length.max(candidate_length);
            let near_enough = |distance| distance <= longest.div_ceil(3) && distance < longest;
            // The distance is at least the difference of the lengths, so very different lengths are rejected without computing it.
            let edits = near_enough(length.abs_diff(candidate_length))
                .then(|| distance(word, candidate))?;
            near_enough(edits).then_some((edits, candidate))
        })
        .min_by_key(|(distance, _)| *distance)
        .map(|(_, candidate)| candidate)
}

/// The property of `server.properties` that the user probably meant with `key`, with the same listener prefix.
pub fn nearest_key(key: &str) -> Option<String> {
    let (prefix, base_key) = split_listener_prefix(key);
    nearest(base_key, known_keys()).map(|suggestion| format!("{prefix}{suggestion}"))
}

/// The Damerau-Levenshtein distance (optimal string alignment) of the lowercased words.
fn distance(a: &str, b: &str) -> usize {
    strsim::osa_distance(&a.to_lowercase(), &b.to_lowercase())
}

#[cfg(test)]
mod tests {
    use super::{distance, nearest};

    #[test]
    fn distance_counts_edits_and_ignores_case() {
        for (a, b, expected) in [
            ("", "", 0),
            ("start", "strat", 1),
            ("kitten", "sitting", 3),
            ("A", "a", 0),
            ("", "ab", 2),
        ] {
            assert_eq!(distance(a, b), expected, "{a} {b}");
        }
    }

    #[test]
    fn only_similar_words_are_suggested() {
        let candidates = ["start", "stop", "restart", "crash"];
        assert_eq!(nearest("strat", candidates), Some("start"));
        assert_eq!(nearest("crahs", candidates), Some("crash"));
        assert_eq!(nearest("xyz", candidates), None);
        assert_eq!(nearest("x", ["y"]), None);
    }
}
