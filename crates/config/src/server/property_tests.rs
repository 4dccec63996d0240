//! Checks that random `server.properties` entries are accepted or rejected, and never cause a panic.

use proptest::prelude::*;
use releases::{Definitions, Release};

use super::ServerConfig;

/// Values that some keys accept or almost accept, and random text.
fn value() -> impl Strategy<Value = String> {
    prop_oneof![
        "[ -~]{0,20}",
        any::<String>(),
        any::<i64>().prop_map(|number| number.to_string()),
        proptest::sample::select(vec![
            "",
            ",",
            "true",
            "controller,broker",
            "CONTROLLER://[::1]:9093,PLAINTEXT://:9092",
            "1@[::]:1,2@h:2",
            "CONTROLLER:PLAINTEXT",
            "0x1p-9999999999",
            "NaN",
            "/a,/b",
            "*",
        ])
        .prop_map(str::to_owned),
    ]
}

proptest! {
    #[test]
    fn random_properties_never_panic(
        release in proptest::sample::select(Release::ALL.to_vec()),
        key_value_choices in prop::collection::vec((any::<prop::sample::Index>(), value()), 0..8),
    ) {
        let keys: Vec<&str> = Definitions::of(release).iter().map(|definition| definition.key).collect();
        let base_entries = [
            ("process.roles", "controller"),
            ("node.id", "1"),
            ("controller.listener.names", "CONTROLLER"),
            ("listeners", "CONTROLLER://:9093"),
            ("controller.quorum.voters", "1@h:9093"),
        ];
        let base_entries = base_entries.map(|(key, value)| (key, value.to_owned()));
        let random_entries = key_value_choices.into_iter().map(|(key, value)| (keys[key.index(keys.len())], value));
        let rules = release.rules();
        if let Ok(config) = ServerConfig::parse(&rules, base_entries.into_iter().chain(random_entries)) {
            prop_assert_eq!(config.reparse_with(&rules), Ok(config.clone()));
            let _ = config.startup_error();
            prop_assert!(!config.all_directories().is_empty());
        }
    }
}
