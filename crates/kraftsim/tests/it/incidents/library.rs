//! Tests that the library gives the same verdicts and diagnoses as the commands.

#[path = "../../../../../tests/inputs/manual-0.2.0/programs/rehearsals.rs"]
mod as_in_0_2_0;

use kraftsim::rehearsal::{Request, rehearse};
use kraftsim::{NodeId, Release};

use super::{Incident, Workdir, strings_at};
use crate::workdir::kept_nodes;

/// A request for one seed on these nodes after [`Workdir::after`].
pub(super) fn kept_request(dir: &Workdir, release: Release, ids: &[i32]) -> Request {
    let mut request = Request::new(release).seeds(1);
    for id in ids {
        let folder = dir.join(&format!("kept/a/node-{id}"));
        request = request
            .config(folder.join("server.properties"))
            .data(NodeId(*id), folder.join("data"));
    }
    request
}

#[test]
fn a_step_without_an_active_controller_fails_without_a_requirement() {
    let scenario = "version 5\nrelease 4.3.1\ncontrollers 1 2 3\nformat all\nstart all\nrun until stable\nstop all\n";
    let dir = Workdir::after(scenario);
    for (nodes, steps, status) in [
        (&[1][..], &[][..], 1),
        (&[1, 2], &[], 0),
        (&[1, 2], &["stop 2"], 1),
        (&[1, 2], &["stop 2", "start 2"], 1),
    ] {
        let mut line = format!("rehearse --on 4.3.1 --seeds 1 {}", kept_nodes(nodes));
        let mut request = kept_request(&dir, Release::V4_3_1, nodes);
        for step in steps {
            (line, request) = (format!("{line} --{step}"), request.step(step));
        }
        dir.expect(&line, status.into(), &[]);
        let report = rehearse(&request).unwrap();
        assert_eq!(report.verdict().exit_status(), status, "{line}");
    }
}
