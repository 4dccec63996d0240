//! Tests that the library gives the same verdicts and diagnoses as the commands.

#[path = "../../../../../tests/inputs/manual-0.1.5/programs/rehearsals.rs"]
mod as_in_0_1_5;

use kraftsim::rehearsal::{Request, rehearse};
use kraftsim::{NodeId, Release};

use super::{Incident, Workdir, strings_at};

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
        let mut line = "rehearse --on 4.3.1 --seeds 1".to_owned();
        let mut request = Request::new(Release::V4_3_1).seeds(1);
        for id in nodes {
            let folder = format!("kept/a/node-{id}");
            line = format!("{line} -c {folder}/server.properties");
            request = request
                .config(dir.join(&format!("{folder}/server.properties")))
                .data(NodeId(*id), dir.join(&format!("{folder}/data")));
        }
        for step in steps {
            (line, request) = (format!("{line} --{step}"), request.step(step));
        }
        dir.expect(&line, status.into(), &[]);
        let report = rehearse(&request).unwrap();
        assert_eq!(report.verdict().exit_status(), status, "{line}");
    }
}
