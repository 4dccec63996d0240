//! [`Uuid`]: 16 bytes with the text format of Kafka.

use std::fmt;
use std::str::FromStr;

use base64::Engine as _;
use base64::alphabet::URL_SAFE;
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};

/// Java's decoder accepts text with and without padding, and ignores the bits that do not fill a byte.
const BASE64: GeneralPurpose = GeneralPurpose::new(
    &URL_SAFE,
    GeneralPurposeConfig::new()
        .with_encode_padding(false)
        .with_decode_allow_trailing_bits(true)
        .with_decode_padding_mode(DecodePaddingMode::Indifferent),
);

/// Longest text that is decoded: 22 characters and two characters of padding.
const MAX_TEXT_LEN: usize = 24;

/// The ids 0 to 99 are reserved: Kafka never generates them.
const RESERVED_COUNT: u64 = 100;

/// A 128-bit id of a topic, a log directory, a process incarnation, or a cluster.
///
/// The order is the same as in Kafka: two signed 64-bit halves, the high half first.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Default)]
pub struct Uuid([u8; 16]);

impl Uuid {
    /// All zeros. This means "none" wherever an id is optional.
    pub const ZERO: Uuid = Uuid([0; 16]);
    /// The topic id of `__cluster_metadata`, `AAAAAAAAAAAAAAAAAAAAAQ`.
    pub const METADATA_TOPIC_ID: Uuid = Uuid([0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1]);

    /// The id with these bytes, most significant byte first.
    pub const fn from_bytes(bytes: [u8; 16]) -> Self {
        Self(bytes)
    }

    /// The bytes, most significant byte first, as in records.
    pub const fn as_bytes(&self) -> &[u8; 16] {
        &self.0
    }

    /// Whether this is one of the first 100 ids, which Kafka never generates.
    pub fn is_reserved(&self) -> bool {
        let (high, low) = self.halves();
        high == 0 && (0..RESERVED_COUNT.cast_signed()).contains(&low)
    }

    /// The id that Kafka generates from 16 random bytes; `None` if Kafka would retry with new bytes.
    ///
    /// The version and variant bits are set to those of a random (version 4) id. Kafka retries for reserved ids,
    /// and for ids whose text starts with `-`, because such a text looks like a command-line option.
    pub fn generate_from(random: [u8; 16]) -> Option<Self> {
        let mut bytes = random;
        bytes[6] = (bytes[6] & 0x0f) | 0x40;
        bytes[8] = (bytes[8] & 0x3f) | 0x80;
        let uuid = Self(bytes);
        // The first six bits are the first base64 digit, and digit 62 is `-`.
        let starts_with_dash = bytes[0] >> 2 == 62;
        (!starts_with_dash && !uuid.is_reserved()).then_some(uuid)
    }

    /// Returns the same value as Kafka's `Uuid.hashCode()`, which decides the iteration order of its hash tables of ids.
    pub fn hash_code(&self) -> i32 {
        determinism::java::hash_uuid(&self.0)
    }

    fn halves(&self) -> (i64, i64) {
        let value = i128::from_be_bytes(self.0);
        ((value >> 64) as i64, value as i64)
    }
}

impl PartialOrd for Uuid {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Uuid {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        self.halves().cmp(&other.halves())
    }
}

impl fmt::Display for Uuid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&BASE64.encode(self.0))
    }
}

impl fmt::Debug for Uuid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// Why a text is not a valid [`Uuid`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ParseUuidError {
    /// The text has more than 24 characters.
    #[error("`{prefix}…` is too long for a base64 UUID: at most 24 characters, found {found}")]
    TooLong {
        prefix: String,
        /// Length of the text in characters.
        found: usize,
    },
    /// The text contains a character outside the URL-safe alphabet, or has an impossible length.
    #[error("`{text}` is not url-safe base64: {reason}")]
    NotBase64 { text: String, reason: String },
    /// The text does not encode 16 bytes.
    #[error("`{text}` decodes to {found} bytes, expected the 16 of a base64 UUID")]
    WrongLength {
        text: String,
        /// Number of bytes that the text decodes to.
        found: usize,
    },
}

