use std::fmt;

/// The files that an injected disk fault affects: a file name, in which `*` matches any characters.
///
/// If a pattern matches `x`, it also matches `x.tmp`. Kafka writes `quorum-state` as `quorum-state.tmp` and renames it, so a fault
/// at a sync of `quorum-state` must hit the temporary file.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct NamePattern(String);

impl NamePattern {
    /// Creates a pattern such as `*.log`.
    pub fn new(text: &str) -> Self {
        NamePattern(text.to_owned())
    }

    /// A pattern for every file.
    pub fn any() -> Self {
        NamePattern::new("*")
    }

    /// Whether the pattern matches the file or directory at `path`.
    pub fn matches(&self, path: &str) -> bool {
        let name = path.rsplit('/').next().unwrap_or(path);
        glob_matches(self.0.as_bytes(), name.as_bytes())
            || name
                .strip_suffix(".tmp")
                .is_some_and(|stem| glob_matches(self.0.as_bytes(), stem.as_bytes()))
    }
}

impl fmt::Display for NamePattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Matches `name` against a pattern with `*` wildcards. Only the last `*` backtracks, so the time is O(pattern × name).
fn glob_matches(pattern: &[u8], name: &[u8]) -> bool {
    let (mut pattern_index, mut name_index) = (0, 0);
    let mut last_star = None;
    while name_index < name.len() {
        if pattern.get(pattern_index) == Some(&b'*') {
            last_star = Some((pattern_index + 1, name_index));
            pattern_index += 1;
        } else if pattern.get(pattern_index) == Some(&name[name_index]) {
            pattern_index += 1;
            name_index += 1;
        } else if let Some((after_star, match_end)) = last_star {
            last_star = Some((after_star, match_end + 1));
            (pattern_index, name_index) = (after_star, match_end + 1);
        } else {
            return false;
        }
    }
    pattern[pattern_index..].iter().all(|byte| *byte == b'*')
}

#[cfg(test)]
mod tests {
    use super::NamePattern;

    #[test]
    fn patterns_match_temporary_files_and_wildcards() {
        let state = NamePattern::new("quorum-state");
        assert!(state.matches("/d/quorum-state") && state.matches("/d/quorum-state.tmp"));
        assert!(!state.matches("/quorum-state/x") && !state.matches("/d/quorum-state2"));
        let log = NamePattern::new("*.log");
        assert!(log.matches("/d/00000000000000000000.log") && !log.matches("/d/x.logs"));
        assert!(NamePattern::any().matches("/d/anything"));
    }
}
