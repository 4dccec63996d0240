"""The findings that need an exact order of messages: Kafka's classes under a schedule."""

from collections.abc import Callable

from .finding import Finding, Observation, crashed, require
from .schedule import Json, Responses, Schedule

CLASSES = "Kafka's classes under a schedule"


def calls(node: Json, name: str) -> list[Json]:
    return [call for call in node["calls"] if call["call"] == name]


def crash(number: int, state: int, exception: str) -> Callable[[Responses], Observation]:
    def judge(responses: Responses) -> Observation:
        node = responses.nodes(state)[number]
        if node["up"]:
            return Observation(False, f"node {number} runs as {node['role']} in epoch {node['epoch']}")
        return crashed(f"node {number}", "; ".join(str(fault.get("cause")) for fault in calls(node, "fault")), exception)

    return judge


def election(responses: Responses, state: int) -> str:
    return f"node {leaders[0]} leads" if (leaders := responses.leaders(state)) else "no node leads"


def no_metadata_version(responses: Responses) -> Observation:
    leader, records = responses.nodes(-1)[1], responses.records(-1)
    require(leader["up"] and leader["controller"]["active"], "node 1 is not active at the end")
    require(leader["high_watermark"] == leader["log_end"], "the log is not committed")
    count = sum(record["type"] == "FEATURE_LEVEL_RECORD" and record["data"]["name"] == "metadata.version" for record in records)
    return Observation(count == 0, f"node 1 is active; {count} of its {len(records)} committed records set metadata.version")


def stalled_timers(responses: Responses) -> Observation:
    require(responses.leaders(1), "no node leads even with the correct time")
    text = f"60 s after the leader's crash {election(responses, 0)}; with the correct time {election(responses, 1)}"
    return Observation(not responses.leaders(0), text)


def killed_early(responses: Responses) -> Observation:
    first = crash(4, 0, "Expected to be Follower")(responses)
    later = "runs" if responses.nodes(1)[4]["up"] else "crashes"
    return Observation(first.shows_bug, f"{first.text}; after another restart it {later}")


def own_vote(responses: Responses) -> Observation:
    node, restart = responses.nodes(0)[2], responses.all[-1]
    require(node["voters"] == "1 3", "node 2 was not removed")
    who = f"node 2 (votedId {node['voted']}, leaderId {node['leader']})"
    return Observation(False, f"{who} starts") if restart["ok"] else crashed(who, restart["error"], "must be in the set of voters")


def lost_directory(responses: Responses) -> Observation:
    require(responses.nodes(0)[1]["kraft_version"] == "KRAFT_VERSION_1", "kraft.version was not upgraded")
    return Observation(not responses.leaders(1), f"10 s after the leader's crash, with two of three nodes up, {election(responses, 1)}")


def vote_of_removed_leader(responses: Responses) -> Observation:
    nodes = responses.nodes(0)
    require(nodes[1]["voters"] == "2", "node 1 has not removed itself")
    require(nodes[1]["up"] and nodes[2]["up"], "a node is down")
    return Observation(not responses.leaders(0), f"after 60 s with both nodes up, {election(responses, 0)}; node 2 has the voters {nodes[2]['voters']}")


def leader_is_no_voter(responses: Responses) -> Observation:
    nodes = responses.nodes(0)
    require(all(node["voters"] == "2 3" for node in nodes.values()), "node 1 was not removed")
    require(nodes[1]["high_watermark"] == nodes[1]["log_end"], "the removal is not committed")
    return Observation(responses.leaders(0) == [1], f"60 s after the committed removal of node 1, {election(responses, 0)}")


def stale_voters(responses: Responses) -> Observation:
    old, leader = responses.nodes(2)[1], responses.nodes(2)[2]
    require(leader["voters"] == "1 2", "node 3 was not removed")
    require(old["log_end"] == leader["log_end"], "node 1 has not caught up")
    text = f"with the same log, node 1 has the voters [{old['voters']}] and the leader [{leader['voters']}]"
    return Observation(old["voters"] != leader["voters"], text)