impl FromStr for Uuid {
    type Err = ParseUuidError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if text.chars().count() > MAX_TEXT_LEN {
            return Err(ParseUuidError::TooLong {
                prefix: text.chars().take(MAX_TEXT_LEN).collect(),
                found: text.chars().count(),
            });
        }
        let bytes = BASE64
            .decode(text)
            .map_err(|error| ParseUuidError::NotBase64 {
                text: text.to_owned(),
                reason: error.to_string(),
            })?;
        let found = bytes.len();
        let bytes = <[u8; 16]>::try_from(bytes).map_err(|_| ParseUuidError::WrongLength {
            text: text.to_owned(),
            found,
        })?;
        Ok(Self(bytes))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_form_is_url_safe_base64_without_padding() {
        assert_eq!(Uuid::ZERO.to_string(), "AAAAAAAAAAAAAAAAAAAAAA");
        assert_eq!(
            Uuid::METADATA_TOPIC_ID.to_string(),
            "AAAAAAAAAAAAAAAAAAAAAQ"
        );
        assert_eq!(
            Uuid::from_bytes([0xff; 16]).to_string(),
            "_____________________w"
        );
        assert_eq!(
            "_____________________w".parse(),
            Ok(Uuid::from_bytes([0xff; 16]))
        );
    }

    #[test]
    fn padded_text_and_stray_low_bits_parse_as_in_java() {
        assert_eq!(
            "AAAAAAAAAAAAAAAAAAAAAQ==".parse(),
            Ok(Uuid::METADATA_TOPIC_ID)
        );
        assert_eq!(
            "AAAAAAAAAAAAAAAAAAAAAR".parse(),
            Ok(Uuid::METADATA_TOPIC_ID)
        );
    }

    #[test]
    fn invalid_text_gives_a_specific_error() {
        let parse_error = |text: &str| text.parse::<Uuid>().expect_err("not an id");
        assert!(matches!(
            parse_error("AAAAAAAAAAAAAAAAAAAAAAAAA"),
            ParseUuidError::TooLong { found: 25, .. }
        ));
        assert!(matches!(
            parse_error("AAAA"),
            ParseUuidError::WrongLength { found: 3, .. }
        ));
        assert!(matches!(
            parse_error("A+AAAAAAAAAAAAAAAAAAAA"),
            ParseUuidError::NotBase64 { .. }
        ));
        assert!(matches!(
            parse_error(""),
            ParseUuidError::WrongLength { found: 0, .. }
        ));
    }

    #[test]
    fn generated_ids_are_version_4_without_a_leading_dash() {
        let uuid = Uuid::generate_from([0xff; 16]).expect("does not start with a dash");
        assert_eq!(uuid.as_bytes()[6], 0x4f);
        assert_eq!(uuid.as_bytes()[8], 0xbf);
        for first in 0..=u8::MAX {
            let mut random = [0; 16];
            random[0] = first;
            let uuid = Uuid::generate_from(random);
            assert_eq!(
                uuid.is_none(),
                (0xf8..=0xfb).contains(&first),
                "first byte {first:#x}"
            );
            assert!(uuid.is_none_or(|uuid| !uuid.to_string().starts_with('-')));
        }
    }

    #[test]
    fn the_first_hundred_ids_are_reserved() {
        let id = |last_byte: u8| {
            let mut bytes = [0; 16];
            bytes[15] = last_byte;
            Uuid::from_bytes(bytes)
        };
        assert!(id(0).is_reserved() && id(99).is_reserved());
        assert!(!id(100).is_reserved());
        assert!(
            !Uuid::from_bytes([0x80, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1]).is_reserved()
        );
    }

    #[test]
    fn order_is_that_of_signed_halves() {
        let negative_high = Uuid::from_bytes([0x80, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]);
        let negative_low = Uuid::from_bytes([0, 0, 0, 0, 0, 0, 0, 0, 0x80, 0, 0, 0, 0, 0, 0, 0]);
        assert!(negative_high < negative_low && negative_low < Uuid::ZERO);
    }
}
