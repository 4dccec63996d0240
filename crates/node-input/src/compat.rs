//! Aliases for the API names of earlier kraftsim versions. Each reads `current as old`, and this crate does not use them.

pub use crate::config_file::{
    config_for_any_release as config_for_any, read_referenced_file as read_named,
};
pub use crate::given::node_files::NodeFile as StandingFile;
pub use crate::given::{DataLocation as Gathered, node_files as standing};
pub use crate::given::{InputNode as Subject, Timestamp as Moment, UncheckedInput as NotChecked};
pub use crate::system_draws::SystemEntropy as SystemDraws;
use determinism::deprecated_aliases;

#[doc(hidden)]
impl crate::given::Setting {
    deprecated_aliases! {
        place => location(&self) -> String;
    }
}
