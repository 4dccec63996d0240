//! What FEAT-3 knows about the voters of a dynamic quorum.

use super::cluster::assert_only_if_wrong;
use crate::Symptom;
use crate::inspection::{Fact, Inspection};
use crate::testing::{metadata_version, voters_record};

#[test]
fn an_unregistered_voter_counts_if_only_the_newest_snapshot_names_it() {
    assert_only_if_wrong(Symptom::LevelNotOfVoter, |cluster, is_voter| {
        let (newest, older) = if is_voter { (1, 2) } else { (2, 1) };
        cluster
            .checks
            .set_initial_voters(9, &voters_record(&[newest]));
        cluster
            .checks
            .set_initial_voters(5, &voters_record(&[older]));
        cluster.inspect(&Inspection::Fact(Fact::ControllerProcess(Some(&[]))));
        cluster.commit(&[metadata_version(24)])
    });
}
