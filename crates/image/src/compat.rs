//! Deprecated aliases, kept for compatibility with earlier releases.

use crate::Delta;
use crate::Dialect;
use crate::MetadataImage;
use crate::parts::configs::ConfigsImage;
use crate::parts::topics::TopicImage;
use crate::parts::topics::TopicsImage;
use records::Uuid;
use releases::Rules;
#[doc(hidden)]
impl MetadataImage {
    #[deprecated = "use `delta_from_empty`"]
    pub fn delta_from_nothing(&self) -> Delta {
        self.delta_from_empty()
    }
}

#[doc(hidden)]
impl ConfigsImage {
    #[deprecated = "use `for_resource`"]
    pub fn of(&self, resource_type: i8, resource_name: &str) -> impl Iterator<Item = (&str, &str)> {
        self.for_resource(resource_type, resource_name)
    }
}

#[doc(hidden)]
impl TopicsImage {
    #[deprecated = "use `by_name`"]
    pub fn named(&self, name: &str) -> Option<&TopicImage> {
        self.by_name(name)
    }

    #[deprecated = "use `by_id`"]
    pub fn with_id(&self, id: Uuid) -> Option<&TopicImage> {
        self.by_id(id)
    }
}

#[doc(hidden)]
impl Dialect {
    #[deprecated = "use `from_rules`"]
    pub fn of(rules: &Rules) -> Self {
        Self::from_rules(rules)
    }
}