def no_voters(responses: Responses) -> Observation:
    voters = responses.nodes(-2)[1]["voters"]
    return Observation(not voters, f"after a restart node 1 has the voters [{voters}]; 30 s after node 2's crash {election(responses, -1)}")


def older_snapshot(responses: Responses) -> Observation:
    before, after = responses.nodes(0), responses.nodes(1)
    require(after[2]["snapshot"] == before[1]["snapshot"], "node 2 has not downloaded the snapshot")
    outcome = crash(2, 1, "Full log truncation expected but didn't happen")(responses)
    require(outcome.shows_bug or after[2]["log_end"] == after[1]["log_end"], "node 2 has not caught up")
    text = f"with a last record of epoch {before[2]['last_epoch']} and the downloaded snapshot {after[2]['snapshot']}, {outcome.text}"
    return Observation(outcome.shows_bug, text)


def forgotten_record(responses: Responses) -> Observation:
    require(calls(responses.nodes(1)[1], "handleLoadSnapshot"), "the controller loaded no checkpoint")
    require(all("result" in op for op in responses.nodes(0)[1]["ops"]), "the broker was not registered")
    results = responses.nodes(1)[1]["ops"]
    require(len(results) == 1, "unregisterBroker has no response")
    if "error" not in results[0]:
        return Observation(False, "unregisterBroker succeeds")
    require("not currently registered" in results[0]["error"], f"unregisterBroker failed: {results[0]['error']}")
    require(all("result" in op for op in responses.nodes(2)[1]["ops"]), "the broker is unknown after another restart, too")
    return Observation(True, f"unregisterBroker fails with {results[0]['error']}; after another restart it succeeds")


