//! Tests formatting in memory: a crash at each disk operation, refusals, the deletion of `bootstrap.checkpoint`, and `info`.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::assert_matches;

use bytes::Bytes;
use config::ServerConfig;
use determinism::Rng;
use disk::{Disk, DiskError, Entry, MemDisk};
use raft_log::legacy;
use releases::raft::VoterRecords;
use releases::{Release, Rules};
use storage_tool::{
    AlreadyFormatted, DirectoryKind, FormatError, FormatPlan, FormatRequest, QuorumFlag,
    SeededValues, ValidationError, info, plan,
};

const CONFIG: &str = "process.roles=controller
node.id=1
controller.quorum.bootstrap.servers=localhost:9093
controller.listener.names=CONTROLLER
listeners=CONTROLLER://localhost:9093
log.dirs=/k/a,/k/b
metadata.log.dir=/k/a";

const ZERO_CHECKPOINT: &str =
    "/k/a/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint";

fn config(lines: &str) -> ServerConfig {
    let lines = lines.lines().filter_map(|line| line.split_once('='));
    ServerConfig::parse(&Release::V4_4_0.rules(), lines).unwrap()
}

fn standalone() -> FormatRequest {
    FormatRequest {
        quorum: QuorumFlag::Standalone,
        ..FormatRequest::new("cluster")
    }
}

fn ignore_formatted() -> FormatRequest {
    FormatRequest {
        already_formatted: AlreadyFormatted::Skipped,
        ..standalone()
    }
}

fn value_source(seed: u64) -> SeededValues {
    SeededValues::new(Rng::from_seed(seed), 1_764_000_000_000)
}

fn plan_standalone(
    rules: &Rules,
    lines: &str,
    disk: &mut MemDisk,
) -> Result<FormatPlan, FormatError> {
    let mut values = value_source(7);
    plan(rules, &config(lines), &standalone(), disk, &mut values)
}

fn format(rules: &Rules, disk: &mut impl Disk, request: &FormatRequest) -> Result<(), FormatError> {
    // A retry uses another seed, so that its temporary file has a new name, as in a real second process.
    let mut value_source = value_source(match request.already_formatted {
        AlreadyFormatted::Refused => 7,
        AlreadyFormatted::Skipped => 8,
    });
    let plan = plan(rules, &config(CONFIG), request, disk, &mut value_source)?;
    Ok(plan.write(disk, &mut value_source)?)
}

/// A disk that crashes after `ops_left` mutating operations.
struct CrashingDisk<'a> {
    inner: &'a mut MemDisk,
    ops_left: usize,
}

impl CrashingDisk<'_> {
    fn count_op(&mut self) -> Result<&mut MemDisk, DiskError> {
        self.ops_left = self.ops_left.checked_sub(1).ok_or(DiskError::Crash)?;
        Ok(self.inner)
    }
}

impl Disk for CrashingDisk<'_> {
    fn list(&mut self, dir: &str) -> disk::Result<Vec<Entry>> {
        self.inner.list(dir)
    }
    fn create_dir_all(&mut self, dir: &str) -> disk::Result<()> {
        self.count_op()?.create_dir_all(dir)
    }
    fn create(&mut self, path: &str) -> disk::Result<()> {
        self.count_op()?.create(path)
    }
    fn append(&mut self, path: &str, bytes: &Bytes) -> disk::Result<()> {
        self.count_op()?.append(path, bytes)
    }
    fn sync(&mut self, path: &str) -> disk::Result<()> {
        self.count_op()?.sync(path)
    }
    fn rename(&mut self, from: &str, to: &str) -> disk::Result<()> {
        self.count_op()?.rename(from, to)
    }
    fn sync_dir(&mut self, dir: &str) -> disk::Result<()> {
        self.count_op()?.sync_dir(dir)
    }
    fn truncate(&mut self, path: &str, size: u64) -> disk::Result<()> {
        self.count_op()?.truncate(path, size)
    }
    fn remove(&mut self, path: &str) -> disk::Result<()> {
        self.count_op()?.remove(path)
    }
    fn remove_dir(&mut self, dir: &str) -> disk::Result<()> {
        self.count_op()?.remove_dir(dir)
    }
    fn read(&mut self, path: &str) -> disk::Result<Bytes> {
        self.inner.read(path)
    }
    fn read_at(&mut self, path: &str, at: u64, length: u64) -> disk::Result<Bytes> {
        self.inner.read_at(path, at, length)
    }
    fn size(&mut self, path: &str) -> disk::Result<Option<u64>> {
        self.inner.size(path)
    }
    fn set_read_only(&mut self, path: &str) -> disk::Result<()> {
        self.count_op()?.set_read_only(path)
    }
}

