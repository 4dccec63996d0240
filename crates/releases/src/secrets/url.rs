//! Masks credentials in URLs. A config such as `sasl.oauthbearer.token.endpoint.url` is not of type `PASSWORD`, but can hold a password.

/// The URL schemes to mask. Any other scheme is taken to be a listener name, as in `1@CONTROLLER://a:9093`.
const SCHEMES: [&str; 5] = ["http", "https", "ftp", "ldap", "ldaps"];

/// Replaces each byte of the user information and of the query of every URL by `*`.
pub fn mask_urls(text: &str) -> String {
    let mut masked = text.to_owned();
    let mut url_end = 0;
    for (scheme_end, separator) in text.match_indices("://") {
        let before = text[..scheme_end].trim_end_matches(|c: char| c.is_ascii_alphabetic());
        let scheme = text[before.len()..scheme_end].to_ascii_lowercase();
        if scheme_end < url_end || before.ends_with('@') || !SCHEMES.contains(&scheme.as_str()) {
            continue;
        }
        let start = scheme_end + separator.len();
        let rest = text[start..].split(char::is_whitespace).next();
        let rest = rest.unwrap_or_default().trim_end_matches('"');
        url_end = start + rest.len();
        // Passwords are often not percent-encoded, so the user information ends at the last `@`, even after a `/`.
        let user = rest.rfind('@').map(|end| start..start + end);
        let query = rest.find('?').map(|index| start + index + 1..url_end);
        for range in user.into_iter().chain(query) {
            masked.replace_range(range.clone(), &"*".repeat(range.len()));
        }
    }
    masked
}

#[cfg(test)]
mod tests {
    use super::mask_urls;

    #[test]
    fn only_credentials_are_masked() {
        assert_eq!(mask_urls("HTTPS://u:ä/@@h/p"), "HTTPS://******@h/p");
        assert_eq!(mask_urls("\"http://h?k=v\" a@b"), "\"http://h?***\" a@b");
        for url in [
            "https://h/p",
            "1@C://a:1,2@C://b:1",
            "1@HTTP://a:1,2@HTTP://b:1",
        ] {
            assert_eq!(mask_urls(url), url);
        }
    }
}
