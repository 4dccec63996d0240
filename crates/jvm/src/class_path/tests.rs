use std::fs;

use bytes::BufMut as _;
use tempfile::TempDir;

use super::*;

/// Builds a class whose method loads the string `text`. `debug_constants` is the number of unused constants, which shift later indexes.
fn class_bytes(name: &str, text: &str, debug_constants: u8) -> Vec<u8> {
    let mut file = b"\xca\xfe\xba\xbe\0\0\0\x3d\0".to_vec();
    file.push(9 + debug_constants);
    for utf8 in [name, text, "Code", "LineNumberTable", "run", "()V"]
        .into_iter()
        .chain(std::iter::repeat_n("local", debug_constants.into()))
    {
        file.push(1);
        file.put_u16(utf8.len().try_into().unwrap());
        file.extend(utf8.bytes());
    }
    let (this_class, string) = (7 + debug_constants, 8 + debug_constants);
    file.extend([7, 0, 1, 8, 0, 2]);
    // The header, without interfaces or fields, and one method with one attribute.
    file.extend([
        0, 0, 0, this_class, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 5, 0, 6, 0, 1,
    ]);
    file.extend([
        0, 3, 0, 0, 0, 27, 0, 1, 0, 1, 0, 0, 0, 3, 18, string, 176, 0, 0,
    ]);
    file.extend([0, 1, 0, 4, 0, 0, 0, 6, 0, 1, 0, 0, 0, debug_constants, 0, 0]);
    file
}

/// A fake Kafka build: a temporary directory with empty jars in `kafka/libs`.
struct Build(TempDir);

impl Build {
    fn new() -> Self {
        let build = Build(tempfile::tempdir().unwrap());
        for name in [
            "-clients-4.3.1",
            "-clients-4.3.1-test",
            "-raft-4.3.1",
            "-metadata-4.3.1",
            "_2.13-4.3.1",
        ] {
            build.write_empty_jar(&format!("kafka/libs/kafka{name}.jar"));
        }
        build
    }

    fn write(&self, name: &str, content: &[u8]) {
        let path = self.0.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, content).unwrap();
    }

    fn write_empty_jar(&self, name: &str) {
        self.write(name, &[&b"PK\x05\x06"[..], &[0; 18]].concat());
    }

    fn write_class(&self, directory: &str, name: &str, text: &str, debug_constants: u8) {
        let content = class_bytes(name, text, debug_constants);
        self.write(&format!("{directory}/{name}.class"), &content);
    }

    /// Reads the class path that consists of `entries`, which are relative paths separated by spaces.
    fn read(&self, entries: &str) -> Result<ClassPath, DriverError> {
        let entries = entries.split(' ').map(|entry| self.0.path().join(entry));
        ClassPath::read(Path::new(&std::env::join_paths(entries).unwrap()))
    }
}

#[test]
fn equivalent_directory_paths_resolve_to_the_same_jars() {
    let build = Build::new();
    for spelling in [
        "kafka",
        "kafka/libs",
        "kafka/libs/",
        "kafka/libs/*",
        "kafka/libs/*.jar",
    ] {
        let class_path = build.read(spelling).unwrap();
        let actual = (class_path.base, class_path.paths().count());
        assert_eq!(actual, (Release::V4_3_1, 4), "{spelling}");
    }
}

#[test]
fn two_versions_of_a_module_are_rejected_only_within_one_directory() {
    let build = Build::new();
    build.write_empty_jar("new/kafka-clients-4.4.0.jar");
    assert!(build.read("new").is_err());
    let patched = build.read("new/kafka-clients-4.4.0.jar kafka").unwrap();
    assert_eq!(patched.base, Release::V4_4_0);
    assert_eq!(build.read("kafka new").unwrap().base, Release::V4_3_1);
    build.write_empty_jar("kafka/libs/kafka-raft-4.4.0.jar");
    assert!(build.read("kafka").is_err());
}

#[test]
fn an_entry_that_java_would_ignore_is_refused() {
    let build = Build::new();
    build.write_class("classes/main", "a/A", "", 0);
    build.write("src/a/A.java", b"");
    build.write("resources/a.json", b"");
    build.write("truncated.jar", b"PK");
    for entry in [
        "missing",
        "classes",
        "classes/main/a",
        "classes/main/*",
        "src",
        "truncated.jar",
    ] {
        assert!(build.read(&format!("{entry} kafka")).is_err(), "{entry}");
    }
    assert!(build.read("classes/main resources kafka").is_ok());
}

#[test]
fn changed_classes_ignore_debug_info_and_shadowed_classes() {
    let build = Build::new();
    build.write_class("old", "a/A", "old", 0);
    build.write_class("old", "a/A$Moved", "old", 0);
    build.write_class("new", "a/A", "new", 0);
    build.write_class("new", "a/A$Moved", "old", 2);
    build.write_class("new", "b/Added", "new", 0);
    let baseline = build.read("old kafka").unwrap();
    let changed = |entries| {
        let class_path = build.read(entries).unwrap();
        Vec::from_iter(class_path.changed_classes(&baseline).unwrap())
    };
    assert_eq!(changed("new old kafka"), ["a.A", "b.Added"]);
    assert_eq!(changed("old new kafka"), ["b.Added"]);
    assert!(build.read("new old kafka").unwrap().check_order().is_err());
    assert!(build.read("new kafka").unwrap().check_order().is_ok());
}

#[test]
fn the_digest_depends_on_content_and_order_but_not_on_paths() {
    let build = Build::new();
    for (directory, text) in [("old", "old"), ("copy", "old"), ("new", "new")] {
        build.write_class(directory, "a/A", text, 0);
    }
    let digest = |entries| build.read(entries).unwrap().digest();
    assert_eq!(digest("old kafka"), digest("copy kafka/libs"));
    assert_ne!(digest("old kafka"), digest("new kafka"));
    assert_ne!(digest("old new kafka"), digest("new old kafka"));
}

#[test]
fn a_class_that_is_deleted_after_reading_is_detected() {
    let build = Build::new();
    build.write_class("classes", "a/A", "", 0);
    let class_path = build.read("classes kafka").unwrap();
    class_path.check_unchanged().unwrap();
    fs::remove_file(build.0.path().join("classes/a/A.class")).unwrap();
    assert!(class_path.check_unchanged().is_err());
}

#[test]
fn a_truncated_class_is_malformed() {
    let file = class_bytes("a/A", "", 1);
    assert_eq!(ClassFile::parse(&file).unwrap().name, "a/A");
    assert!((0..file.len()).all(|length| ClassFile::parse(&file[..length]).is_none()));
}

#[test]
fn a_patch_has_the_methods_whose_constants_differ_and_survives_damaged_classes() {
    let old = class_bytes("a/A", "old", 0);
    let changes = |new: Vec<u8>| {
        let mut patch = Patch::default();
        patch.add_class("a/A.class", Some(&old), new);
        let coverage = patch.coverage(&BTreeSet::new());
        (coverage.lines.len(), coverage.unmeasured.len())
    };
    assert_eq!(changes(class_bytes("a/A", "old", 3)), (0, 0));
    assert_eq!(changes(class_bytes("a/A", "new", 3)), (1, 0));
    assert!((0..old.len()).all(|length| changes(old[..length].to_vec()) == (0, 1)));
}
