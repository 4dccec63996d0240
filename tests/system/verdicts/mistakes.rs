//! Property test: after random operator mistakes, a verdict or recovery procedure that claims to be lossless must be lossless. The
//! test compares the metadata before the mistake with the leader's metadata after the recovery, without kraftsim's loss detection.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use determinism::Rng;
use image::{Delta, Dialect, MetadataImage, metadata_records};
use kraftsim_tests::tier;
use raft_log::batch::read_batches;
use releases::Release;
use serde_json::Value;

use super::env::{
    METADATA_LOG_DIR, TestEnv, VOTERS_KEY, edit_file, files, get_property, list, metadata_dir,
    set_property,
};

/// Replays the newest checkpoint and the log, and lists the resulting topics, configs, ACLs, users and quotas.
fn entities(log: &Path) -> BTreeSet<String> {
    let offset = |file: &Path| {
        file.file_name().unwrap().to_str().unwrap()[..20]
            .parse::<i64>()
            .unwrap()
    };
    let batches =
        |file: &Path| read_batches("", &fs::read(file).unwrap().into(), 0).map_while(Result::ok);
    let checkpoint = files(log, ".checkpoint")
        .pop()
        .filter(|file| offset(file) > 0);
    let checkpoint_end = checkpoint.as_deref().map_or(0, offset);
    let segments = files(log, ".log");
    let log_batches = segments
        .iter()
        .flat_map(|file| batches(file))
        .filter(|batch| batch.base_offset() >= checkpoint_end);
    let (mut image, dialect) = (
        MetadataImage::empty(),
        Dialect::from_rules(&Release::V4_1_2.rules()),
    );
    for batch in checkpoint
        .iter()
        .flat_map(|file| batches(file))
        .chain(log_batches)
    {
        for record in metadata_records(&batch).unwrap() {
            // The image rejects transaction markers and newer feature levels. Neither affects the listed entities.
            let _ = image.apply(&record, &dialect, &mut Delta::default());
        }
    }
    let mut entities = BTreeSet::new();
    let topics = image.topics().iter();
    entities.extend(topics.map(|topic| {
        let partitions = topic.partitions().count();
        format!("{} {} {partitions}", topic.name(), topic.id())
    }));
    entities.extend(image.configs().iter().map(|config| format!("{config:?}")));
    entities.extend(image.acls().iter().map(|acl| format!("{acl:?}")));
    let (users, quotas) = (image.scram().iter(), image.client_quotas().iter());
    entities.extend(users.map(|user| format!("{} {}", user.name, user.mechanism)));
    entities.extend(quotas.map(|quota| format!("{quota:?}")));
    entities
}

const MISTAKE_KIND_COUNT: u64 = 12;

/// Applies mistake number `kind` to one node. Returns `None` if a file operation is impossible. `may_wipe` allows deleting the log.
fn inject_mistake(kind: u64, config: &str, may_wipe: bool, rng: &mut Rng) -> Option<()> {
    let dir = metadata_dir(config);
    let (log, meta) = (
        dir.join(METADATA_LOG_DIR),
        Some(dir.join("meta.properties")).filter(|file| file.exists())?,
    );
    let new_dir = format!("{}-new", dir.display());
    let mut random_file = |suffix: &str| rng.pick(&files(&log, suffix)).cloned();
    match kind {
        0 | 1 => {
            let file = random_file([".log", ".checkpoint"][kind as usize])?;
            let size = Some(fs::metadata(&file).unwrap().len()).filter(|size| *size > 0)?;
            edit_file(&file, |bytes| bytes[rng.below(size) as usize] ^= 0x55);
        }
        2 => fs::remove_file(random_file(".log")?).unwrap(),
        3 => files(&log, ".checkpoint")
            .iter()
            .for_each(|file| fs::remove_file(file).unwrap()),
        4 => fs::remove_file(meta).unwrap(),
        5 => fs::write(log.join("quorum-state"), "garbage").ok()?,
        6 => {
            fs::create_dir(&new_dir).ok()?;
            set_property(config, "metadata.log.dir", &new_dir);
        }
        7 => {
            fs::create_dir(&new_dir).ok()?;
            set_property(config, "log.dirs", &format!("{new_dir},{}", dir.display()));
        }
        8 => set_property(meta, "cluster.id", "BBBBBBBBBBBBBBBBBBBBBQ"),
        9 => {
            let id = get_property(config, "node.id").unwrap();
            set_property(config, "node.id", &format!("7{id}"));
            let voters = get_property(config, VOTERS_KEY)?;
            set_property(
                config,
                VOTERS_KEY,
                &voters.replace(&format!("{id}@"), &format!("7{id}@")),
            );
        }
        10 if may_wipe => fs::remove_dir_all(log).ok()?,
        11 if may_wipe && !dir.join("orders-0").exists() => fs::remove_dir_all(&dir)
            .and_then(|()| fs::create_dir(&dir))
            .unwrap(),
        _ => {}
    }
    Some(())
}

/// Rehearses a start. Returns the verdict, and whether the leader (if any) has all `expected` entities in every outcome.
fn rehearse_start(
    env: &TestEnv,
    configs: &[String],
    options: &str,
    expected: &BTreeSet<String>,
) -> (Value, bool) {
    let folder = tempfile::tempdir().unwrap();
    let output_dir = folder.path().join("kept");
    let line = format!("rehearse --json --seeds 2 {options}");
    let document = env
        .run_with(&line, configs, &["--keep", output_dir.to_str().unwrap()])
        .json();
    let is_intact = (1..)
        .zip(list(&document["outcomes"]))
        .all(|(number, outcome)| {
            outcome["phases"][0]["leader"]
                .as_i64()
                .is_none_or(|leader| {
                    let config =
                        output_dir.join(format!("ending-{number}/node-{leader}/server.properties"));
                    entities(&metadata_dir(config).join(METADATA_LOG_DIR)).is_superset(expected)
                })
        });
    (document["verdict"].clone(), is_intact)
}

