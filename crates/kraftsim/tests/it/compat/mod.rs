//! Tests backward compatibility with the files, output and API of past kraftsim releases. The fixtures are frozen, which means
//! that they are never regenerated: see `tests/compat/README.md`. The default tier checks only the flags and the scenarios in `sample.txt`.
#![cfg(all(unix, feature = "cli", feature = "mutants", feature = "proptest"))]

#[cfg(feature = "full-tests")]
mod commands;
#[cfg(feature = "full-tests")]
mod corrections;
mod files;
mod flags;
#[cfg(feature = "full-tests")]
mod groups;
mod inputs;
#[cfg(feature = "full-tests")]
mod json;
mod release;
#[cfg(feature = "full-tests")]
mod runs;
mod scenarios;
#[cfg(feature = "full-tests")]
mod shards;
#[cfg(feature = "full-tests")]
mod versions;

use self::files::{read_archived, read_frozen};
use clap::CommandFactory as _;
use cli::cli::Cli;
use release::{RELEASES, Release};
use sha2::{Digest as _, Sha256};

const SCENARIOS_0_SHA256: &str = "1924fff8813351500c60021e89529b055e231898d9bc87ca67850d54331beac0";

#[test]
fn the_frozen_files_are_unchanged() {
    let version_0 = ("scenarios-0.tar.xz".to_owned(), SCENARIOS_0_SHA256);
    for (name, sum) in RELEASES
        .iter()
        .flat_map(Release::frozen_files)
        .chain([version_0])
    {
        let digits: Vec<String> = Sha256::digest(read_frozen(&name))
            .iter()
            .map(|byte| format!("{byte:02x}"))
            .collect();
        assert_eq!(digits.concat(), sum, "restore {name}: it must never change");
    }
}

#[test]
fn commands_keep_their_flags() {
    for release in &RELEASES {
        let recorded_flags = read_archived(release, "flags.txt");
        assert!(release.is_incremental || recorded_flags.contains("run --json"));
        assert_eq!(
            flags::missing_flag_specs(&recorded_flags, Cli::command()),
            [""; 0]
        );
    }

    let recorded_flags = read_archived(&RELEASES[0], "flags.txt");
    let missing_after = |change: fn(clap::Arg) -> clap::Arg| {
        flags::missing_flag_specs(
            &recorded_flags,
            Cli::command().mut_subcommand("bench", |bench| bench.mut_arg("times", change)),
        )
    };
    assert_eq!(
        missing_after(|arg| arg.default_value("2")),
        ["bench --times defaults to 1"]
    );
    assert!(missing_after(|arg| arg.long("repeat")).contains(&"bench --times with a value"));
    assert_eq!(
        missing_after(|arg| arg.long("repeat").alias("times")),
        [""; 0]
    );
}