/// The path and size of every file in `dir`, except temporary ones.
fn finished_files(disk: &mut MemDisk, dir: &str) -> Vec<(String, u64)> {
    disk.files()
        .filter(|(path, _)| path.starts_with(dir))
        .filter(|(path, _)| !matches!(path.rsplit_once('.'), Some((_, "tmp" | "part"))))
        .map(|(path, content)| (path.to_owned(), content.len() as u64))
        .collect()
}

#[test]
fn formatting_a_directory_is_crash_atomic() {
    for release in Release::ALL {
        let rules = release.rules();
        // These releases have no --standalone.
        if rules.raft.voter_records == VoterRecords::Unsupported {
            continue;
        }
        let mut reference = MemDisk::new();
        format(&rules, &mut reference, &standalone()).unwrap();
        let expected = finished_files(&mut reference, "");
        let mut crash_count = 0;
        for ops_left in 0.. {
            let mut disk = MemDisk::new();
            let inner = &mut disk;
            let result = format(&rules, &mut CrashingDisk { inner, ops_left }, &standalone());
            for dir in ["/k/a", "/k/b"] {
                let meta = disk.size(&format!("{dir}/meta.properties")).unwrap();
                if meta.is_some() {
                    let [actual, expected] =
                        [&mut disk, &mut reference].map(|disk| finished_files(disk, dir));
                    assert_eq!(actual, expected, "{release} after {ops_left}");
                }
            }
            if result.is_ok() {
                break;
            }
            assert_eq!(result, Err(FormatError::Disk(DiskError::Crash)));
            crash_count += 1;
            format(&rules, &mut disk, &ignore_formatted()).unwrap();
            assert_eq!(
                finished_files(&mut disk, ""),
                expected,
                "{release}, formatted again after {ops_left}"
            );
        }
        assert!(crash_count > 15, "{release}: {crash_count} operations");
    }
}

#[test]
fn only_the_kip_1170_draft_deletes_the_legacy_file() {
    for (release, deleted) in [(Release::V4_4_0, false), (Release::Kip1170, true)] {
        let mut disk = MemDisk::new();
        for dir in ["/k/a", "/k/b"] {
            disk.create_dir_all(dir).unwrap();
            legacy::write(&mut disk, dir, &Bytes::from_static(b"old")).unwrap();
        }
        format(&release.rules(), &mut disk, &standalone()).unwrap();
        for dir in ["/k/a", "/k/b"] {
            let legacy = disk.size(&format!("{dir}/bootstrap.checkpoint")).unwrap();
            assert_eq!(legacy.is_none(), deleted, "{release} in {dir}");
        }
        assert_eq!(disk.size(ZERO_CHECKPOINT).unwrap(), Some(494), "{release}");
    }
}

