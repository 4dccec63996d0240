//! Limits on the size of input and of reports. If one is exceeded, the error names it.
//!
//! The limits for both directories and archives (entries, bytes, depth, length of names) are in [`disk::tree`],
//! [`disk::regular`] and [`disk::path`]. Those for scenarios are in [`scenario::limits`].

/// Maximum number of uncompressed bytes in an archive, outside the folders of partitions: 4 GiB.
pub const MAX_UNPACKED_BYTES: u64 = 4 << 30;
/// The uncompressed size that any compressed archive may reach, whatever its compression ratio: 256 MiB.
pub const MIN_UNPACK_LIMIT_BYTES: u64 = 256 << 20;
/// Maximum compression ratio of an archive that unpacks to more than 256 MiB.
pub const MAX_COMPRESSION_RATIO: u64 = 32;
/// Maximum memory for unpacking an `.xz`, in KiB: 128 MiB.
pub const MAX_XZ_MEMORY_KIB: u32 = 128 * 1024;
/// Maximum size of a `server.properties`: 1 MiB.
pub const MAX_CONFIG_BYTES: u64 = 1 << 20;
/// Maximum nesting of YAML collections, of Compose `extends` and of references to variables.
pub const MAX_CONFIG_DEPTH: usize = 32;
/// Maximum number of services in a Compose file.
pub const MAX_SERVICES: usize = 256;
/// Maximum number of files and directories that `inspect` visits, excluding topic data.
pub const MAX_INSPECTED_ENTRIES: usize = 100_000;
/// Maximum size of a scenario file: 1 MiB.
pub const MAX_SCENARIO_BYTES: u64 = 1 << 20;
/// Maximum size of a `result.json`, the recording of a real cluster from which a scenario's `write` command takes records: 16 MiB.
pub const MAX_RECORDING_BYTES: u64 = 16 << 20;
/// Maximum size of a recorded run for `replay`: 256 MiB.
pub const MAX_RECORDED_RUN_BYTES: u64 = 256 << 20;
/// Maximum size of the coverage files that `explore` accumulates across runs: 16 MiB.
pub const MAX_COVERAGE_BYTES: u64 = 16 << 20;
/// Maximum size of a shard file, the result of one part of a split `explore` run: 256 MiB. A seed takes 21 bytes.
pub const MAX_SHARD_BYTES: u64 = 256 << 20;
pub use terminal::diagnosis::MAX_LISTED;
/// Maximum number of differences that `inspect --diff` keeps for one file. Further ones are only counted.
pub const MAX_DIFFERENCES: usize = 10_000;
/// Maximum number of failing seeds for which `explore` keeps the details. Further ones are only counted.
pub const MAX_FAILURES_KEPT: usize = 1000;
