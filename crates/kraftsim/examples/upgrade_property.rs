//! A property of one upgrade: whoever leads, and wherever a controller dies, the cluster ends as it was asked to.
//!
//! `cargo run --release --example upgrade_property`

use kraftsim::upgrade::{CRASH_POINTS, Path, PathError, run};
use kraftsim::{NodeId, Release};

pub fn main() -> Result<(), PathError> {
    for (seed, point) in (1..).zip(CRASH_POINTS) {
        let path = Path::builder(Release::V3_9_2)
            .roll(Release::V4_4_0)
            .with_crash(NodeId(2), point)
            .upgrade_metadata_version("4.4-IV2")
            .build()?;
        let outcome = run(&path, seed);
        assert!(outcome.is_as_asked(), "{outcome}");
        println!("{}: {}", outcome.ending.name(), outcome.path);
    }
    Ok(())
}
