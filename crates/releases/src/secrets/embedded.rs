//! Finds the secrets that the name of a config or a field does not give away: a password whose line was joined to another value, and
//! the id of a delegation token.

use std::sync::LazyLock;

use records::metadata::MetadataRecord;

use crate::{known_keys, may_be_secret};

/// The resource type of an ACL whose resource name is the id of a delegation token, or a prefix of it.
const DELEGATION_TOKEN: i8 = 6;
/// A name of this length is a wildcard or a prefix that gives nothing away, and masks of it could not be told apart.
const MAX_PUBLIC_PREFIX_BYTES: usize = 4;

static SECRET_KEYS: LazyLock<Vec<&str>> =
    LazyLock::new(|| known_keys().filter(|key| may_be_secret(key)).collect());

/// Normalizes the name of a variable or a property to a dotted key in lower case.
pub fn as_key(name: &str) -> String {
    name.to_ascii_lowercase().replace('_', ".")
}

/// The position after the first secret key (such as `ssl.key.password`) in `text`, whether it is spelled as a property or as a variable.
pub fn end_of_secret_key(text: &str) -> Option<usize> {
    let text = as_key(text);
    let keys = SECRET_KEYS.iter();
    keys.filter_map(|key| Some(text.find(key)? + key.len()))
        .min()
}

/// Whether `text` ends in a secret key, allowing for up to two typos.
fn ends_in_misspelt_key(text: &str) -> bool {
    let text = as_key(text.trim_end());
    SECRET_KEYS.iter().any(|key| {
        let end = &text[text.floor_char_boundary(text.len().saturating_sub(key.len()))..];
        // The limit is 3, not 2: a missing or an extra character shifts the start of `end`, which costs one more edit.
        strsim::osa_distance(end, key) <= 3
    })
}

/// Whether a text ends in a name such as `DB_PASSWORD` that follows whitespace.
fn ends_in_secret_name(text: &str) -> bool {
    let name = text
        .rsplit_once(char::is_whitespace)
        .map(|(_, name)| as_key(name));
    name.is_some_and(|name| name.contains("password") || name.contains("secret"))
}

/// The position after the separator of the first line in `value` that sets a secret; `None` if it has swallowed no such line.
pub fn joined_line_start(value: &str) -> Option<usize> {
    // Config provider references contain colons, so only `=` counts as a separator in such values.
    let separators: &[char] = if value.contains("${") {
        &['=']
    } else {
        &['=', ':', ' ', '\t']
    };
    value.find(separators)?;
    let after_key = end_of_secret_key(value).and_then(|end| {
        let rest = value[end..].trim_end();
        let mut starts = [rest.trim_start(), rest].into_iter();
        let separated = starts.find(|start| start.starts_with(separators))?;
        Some(end + rest.len() - separated.len() + 1)
    });
    let mut end = 0;
    let after_similar_key = value.split_inclusive('=').find_map(|piece| {
        end += piece.len();
        let key = piece.strip_suffix('=').filter(|_| end < value.len())?;
        (ends_in_misspelt_key(key) || ends_in_secret_name(key)).then_some(end)
    });
    after_key.into_iter().chain(after_similar_key).min()
}

/// Whether the resource name of an ACL shows the id of a delegation token.
pub fn is_token_id(resource_type: i8, name: &str) -> bool {
    resource_type == DELEGATION_TOKEN && name.len() > MAX_PUBLIC_PREFIX_BYTES
}

/// The field of a record that has the id of a delegation token. The id is the token's login name, and the input of its HMAC.
pub fn token_id_field(record: &MetadataRecord) -> Option<&'static str> {
    match record {
        MetadataRecord::DelegationToken(_) | MetadataRecord::RemoveDelegationToken(_) => {
            Some("tokenId")
        }
        MetadataRecord::AccessControlEntry(acl) => {
            is_token_id(acl.resource_type, &acl.resource_name).then_some("resourceName")
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use crate::secrets::mask_value;

    #[test]
    fn only_what_follows_the_name_of_a_secret_is_masked() {
        for (value, masked) in [
            ("a ssl.key.password=b c", "a ssl.key.password=***"),
            ("assl.key.password:ä", "assl.key.password:**"),
            ("a KAFKA_SSL_KEY_PASWORD=b", "a KAFKA_SSL_KEY_PASWORD=*"),
            ("a,db.passphrase=b", "a,db.passphrase=*"),
        ] {
            assert_eq!(mask_value(value), masked);
        }
        for value in ["0:1,1:2", "a=b c=d", "${file:/a:ssl.key.password}"] {
            assert_eq!(mask_value(value), value);
        }
    }
}
