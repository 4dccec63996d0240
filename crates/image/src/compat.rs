//! Deprecated aliases, kept for compatibility with earlier kraftsim releases.

use crate::parts::configs::ConfigsImage;
use crate::parts::topics::{TopicImage, TopicsImage};
use crate::{Delta, Dialect, MetadataImage};
use determinism::deprecated_aliases;
use records::Uuid;
use releases::Rules;
#[doc(hidden)]
impl MetadataImage {
    deprecated_aliases! {
        delta_from_nothing => delta_from_empty(&self) -> Delta;
        before_snapshot => snapshot_base(&self) -> Self;
    }
}

#[doc(hidden)]
impl ConfigsImage {
    deprecated_aliases! {
        of => for_resource(&self, resource_type: i8, resource_name: &str) -> impl Iterator<Item = (&str, &str)>;
    }
}

#[doc(hidden)]
impl TopicsImage {
    deprecated_aliases! {
        named => by_name(&self, name: &str) -> Option<&TopicImage>;
        with_id => by_id(&self, id: Uuid) -> Option<&TopicImage>;
    }
}

#[doc(hidden)]
impl Dialect {
    deprecated_aliases! {
        of => from_rules(rules: &Rules) -> Self;
    }
}