/// Rehearses a start in the order that `procedure` prescribes. `original_ids` are the node ids before the procedure was applied.
fn rehearse_start_after(
    env: &TestEnv,
    original_ids: &[String],
    procedure: &Value,
    expected: &BTreeSet<String>,
) -> (Value, bool) {
    let (mut configs, mut order, mut release) = (Vec::new(), Vec::new(), "");
    let commands = list(&procedure["commands"])
        .iter()
        .skip_while(|command| command["action"] != "start");
    for command in commands.take_while(|command| command["action"] != "admin") {
        match original_ids
            .iter()
            .position(|id| id.parse().ok() == command["node"].as_i64())
        {
            // A procedure starts a node again if its first start exits. That changes no other node's log.
            Some(index) if configs.contains(&env.configs[index]) => {}
            Some(index) => {
                configs.push(env.configs[index].clone());
                order.push(get_property(&env.configs[index], "node.id").unwrap());
                release = command["release"].as_str().unwrap();
            }
            None => order.push("+10s".to_owned()),
        }
    }
    order.pop();
    rehearse_start(
        env,
        &configs,
        &format!("--on {release} --start-order {}", order.join(",")),
        expected,
    )
}

/// Checks the property for one seed. Returns labels for the results and procedure kinds that occurred.
fn check_seed(seed: u64) -> Vec<String> {
    let (env, release) = match seed % 5 {
        0 => (TestEnv::combined(), "3.9.2"),
        1 => (TestEnv::from_history("l1-rich-4.4.0", "final"), "4.4.0"),
        2 => (
            TestEnv::from_history("l2-snapshots-4.1.2", "final"),
            "4.1.2",
        ),
        3 => (
            TestEnv::from_history("l2-snapshots-static-4.0.2", "final"),
            "4.0.2",
        ),
        _ => (TestEnv::from_history("l4-upgrade-static", "final"), "4.4.0"),
    };
    let (expected, mut rng) = (entities(&env.log_path(0)), Rng::from_seed(seed));
    assert!(!expected.is_empty());
    let second_mistake = rng.chance(1, 3).then(|| rng.below(MISTAKE_KIND_COUNT));
    for kind in std::iter::once(seed % MISTAKE_KIND_COUNT).chain(second_mistake) {
        let first_affected = rng.below(env.configs.len() as u64) as usize;
        for (index, config) in env.configs.iter().enumerate().skip(first_affected) {
            inject_mistake(kind, config, index > 0 || seed.is_multiple_of(5), &mut rng);
        }
    }
    let (verdict, is_intact) =
        rehearse_start(&env, &env.configs, &format!("--on {release}"), &expected);
    assert!(
        is_intact || (verdict["lossless"] == false && verdict["exit_status"] == 1),
        "seed {seed}: {verdict:#}"
    );
    let mut observed_results = vec![format!(
        "intact {is_intact}, claimed {}",
        verdict["lossless"]
    )];
    let diagnosis = env.json(&format!("diagnose --on {release} --seeds 2"));
    assert!(
        is_intact || diagnosis["verdict"]["lossless"] == false,
        "seed {seed}"
    );
    let original_ids: Vec<String> = env
        .configs
        .iter()
        .map(|config| get_property(config, "node.id").unwrap())
        .collect();
    let message_checksums = || env.shell("find data-1/orders-0 -type f -exec cksum {} + | sort");
    let (checksums, procedures) = (message_checksums(), list(&diagnosis["procedures"]));
    env.shell("mkdir .broken && cp -R ./* .broken");
    for procedure in procedures {
        assert_eq!(
            procedure["lossless"], procedures[0]["lossless"],
            "seed {seed}"
        );
        env.shell("rm -rf ./* && cp -R .broken/* .");
        env.apply_procedure(procedure);
        assert_eq!(message_checksums(), checksums, "seed {seed}: {procedure:#}");
        if procedure["lossless"] == true {
            let (verdict, is_intact) =
                rehearse_start_after(&env, &original_ids, procedure, &expected);
            assert!(
                is_intact && verdict["lossless"] == true,
                "seed {seed}: {procedure:#}\n{verdict:#}"
            );
            observed_results.push(procedure["kind"].as_str().unwrap().to_owned());
        }
    }
    observed_results
}

/// The default of 60 seeds combines each cluster with each mistake. The environment variable `KRAFTSIM_MISTAKES` sets another count.
#[test]
fn a_claim_of_no_loss_is_true() {
    let requested_count = std::env::var("KRAFTSIM_MISTAKES").ok();
    let may_end_early = requested_count.is_none() && !cfg!(feature = "long-tests");
    let count = requested_count.map_or(tier::by_tier(2, 60, 60), |count| count.parse().unwrap());
    let mut observed_results = BTreeSet::new();
    // These results must occur, so that the property cannot hold vacuously. The full tier stops once they all have.
    let required_results = [
        "intact false, claimed false",
        "intact true, claimed true",
        "change-config",
        "move-directory",
        "format-missing",
        "rewrite-meta-properties",
        "move-aside",
        "copy-log",
        "resync",
    ];
    let is_complete = |observed_results: &BTreeSet<String>| {
        required_results
            .iter()
            .all(|result| observed_results.contains(*result))
    };
    for seed in 0..count {
        observed_results.extend(check_seed(seed));
        if may_end_early && is_complete(&observed_results) {
            break;
        }
    }
    assert!(
        tier::IS_DEFAULT || is_complete(&observed_results),
        "{observed_results:?}"
    );
}
