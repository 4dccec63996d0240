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

/// The simulated releases that ship `class`, oldest first; `None` if it is not a known plug-in class of Kafka.
pub fn releases_with(class: &str) -> Option<&'static [Release]> {
    table().get(class).map(Vec::as_slice)
}

/// Whether `name` is a plug-in class of Kafka without its package.
#[doc(hidden)]
pub fn lacks_its_package(name: &str) -> bool {
    let mut classes = table().keys();
    !name.contains('.') && classes.any(|class| class.rsplit('.').next() == Some(name))
}

/// The class to use instead of a removed one.
pub fn replacement(class: &str) -> Option<&'static str> {
    let mut pairs = REPLACEMENTS.iter();
    pairs.find_map(|(removed, successor)| (*removed == class).then_some(*successor))
}

/// The release that removed `class`; `None` if no simulated release up to `release` removed it.
pub fn removed_in(class: &str, release: Release) -> Option<Release> {
    let last_with_class = releases_with(class)?.last()?;
    let next = Release::ALL.into_iter().find(|next| next > last_with_class);
    next.filter(|next| *next <= release)
}
