//! Lists the plug-in classes that ship with each Kafka release.
//!
//! `data/classes.tsv` is generated from the jars of the releases by the command `oracle/kafka-oracle classes`.

use std::collections::BTreeMap;
use std::sync::OnceLock;

use crate::Release;
use crate::definitions::rows;

/// The authorizer that keeps its ACLs in the metadata log.
pub const STANDARD_AUTHORIZER: &str = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
/// The authorizer that keeps its ACLs in `ZooKeeper`.
pub const ZOOKEEPER_AUTHORIZER: &str = "kafka.security.authorizer.AclAuthorizer";
/// The default of `principal.builder.class`.
pub const DEFAULT_PRINCIPAL_BUILDER: &str =
    "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder";
/// The server's callback handler for signed OAuth tokens.
pub const OAUTH_VALIDATOR: &str =
    "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler";

/// Removed classes with their successors. The last two were removed before the oldest simulated release.
const REPLACEMENTS: [(&str, &str); 5] = [
    (ZOOKEEPER_AUTHORIZER, STANDARD_AUTHORIZER),
    (
        "org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerLoginCallbackHandler",
        "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler",
    ),
    (
        "org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerValidatorCallbackHandler",
        OAUTH_VALIDATOR,
    ),
    (
        "kafka.security.auth.SimpleAclAuthorizer",
        STANDARD_AUTHORIZER,
    ),
    (
        "org.apache.kafka.common.security.auth.DefaultPrincipalBuilder",
        DEFAULT_PRINCIPAL_BUILDER,
    ),
];

fn table() -> &'static BTreeMap<&'static str, Vec<Release>> {
    static TABLE: OnceLock<BTreeMap<&str, Vec<Release>>> = OnceLock::new();
    TABLE.get_or_init(|| {
        let mut table = BTreeMap::from(REPLACEMENTS.map(|(removed, _)| (removed, Vec::new())));
        for release in Release::ALL {
            for columns in rows(include_str!("../data/classes.tsv"), release) {
                table.entry(columns[0]).or_default().push(release);
            }
        }
        table
    })
}

/// The simulated releases that ship `class`, oldest first; `None` if it is neither a plug-in class of Kafka nor a misspelling of one.
pub fn releases_with(class: &str) -> Option<&'static [Release]> {
    let misspelled = || intended(class).map(|_| &[][..]);
    table().get(class).map(Vec::as_slice).or_else(misspelled)
}

/// The class that `name` misspells. Nobody names a plug-in of their own like that, in a package of Kafka.
fn intended(name: &str) -> Option<&'static str> {
    const MAX_TYPOS: usize = 2;
    let distances = table()
        .keys()
        .map(|known| (strsim::osa_distance(name, known), *known));
    let (distance, class) = distances.min()?;
    (1..=MAX_TYPOS).contains(&distance).then_some(class)
}

/// Whether `name` is a plug-in class of Kafka without its package.
#[doc(hidden)]
pub fn lacks_its_package(name: &str) -> bool {
    let mut classes = table().keys();
    !name.contains('.') && classes.any(|class| class.rsplit('.').next() == Some(name))
}

/// The class to use instead of a removed or misspelled one.
pub fn replacement(class: &str) -> Option<&'static str> {
    let mut pairs = REPLACEMENTS.iter();
    let intended = intended(class);
    let successor = pairs.find(|(removed, _)| *removed == intended.unwrap_or(class));
    successor.map(|(_, successor)| *successor).or(intended)
}

/// The release that removed `class`; `None` if no simulated release up to `release` removed it.
pub fn removed_in(class: &str, release: Release) -> Option<Release> {
    let last_with_class = releases_with(class)?.last()?;
    let next = Release::ALL.into_iter().find(|next| next > last_with_class);
    next.filter(|next| *next <= release)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_misspelled_class_is_in_no_release_and_a_plug_in_is_unknown() {
        let typo = "org.apache.kafka.metadata.authorizer.StandardAuthoriser";
        assert_eq!(releases_with(typo), Some(&[][..]));
        assert_eq!(replacement(typo), Some(STANDARD_AUTHORIZER));
        for class in [
            "com.example.StandardAuthorizer",
            "kafka.security.authorizer.OpaAuthorizer2",
        ] {
            assert_eq!((releases_with(class), replacement(class)), (None, None));
        }
        assert_eq!(replacement(STANDARD_AUTHORIZER), None);
    }
}
