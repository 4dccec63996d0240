//! A property of one upgrade: whoever leads, and wherever a controller dies, the cluster ends as it was asked to.
//!
//! `cargo run --release --example upgrade_property`

use kraftsim::upgrade::{CRASH_POINTS, Path, PathError, run};
use kraftsim::{NodeId, Release};

pub fn main() -> Result<(), PathError> {
    // The first point is the creation of a segment, which a roll does not need.
    for (seed, point) in (2..).zip(CRASH_POINTS.into_iter().skip(1)) {
        let path = Path::builder(Release::V3_9_2)
            .roll(Release::V4_4_0)
            .with_crash(NodeId(2), point)
            .upgrade_metadata_version("4.4-IV2")
            .build()?;
        let outcome = run(&path, seed);
        assert!(outcome.is_as_asked(), "{outcome}");
        assert!(outcome.unfired_faults().is_empty(), "{outcome}");
        println!("{}: {}", outcome.ending.name(), outcome.path);
    }
    Ok(())
}
