//! The configurations of a new cluster, for the laws about rehearsals.

use itertools::Itertools as _;

use crate::workdir::Workdir;

/// Writes `ID.properties` for each node of a static quorum. Returns the folder, and the lines of a path that give the nodes.
pub(super) fn new_cluster(controllers: &[i32], brokers: &[i32]) -> (Workdir, String) {
    let voters = controllers.iter().map(|id| format!("{id}@c{id}:9093"));
    let voters = format!("controller.quorum.voters={}", { voters }.join(","));
    let (dir, mut lines) = (Workdir::new(), "new-cluster\non 4.4.0\n".to_owned());
    for id in controllers.iter().chain(brokers) {
        let own = if brokers.contains(id) {
            format!("process.roles=broker\nlisteners=PLAINTEXT://b{id}:9092")
        } else {
            format!("process.roles=controller\nlisteners=CONTROLLER://c{id}:9093")
        };
        let common = "controller.listener.names=CONTROLLER\nlog.dirs=data\nmin.insync.replicas=2";
        let file = format!("{id}.properties");
        dir.write(&file, format!("node.id={id}\n{own}\n{voters}\n{common}\n"));
        lines = format!("{lines}config {file}\n");
    }
    (dir, lines)
}
