/// Returns a config's value for a violation message, or `(redacted)` if it may be a secret.
pub(crate) fn redact_if_secret<'a>(key: &str, value: &'a str) -> &'a str {
    if releases::secrets::is_secret(key, value) {
        "(redacted)"
    } else {
        value
    }
}

#[cfg(test)]
mod tests {
    use crate::admin_model::Request;
    use crate::observation::AdminChange;

    #[test]
    fn a_request_is_described_without_its_password() {
        for (key, is_shown) in [("retention.ms", true), ("ssl.key.password", false)] {
            let [topic, key, value] = ["orders", key, "4711"].map(str::to_owned);
            let change = AdminChange::SetTopicConfig(topic.clone(), key.clone(), value.clone());
            let request = Request::SetTopicConfig { topic, key, value };
            for text in [change.to_string(), request.to_string()] {
                assert_eq!(text.contains("4711"), is_shown, "{text}");
            }
        }
    }
}
