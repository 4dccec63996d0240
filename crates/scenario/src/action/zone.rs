use std::fmt;

/// The name of a zone. It is stored inline, so that a [`NodeSelector`](super::NodeSelector) can be copied.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ZoneName([u8; ZoneName::MAX_LENGTH]);

impl ZoneName {
    /// The most characters of a name.
    pub const MAX_LENGTH: usize = 28;

    /// `None` unless the name begins with a letter, has only letters, digits, `-`, `_` and `.`, and is short enough.
    pub fn new(name: &str) -> Option<Self> {
        let is_valid = name.starts_with(|c: char| c.is_ascii_alphabetic())
            && name
                .chars()
                .all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c));
        let mut bytes = [0; Self::MAX_LENGTH];
        bytes
            .get_mut(..name.len())?
            .copy_from_slice(name.as_bytes());
        is_valid.then_some(ZoneName(bytes))
    }
}

impl fmt::Display for ZoneName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(String::from_utf8_lossy(&self.0).trim_end_matches('\0'))
    }
}

impl fmt::Debug for ZoneName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}
