//! The subcommands. Each has its own module with its arguments (a clap struct) and
//! `fn run(&Args, &mut Console) -> Result<Exit, CommandError>`.

pub mod bench;
mod checks;
pub mod collect;
pub mod completions;
pub mod diagnose;
pub mod drive;
pub mod examples;
pub mod exhaust;
pub mod explain;
pub mod explore;
pub mod feature_dependencies;
mod findings;
pub mod format;
pub mod info;
pub mod inspect;
pub mod live;
pub mod man;
pub mod matrix;
pub mod migrate;
mod observe;
mod outcomes;
pub mod playground;
pub mod random_uuid;
pub mod rehearse;
pub mod replay;
pub(crate) mod rerun_args;
pub mod run;
pub mod shrink;
pub mod step;
pub mod sweep;
pub mod test_plan;
pub mod version_mapping;