FINDINGS = [
    Finding(
        "KAFKA-20839", "3.9.2", CLASSES,
        "after its second activation, the controller's committed log has no metadata.version",
        "the controller restarts between its two activations",
        Schedule(
            "schedules/kafka-20839.jsonl",
            ('{"cmd":"run","ms":40000', '{"cmd":"restart","node":1}\n{"cmd":"run","ms":40000'),
            no_metadata_version,
        ),
    ),
    Finding(
        "clock-goes-back", "4.4.0", CLASSES,
        "after the clocks were set back by 30 minutes, no node replaces the crashed leader",
        "the clocks are not set back",
        Schedule("schedules/clock-goes-back.jsonl", ('"ms":-1800000', '"ms":0'), stalled_timers),
    ),
    Finding(
        "forgotten-transaction", "4.4.0", CLASSES,
        "the old leader crashes when it replays the abort of its transaction",
        "the leader is partitioned after the whole transaction is committed",
        Schedule(
            "schedules/forgotten-transaction.jsonl",
            ('"high_watermark":5000', '"high_watermark":11409'),
            crash(1, 2, "because there is no open transaction"),
            edit=(',"controller.quorum.fetch.max.bytes":"100"', ""),  # the default of 1 MiB already separates the two batches
        ),
    ),
    Finding(
        "leader-with-an-empty-disk", "4.4.0", CLASSES,
        "the former leader crashes when it starts with an empty disk in its own epoch",
        "it starts 10 s later, after an election",
        Schedule(
            "schedules/leader-with-an-empty-disk.jsonl",
            ('{"cmd":"restart"', '{"cmd":"crash","node":1}\n{"cmd":"run","ms":10000,"step":250}\n{"cmd":"restart"'),
            crash(1, 0, "which is inconsistent with current leader"),
        ),
    ),
    Finding(
        "new-controller-killed-early", "4.4.0", CLASSES,
        "a new controller that knows the leader but no voters crashes when it fetches from the leader first",
        "it is killed after it has fetched the voters",
        Schedule("findings/new-controller-killed-early.jsonl", ('"role":"Follower"', '"high_watermark":3'), killed_early),
    ),
    Finding(
        "no-voters-after-a-checkpoint", "4.4.0", CLASSES,
        "after a checkpoint and a truncation, the old leader has no voters, even after a restart",
        "it creates no checkpoint before the truncation",
        Schedule(
            "schedules/voters-after-a-checkpoint.jsonl",
            ('{"cmd":"snapshot","node":1,"epoch":1,"noops":1}', ""),
            no_voters,
            edit=('"epoch":2,', ""),  # 3.9 has no pre-vote, so its second leader has a higher epoch
        ),
    ),
    Finding(
        "record-after-a-checkpoint", "4.4.0", CLASSES,
        "the active controller does not know the broker that registered in the one record after its checkpoint",
        "two records follow the checkpoint",
        Schedule(
            "findings/record-after-a-checkpoint.jsonl",
            ('"registerBroker","id":11}', '"registerBroker","id":11}\n{"cmd":"controller","node":1,"op":"registerBroker","id":12}'),
            forgotten_record,
        ),
    ),
    Finding(
        "leader-of-two-removes-itself", "4.4.0", CLASSES,
        "after the leader of two voters removed itself and was restarted, no node leads again",
        "the other voter fetches the record before the restart",
        Schedule(
            "findings/leader-of-two-removes-itself.jsonl",
            ('{"cmd":"crash"', '{"cmd":"run","ms":0}\n{"cmd":"crash"'),
            vote_of_removed_leader,
        ),
    ),
    Finding(
        "removed-leader-stays", "4.4.0", CLASSES,
        "a leader whose removal is committed after the request has timed out never resigns",
        "the removal is committed in time",
        Schedule("findings/removed-leader-stays.jsonl", ('"advance","ms":1100', '"run","ms":900,"step":100'), leader_is_no_voter),
    ),
    Finding(
        "removed-voter-answers", "4.4.0", CLASSES,
        "the leader crashes on the BEGIN_QUORUM_EPOCH response of a voter that it has just removed",
        "the response arrives before the removal",
        Schedule(
            "findings/removed-voter-answers.jsonl",
            ('{"cmd":"request"', '{"cmd":"run","ms":0}\n{"cmd":"request"'),
            crash(1, 0, "Unexpected acknowledgement from non-voter"),
        ),
    ),
    Finding(
        "removed-voter-voted-for-itself", "4.4.0", CLASSES,
        "a removed voter that was a candidate in the current epoch crashes at startup",
        "the removed voter was no candidate",
        Schedule("findings/removed-voter-voted-for-itself.jsonl", ('"2":[0]', '"2":[900]'), own_vote, last_command_may_fail=True),
    ),
    Finding(
        "snapshot-of-an-older-epoch", "4.4.0", CLASSES,
        "a follower crashes after it has downloaded a snapshot of a lower epoch than its last record",
        "it is cut off as a candidate, so its last record has the snapshot's epoch",
        Schedule("findings/snapshot-of-an-older-epoch.jsonl", ('"role":"Leader"', '"role":"Candidate"'), older_snapshot),
    ),
    Finding(
        "voter-of-a-lost-directory", "4.4.0", CLASSES,
        "after an upgrade to kraft.version 1 just after a disk replacement, two of three controllers elect no leader",
        "the upgrade comes 10 s after the replacement",
        Schedule("schedules/voter-of-a-lost-directory.jsonl", ('"ms":500,"step":250', '"ms":10000,"step":250'), lost_directory),
    ),
    Finding(
        "voters-after-truncation", "4.4.0", CLASSES,
        "after a truncation, the old leader ignores a new voter set in its own log",
        "it truncates 1 record instead of 40, so the voter set lies after the old log end",
        Schedule("schedules/reappended-voters.jsonl", ('"noops":40', '"noops":1'), stale_voters),
    ),
]  # fmt: skip