#[test]
fn each_directory_has_its_own_kind_and_id() {
    let mut disk = MemDisk::new();
    let plan = plan_standalone(&Release::V4_3_1.rules(), CONFIG, &mut disk).unwrap();
    let mut kinds: Vec<_> = plan
        .directories
        .iter()
        .map(|dir| (dir.path.as_str(), dir.kind))
        .collect();
    kinds.sort_unstable();
    assert_eq!(
        kinds,
        [
            ("/k/a", DirectoryKind::DynamicVoter),
            ("/k/b", DirectoryKind::Data)
        ]
    );
    assert_eq!(
        plan.files_of("/k/b"),
        ["bootstrap.checkpoint", "meta.properties"]
    );
    let id = |index: usize| plan.directories[index].meta.directory_id.unwrap();
    assert_ne!(id(0), id(1));
    assert!(
        finished_files(&mut disk, "").is_empty(),
        "a plan writes nothing"
    );
}

#[test]
fn formatting_twice_is_refused_and_writes_nothing() {
    let rules = Release::V4_1_2.rules();
    let mut disk = MemDisk::new();
    format(&rules, &mut disk, &standalone()).unwrap();
    let before = finished_files(&mut disk, "");
    let error = format(&rules, &mut disk, &standalone()).unwrap_err();
    let directory = "/k/a".to_owned();
    assert_eq!(
        error,
        ValidationError::AlreadyFormatted { directory }.into()
    );
    let mut other = ignore_formatted();
    other.cluster_id = "other".to_owned();
    let message = format(&rules, &mut disk, &other).unwrap_err().to_string();
    assert!(
        message.contains("/k/a/meta.properties: expected cluster.id other, found cluster"),
        "{message}"
    );
    format(&rules, &mut disk, &ignore_formatted()).unwrap();
    assert_eq!(finished_files(&mut disk, ""), before);
}

#[test]
fn an_unreadable_directory_is_left_alone_unless_it_is_the_only_one() {
    let rules = Release::V4_4_0.rules();
    let mut disk = MemDisk::new();
    let corrupt = |disk: &mut MemDisk, dir: &str| {
        disk.create_dir_all(dir).unwrap();
        let file = format!("{dir}/meta.properties");
        disk.create(&file).unwrap();
        disk.append(&file, &"version=9\n".into()).unwrap();
    };
    corrupt(&mut disk, "/k/b");
    let plan = plan_standalone(&rules, CONFIG, &mut disk).unwrap();
    assert_eq!(plan.directories.len(), 1);
    assert_eq!(plan.unreadable[0].0, "/k/b");
    corrupt(&mut disk, "/k/a");
    let error = format(&rules, &mut disk, &standalone()).unwrap_err();
    assert_matches!(
        error,
        FormatError::Refused(ValidationError::NoUsableDirectory { .. })
    );
}

#[test]
fn info_describes_the_directories() {
    let mut disk = MemDisk::new();
    let config = config(CONFIG);
    let missing = info(&config, &mut disk).unwrap();
    assert_eq!(
        missing.problems,
        ["/k/a does not exist", "/k/b does not exist"]
    );
    disk.create_dir_all("/k/a").unwrap();
    disk.create_dir_all("/k/b").unwrap();
    let empty = info(&config, &mut disk).unwrap();
    assert_eq!(
        empty.problems,
        ["/k/a is not formatted", "/k/b is not formatted"]
    );
    format(&Release::V4_4_0.rules(), &mut disk, &standalone()).unwrap();
    let formatted = info(&config, &mut disk).unwrap();
    assert_eq!(formatted.directories, ["/k/a", "/k/b"]);
    assert!(formatted.problems.is_empty());
    let metadata = formatted.metadata.unwrap();
    assert_eq!(
        (metadata["node.id"].as_str(), metadata["version"].as_str()),
        ("1", "1")
    );
}

#[test]
fn standalone_rejects_an_ipv6_listener() {
    let lines = CONFIG.replace("CONTROLLER://localhost:9093", "CONTROLLER://[::1]:9093");
    let error = plan_standalone(&Release::V4_4_0.rules(), &lines, &mut MemDisk::new()).unwrap_err();
    let (host, port) = ("::1".to_owned(), 9093);
    let expected = ValidationError::StandaloneAddress { host, port };
    assert_eq!(error, expected.into());
}
