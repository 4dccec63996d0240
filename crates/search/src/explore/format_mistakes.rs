//! Runs the storage tool with the mistakes that operators make. TOOL-2 checks each result.

use crate::workload::{Cluster, Draw, set_config};
use determinism::{Rng, Time};
use records::feature::{KRAFT_VERSION, METADATA_VERSION};
use scenario::action::{DiskAction, Format, FormatVoters, Nodes, ReformatPolicy, VoterListFlaw};
use strum::VariantArray;

pub(super) const OTHER_CLUSTER_ID: &str = "b3RoZXItY2x1c3Rlci1pZA";

/// Values of `--add-scram`. The first four are valid.
const SCRAM_ARGUMENTS: [&str; 16] = [
    "SCRAM-SHA-512=[name=carol,password=x,iterations=4097]",
    r#"SCRAM-SHA-256=[name="carol",password="x",salt="c2FsdA=="]"#,
    "SCRAM-SHA-256=[name=carol,salt=c2FsdA==,saltedpassword=c2VjcmV0,iterations=16384]",
    "SCRAM-SHA-512=[name=alice,salt=c2FsdA==,saltedpassword=c2VjcmV0]",
    "SCRAM-SHA-1=[name=carol,password=x]",
    "SCRAM-SHA-256=name=carol,password=x]",
    "SCRAM-SHA-256=[name=carol,password=x",
    "SCRAM-SHA-256=[password=x]",
    "SCRAM-SHA-256=[name=carol]",
    "SCRAM-SHA-256=[name=carol,password]",
    "SCRAM-SHA-256=[name=carol,saltedpassword=c2VjcmV0]",
    "SCRAM-SHA-256=[name=carol,password=x,salt=?]",
    "SCRAM-SHA-256=[name=carol,password=x,rounds=4096]",
    "SCRAM-SHA-256=[name=carol,password=x,iterations=4095]",
    "SCRAM-SHA-256=[name=carol,salt=c2FsdA==,saltedpassword=c2VjcmV0,iterations=16385]",
    "SCRAM-SHA-256=[name=carol,password=x,iterations=many]",
];

fn on_one_node(cluster: &Cluster, format: &Format, rng: &mut Rng) -> Format {
    Format {
        nodes: Nodes::single(rng.choose(&cluster.ids())),
        ..format.clone()
    }
}

/// Runs the tool, so that the disks can be read afterwards.
pub(super) fn run_tool(cluster: &mut Cluster, format: Format) {
    cluster.act(DiskAction::Format(format));
    cluster.run_for(Time::ZERO);
}

/// Formats emptied disks with variations of `correct`, most of them wrong. The caller must format all disks again.
pub(super) fn try_wrong_options(
    cluster: &mut Cluster,
    correct: &Format,
    rng: &mut Rng,
) -> Option<()> {
    for _ in 0..rng.below(12) {
        let mut format = on_one_node(cluster, correct, rng);
        match rng.below(5) {
            0 => format.scram.push(rng.choose(&SCRAM_ARGUMENTS).to_owned()),
            1 => {
                let flaw = rng.choose(VoterListFlaw::VARIANTS);
                format.voters = Some(FormatVoters::FlawedControllers(flaw));
            }
            2 => {
                let table = correct.release?.features();
                let version = rng.choose(&[table.minimum_bootstrap, table.latest_testing]);
                format.metadata_version = Some(table.metadata_version(version)?.name.to_owned());
                if rng.chance(1, 3) {
                    let level = (METADATA_VERSION.to_owned(), version.0);
                    format.features.push(level);
                }
                format.scram.push("alice".to_owned());
            }
            3 if rng.chance(1, 3) => format.features.push(("unknown-feature".to_owned(), 1)),
            _ => {
                use FormatVoters::{NoInitialControllers, Standalone};
                let level = rng.choose(&[0, 0, 1, 1, 2]);
                format.features.push((KRAFT_VERSION.to_owned(), level));
                if rng.chance(1, 2) {
                    format.voters =
                        rng.choose(&[None, Some(Standalone), Some(NoInitialControllers)]);
                }
            }
        }
        run_tool(cluster, format);
    }
    if rng.chance(1, 4) {
        try_unreadable_directory(cluster, correct, rng)?;
    }
    Some(())
}

/// Damages the version number in a `meta.properties`, in some seeds adds a log directory, and runs the tool on that disk.
fn try_unreadable_directory(cluster: &mut Cluster, correct: &Format, rng: &mut Rng) -> Option<()> {
    const KEY: &[u8] = b"version=";
    let id = rng.choose(&cluster.ids());
    let mut format = correct.clone();
    format.nodes = Nodes::single(id);
    run_tool(cluster, format.clone());
    let machine = cluster.machine(id);
    let path = disk::path::join(machine.metadata_dir(), "meta.properties");
    let file = machine.disk().peek(&path)?;
    let byte = file.windows(KEY.len()).position(|window| window == KEY)? + KEY.len();
    let corruption = format!("corrupt {id}:meta.properties at byte {byte}");
    cluster.command(&corruption);
    if rng.chance(1, 2) {
        let directories = &cluster.machine(id).config().server().log_dirs;
        let directories = format!("{},/added", directories.join(","));
        cluster.declare(set_config(Some(id), "log.dirs", &directories));
    }
    format.formatted = rng.chance(1, 2).then_some(ReformatPolicy::IgnoreFormatted);
    run_tool(cluster, format);
    Some(())
}

/// Runs the tool on disks that are formatted already. It must leave them as they are.
pub(super) fn try_formatted_disks(cluster: &mut Cluster, correct: &Format, rng: &mut Rng) {
    for _ in 0..rng.below(3) {
        let mut format = on_one_node(cluster, correct, rng);
        format.formatted = rng.chance(1, 2).then_some(ReformatPolicy::IgnoreFormatted);
        format.cluster_id = rng.chance(1, 3).then(|| OTHER_CLUSTER_ID.to_owned());
        run_tool(cluster, format);
    }
}
