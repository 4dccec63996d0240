//! SNAP-3, TXN-1 and BOOT-2: compare the metadata of nodes with the result of replaying the committed records.

use crate::committed_history::ReplayResult;
use crate::inspection::Inspection;
use crate::{Breach, Check, Checker, Context, Observed};

// The values of the const parameter of `ImageChecker`.
const TXN_1: u8 = 1;
const BOOT_2: u8 = 2;
const SNAP_3: u8 = 3;

pub(crate) type TransactionsAreHidden = ImageChecker<TXN_1>;
pub(crate) type StableStateIsCommitted = ImageChecker<BOOT_2>;
pub(crate) type ImagesMatchLog = ImageChecker<SNAP_3>;

/// Checks the invariant that `K` selects: TXN-1 (1), BOOT-2 (2) or SNAP-3 (3). All three compare a node with two independent replays of
/// the log: one into a `MetadataImage`, and one into the reference model.
#[derive(Clone, Debug, Default)]
pub(crate) struct ImageChecker<const K: u8>;

impl<const K: u8> Checker for ImageChecker<K> {
    const CHECK: Check = match K {
        TXN_1 => Check {
            id: "TXN-1",
            statement: "Only the active controller sees the metadata of an open transaction; all others see it after the \
                end of the transaction.",
            details: "",
            source: "KIP-866; 4.4:metadata/src/main/java/org/apache/kafka/image/loader/MetadataBatchLoader.java",
            input: "loaded metadata",
        },
        BOOT_2 => Check {
            id: "BOOT-2",
            statement: "The stable state of a controller is a replay of the committed records; it contains no \
                uncommitted records and no records from local files.",
            details: "On a real node with 2,000 entries of metadata or more, it runs at fewer offsets, in proportion to the \
                entries.",
            source: "4.4:metadata/src/main/java/org/apache/kafka/controller/OffsetControlManager.java",
            input: "a controller's stable state",
        },
        _ => Check {
            id: "SNAP-3",
            statement: "A snapshot and the records after it give the same image as the whole log, on every node and at every \
                committed offset, and in every release that supports the snapshot's feature levels.",
            details: "Each change is compared by a digest, and the whole image when its process or the run ends. A snapshot \
                that a process finds at its start is checked when it is loaded, and when the run ends. `audit` compares \
                at once. It also objects to an imported or damaged snapshot that no node loads, and covers a cluster \
                that began with a snapshot of more than 2,000 records.",
            source: "KIP-630; Kafka's raft simulation: ConsistentCommittedData",
            input: "loaded metadata",
        },
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, event: &Observed<'_>) -> Result<(), Breach> {
        match (K, *event) {
            (TXN_1, Observed::Image(view)) => check_transaction(cx, view.offset),
            (SNAP_3, Observed::Image(view)) | (BOOT_2, Observed::Stable(view))
                if view.offset >= cx.logs.replays.first_checked_image =>
            {
                check_equal(cx)
            }
            (SNAP_3, Observed::CheckpointContent { .. }) => check_equal(cx),
            _ => Ok(()),
        }
    }

    #[inline]
    fn inspect(&mut self, cx: &mut Context<'_>, event: &Inspection<'_>) -> Result<(), Breach> {
        if K == SNAP_3 {
            super::audit::check(cx, event)?;
        }
        Ok(())
    }
}

/// Reports the result of comparing the observed image or snapshot with the replays.
pub(super) fn check_equal(cx: &mut Context<'_>) -> Result<(), Breach> {
    match &cx.logs.replays.result {
        ReplayResult::NotCompared | ReplayResult::InsideTransaction => {}
        ReplayResult::Equal => cx.coverage.mark(),
        ReplayResult::Differs(breach) => {
            cx.coverage.mark();
            return Err(breach.clone());
        }
    }
    Ok(())
}

/// TXN-1 checks only the loader's images: the active controller's stable offset may lie inside its own transaction.
fn check_transaction(cx: &mut Context<'_>, offset: i64) -> Result<(), Breach> {
    let result = &cx.logs.replays.result;
    cx.coverage
        .mark_if(!matches!(result, ReplayResult::NotCompared));
    if matches!(result, ReplayResult::InsideTransaction)
        && cx.logs.pruned_epoch_at(offset).is_none()
    {
        return Err(Breach::TransactionVisible { offset });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use records::OffsetAndEpoch;
    use records::metadata::VersionedRecord;
    use releases::Release;

    use super::{BOOT_2, ImageChecker, Observed, SNAP_3, TXN_1};
    use crate::test_harness::Harness;
    use crate::testing::{abort, begin, end, metadata_version, no_op, replay, view};

    fn harness<const K: u8>() -> Harness<ImageChecker<K>> {
        let log = [
            metadata_version(20),
            begin(),
            metadata_version(21),
            abort(),
            begin(),
            end(),
        ];
        let batches: Vec<_> = log.chunks(1).map(|records| (1, records)).collect();
        let mut harness = Harness::default();
        harness.commit(&batches).unwrap();
        harness
    }

    #[test]
    fn an_image_that_differs_from_the_replay_is_rejected() {
        let rules = Release::V4_0_2.rules();
        let correct_image = &replay(&[metadata_version(20)], &rules);
        let wrong_image = &replay(&[metadata_version(21)], &rules);
        assert_ne!(correct_image, wrong_image);
        let view = |offset, image| view(offset, image, &rules);
        let mut snapshots = harness::<SNAP_3>();
        snapshots.accept(2, Observed::Image(view(0, correct_image)));
        snapshots.accept(2, Observed::Image(view(3, correct_image)));
        snapshots.reject(2, Observed::Image(view(3, wrong_image)));
        let mut stable = harness::<BOOT_2>();
        stable.accept(2, Observed::Stable(view(5, correct_image)));
        stable.reject(2, Observed::Stable(view(5, wrong_image)));

        // A bug in `MetadataImage` would affect the node and the replay alike, so only the reference model can reveal it.
        let mut with_right_hash = view(0, wrong_image);
        with_right_hash.hash = correct_image.hash();
        harness::<SNAP_3>().reject(2, Observed::Image(with_right_hash));
    }

    #[test]
    fn a_snapshot_that_lacks_a_record_is_rejected() {
        let id = OffsetAndEpoch::new(4, 1);
        let observe = |records: &[VersionedRecord]| {
            let voters = None;
            let content = Observed::CheckpointContent {
                id,
                voters,
                records,
            };
            harness::<SNAP_3>().observe(1, content)
        };
        assert_eq!(observe(&[metadata_version(20)]), Ok(()));
        assert!(observe(&[metadata_version(21)]).is_err());
        assert!(observe(&[]).is_err());
    }

    #[test]
    fn an_image_from_inside_a_transaction_is_rejected() {
        let rules = Release::V4_0_2.rules();
        let image = replay(&[no_op()], &rules);
        let view = |offset| view(offset, &image, &rules);
        let mut harness = harness::<TXN_1>();
        harness.reject(2, Observed::Image(view(2)));
        harness.accept(2, Observed::Image(view(3)));
    }
}
