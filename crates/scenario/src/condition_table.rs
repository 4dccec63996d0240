//! All conditions, as `kraftsim explain conditions` and the manual list them.

/// The syntax of each condition, and when it is true.
pub const CONDITIONS: &[(&str, &str)] = &[
    (
        "stable",
        "the cluster has finished reacting: it is `writable`, and every running node that can reach the leader follows it, has caught up, and has nothing left to register or report",
    ),
    (
        "writable",
        "a write can commit now: a controller is `ready`, and replicates to a majority of the voters",
    ),
    (
        "ready",
        "a controller is `active`, and has committed a metadata.version. It may have lost its majority since",
    ),
    (
        "active [NODE]",
        "this controller, or any, leads, and has completed its activation",
    ),
    (
        "claimed [NODE]",
        "this controller, or any, leads, and has not completed its activation yet",
    ),
    (
        "leader [NODE]",
        "this node, or any, is a raft leader, even one that has resigned; `writable` requires a working quorum",
    ),
    (
        "leads ID epoch N",
        "the node leads this epoch, and no node leads a higher one",
    ),
    (
        "leader-unchanged",
        "the leader of the last `mark-leader`, or else the first active controller, still `leads` that epoch and has not resigned",
    ),
    (
        "advanced NODES beyond OFFSET",
        "one of the nodes is `active`, with a high watermark above the offset",
    ),
    (
        "caught-up NODES",
        "the node knows the leader, has loaded all that it knows to be committed, and is registered and idle. An isolated node does not know that it lags",
    ),
    (
        "converged",
        "all nodes run with the same leader, epoch and log, and one knows that it is all committed",
    ),
    (
        "quiescent",
        "a controller is active, and the running nodes have registered and loaded all its records except no-ops. Running brokers were unfenced once, and have nothing to report",
    ),
    (
        "voter NODE [port N]",
        "the leader's voter set contains the node; `port` needs an id",
    ),
    (
        "non-voter NODE",
        "the leader's voter set does not contain the node",
    ),
    ("running NODES", "the process runs, or is starting"),
    ("down NODES", "the process does not run, for any reason"),
    (
        "exited NODES [\"words\"]",
        "the process ended with an error of its own or refused to start, with these words in its reason or exception. After an injected crash it is only `down`",
    ),
    (
        "registered NODES",
        "the node has loaded the registration of its process",
    ),
    (
        "fenced NODES",
        "the active controller has loaded that the broker is fenced",
    ),
    (
        "unfenced NODES",
        "the active controller has loaded that the broker is unfenced, and the broker knows it",
    ),
    (
        "in-isr NODES",
        "the broker is `unfenced`, and in the ISR of each of its partitions that has a leader",
    ),
    (
        "partitions offline|under-min-isr|under-replicated COUNT",
        "so many partitions are in this state. `offline`: it has no leader. `under-min-isr`: it has a leader, and its ISR is incomplete and below `min.insync.replicas`. `under-replicated`: it lacks a leader or an ISR member",
    ),
    (
        "topic NAME [partitions COUNT] [on NODE]",
        "the node, by default the active controller, has loaded this topic",
    ),
    (
        "partition TOPIC N [leader ID|none] [isr IDS|none] [on NODE]",
        "likewise a partition, with this leader and exactly this ISR, in any order",
    ),
    (
        "config RESOURCE KEY[=VALUE] [on NODE]",
        "likewise a dynamic config of `topic NAME`, `broker ID` or `cluster`. Defaults and inherited values do not count",
    ),
    (
        "acl BINDING [on NODE]",
        "likewise an ACL, written as in `create-acl`",
    ),
    (
        "scram-user NAME [MECHANISM] [iterations N] [on NODE]",
        "likewise a SCRAM credential",
    ),
    ("requests-completed", "every admin request has a response"),
    (
        "response CODE",
        "the last request got this error code, such as `NONE`. A closed connection is `NETWORK_EXCEPTION`",
    ),
    (
        "epoch COUNT",
        "the highest epoch of any running node matches",
    ),
    (
        "elections COUNT",
        "so many elections have begun since the last `mark-leader`, or else since the start. One without a winner counts, a round of pre-votes does not",
    ),
    (
        "outage at-most|at-least TIME",
        "the longest time for which the quorum was not `writable` matches. It counts from the last `mark-leader`, or else from the first moment that it was",
    ),
    (
        "log-end COUNT [on NODE]",
        "the log end offset matches, by default the leader's; that of the disk if the node is down",
    ),
    (
        "committed|high-watermark COUNT [on NODE]",
        "the high watermark matches, by default the leader's",
    ),
    (
        "metadata-version [VERSION] [on NODE]",
        "the node, by default every running one, has loaded this metadata.version, or any",
    ),
    (
        "feature FEATURE=N [on NODE]",
        "the node, by default every running one, has loaded this level",
    ),
    (
        "source SOURCE [on NODE]",
        "the last activation took its bootstrap records from this source, such as `zero-checkpoint`, `legacy-file` or `none`",
    ),
    (
        "bootstrap-records COUNT [on NODE]",
        "the last activation wrote so many bootstrap records",
    ),
    (
        "records TYPE COUNT [on NODE]",
        "the log, by default the leader's, has so many committed records of this type. Snapshots do not count, so it warns once the log has lost its start",
    ),
    (
        "open-transaction [on NODE]",
        "that log ends inside a metadata transaction; needs `small appends`, and on a follower also a small `controller.quorum.fetch.max.bytes`",
    ),
    (
        "fetched-snapshot [NODES]",
        "this process, or any, has replaced its log with a leader's snapshot",
    ),
    ("file FILE", "the file or directory exists"),
    (
        "same-log NODES",
        "the disks have the same batches, up to any damage",
    ),
    (
        "same-image NODES",
        "the nodes have loaded the same metadata",
    ),
];
