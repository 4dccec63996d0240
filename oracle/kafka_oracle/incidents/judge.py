"""Compares the claims of `kraftsim diagnose --json` with the recording of an incident."""

import json
import re
from dataclasses import dataclass, field

from . import answers
from .answers import Given, Json, listed

FALSELY_GREEN, LOSES_MORE = "falsely green", "loses more than the verdict said"
COMMAND_FAILED, UNHEALTHY, NO_VERDICT = "a pasted command failed", "unhealthy after the procedure", "no verdict"
FALSE_ALARM, REFUSED, UNTRUE = "false alarm", "configuration refused", "untrue line"
WRONG_CRASH, BYSTANDER_EXITS = "wrong about a crash of running nodes", "the procedure crashes a running node"
FAILURES = (FALSELY_GREEN, UNTRUE, LOSES_MORE, FALSE_ALARM, WRONG_CRASH, COMMAND_FAILED, UNHEALTHY, BYSTANDER_EXITS, NO_VERDICT)
# These are no failures, but each is printed and counted.
ONLY_UNKNOWN, ONLY_UNKNOWN_GREEN = "loss named only as unknown", "loss named only as unknown, with exit status 0"
ASSUMED, NO_QUORUM = "offline because of a node that is assumed to run", "offline without a quorum, and not listed"
TRACELESS = "loss of which no metadata log has a trace"
UNCERTAIN = "down because of a broker that is named as uncertain"
SPARED = "offline instead of the predicted loss"
UNDATED = "loss by a restore of killed brokers, named only as not checked"
POSSIBLE_CRASH = "no crash of running nodes, which only some seeds predict"
EXCUSES = (ONLY_UNKNOWN, ONLY_UNKNOWN_GREEN, ASSUMED, NO_QUORUM, UNCERTAIN, SPARED, TRACELESS, UNDATED, POSSIBLE_CRASH)
# The keys of a recording, with the kinds in the `missing` lists of `diagnose`.
ENTITIES = {"topics": "topic", "acls": "acl", "scram_users": "scram-user"}


def topic_of(partition: str) -> str:
    return partition.rsplit("-", 1)[0]


def offsets(span: Json) -> set[int]:
    holes = span.get("holes", [])
    return set(range(span["first_offset"], span["first_offset"] + span["count"] + len(holes))) - set(holes)


def is_traceless(held: Json) -> bool:
    """Whether every metadata log is new or from the older backup, so that nothing shows what the cluster had later."""
    return "payments" not in held["topics"]


def undated(recording: Json, verdict: Json, given: Given | None) -> set[str]:
    """The partitions of killed brokers that a restore of all brokers has shortened, if the verdict says that the disks may be backups."""
    is_restored = any(mistake.get("kind") == "brokers-restored" for mistake in recording["mistakes"])
    is_named = any(part["kind"] == "no-clean-shutdown" for part in verdict.get("not_checked", []))
    if not (is_restored and is_named and given):
        return set()
    killed = (stop["node"] for stop in recording.get("stops", []) if stop["is_kill"])
    return given.partitions_on(killed) & set(recording["held"].get("diminished", []))


def lost(held: Json, found: Json) -> Json:
    """What the broken directories held, and a run no longer has."""
    messages = {}
    for partition, before in held["messages"].items():
        if missing := offsets(before) - offsets(found["messages"][partition]):
            messages[partition] = {"first_offset": min(missing), "last_offset": max(missing)}
    return {key: [name for name in held[key] if name not in found[key]] for key in ENTITIES} | {"messages": messages}


def destroyed(recording: Json) -> set[str]:
    """The partitions that lack an acknowledged message after the plain start, whether the start or a mistake has destroyed it."""
    held, plain = recording["held"], recording["plain"]
    found = {*plain["lost"]["messages"], *held["gone"], *held.get("diminished", [])}
    for partition, span in recording.get("acknowledged", {}).items():
        if partition not in plain["messages"] or offsets(span) - offsets(plain["messages"][partition]):
            found.add(partition)
    return found


def describe(loss: Json) -> list[str]:
    named = [f"{kind} {name}" for key, kind in ENTITIES.items() for name in loss[key]]
    return named + [f"{partition} {one['first_offset']}..{one['last_offset']}" for partition, one in loss["messages"].items()]


def without_replica(gone: list[str]) -> list[str]:
    return [f"{partition} (no replica left)" for partition in gone]


def down(run: Json) -> list[str]:
    return [f"node {node} {state}" for node, state in run["nodes"].items() if state != "serving"]


def is_broken(recording: Json) -> bool:
    plain, has_lost = recording["plain"], "acknowledged" in recording and destroyed(recording)
    return bool(down(plain) or describe(plain["lost"]) or plain["offline"] or recording["held"]["gone"] or has_lost)


class Claim:
    """`now` or a `then`. A possible loss counts as named, and so do the messages of a missing topic or partition folder."""

    def __init__(self, trial: Json) -> None:
        self.missing = {(one["kind"], one["name"]) for one in trial["missing"]}
        self.folders = {name.split(" ")[0] for kind, name in self.missing if kind == "partition-folder"}
        self.losses = trial.get("messages", {}).get("losses", [])

    def names(self, partition: str, offset: int | None = None) -> bool:
        def covers(loss: Json) -> bool:
            first, last = loss["first_offset"], loss["last_offset"]
            return offset is None or (first is None or first <= offset) and (last is None or offset <= last)

        is_missing = ("topic", topic_of(partition)) in self.missing or partition in self.folders
        return is_missing or any(covers(one) for one in self.losses if one["partition"] == partition)

    def covers(self, partition: str, span: Json | None) -> bool:
        """Without a span, the files do not show which offsets are lost, and any loss in the partition will do."""
        if not span:
            return self.names(partition)
        return all(self.names(partition, offset) for offset in range(span["first_offset"], span["last_offset"] + 1))

    def omits(self, loss: Json, gone: list[str]) -> list[str]:
        unnamed: Json = {key: [name for name in loss[key] if (kind, name) not in self.missing] for key, kind in ENTITIES.items()}
        unnamed["messages"] = {partition: one for partition, one in loss["messages"].items() if not self.covers(partition, one)}
        return describe(unnamed) + without_replica([partition for partition in gone if not self.names(partition)])


@dataclass
class Judgement:
    is_broken: bool
    status: str = "no verdict"
    failures: list[tuple[str, str]] = field(default_factory=list)
    excuses: list[tuple[str, str]] = field(default_factory=list)
    explained: list[bool] = field(default_factory=list)
    """For each mistake, whether a finding has one of its causes."""
    procedure: str = "none"
    """`none`, `not run` or `run`."""
    is_healthy: bool = False
    """No mistake was made, and the real cluster came to no harm. A mistake that was harmless in one run still deserves an alarm."""
    is_kept: bool = False
    """The verdict calls both the metadata and the messages kept."""

    def fail(self, kind: str, where: str, details: list[str]) -> None:
        if details:
            self.failures.append((kind, f"{where}: {', '.join(details)}"))

    def excuse(self, kind: str, partitions: set[str]) -> None:
        self.excuses += [(kind, details) for details in listed("in", partitions)]

    def check_losses(self, where: str, loss: Json, gone: list[str], trial: Json, is_lossless: bool) -> None:
        unnamed = Claim(trial).omits(loss, gone)
        self.fail(LOSES_MORE, where, unnamed)
        if is_lossless and not unnamed:
            self.fail(LOSES_MORE, f"{where}, called lossless", describe(loss))


def comparable(commands: list[Json]) -> str:
    """What the commands do. The tag in the names of backups changes with every input."""
    keys = "node", "action", "shell", "release", "until", "nodes"
    text = json.dumps([[command.get(key) or None for key in keys] for command in commands])
    tag = re.search(r"\b(?:backup|add)-([0-9a-f]{6,})\b", text)
    return text.replace(tag[1], "TAG") if tag else text


def stored_run(recording: Json, way_out: Json) -> Json | None:
    procedure: Json | None = recording["procedure"]
    return procedure if procedure and comparable(procedure["commands"]) == comparable(way_out["commands"]) else None


def is_green(verdict: Json) -> bool:
    return verdict["status"] in ("passed", "warning") or verdict.get("exit_status") == 0


def state(claims: Json, subject: str) -> str | None:
    return claims.get(subject, {}).get("state")


def alarms(report: Json) -> list[str]:
    """What would make an operator act. To say that something is unknown is no alarm."""
    verdict, claim = report["verdict"], Claim(report["now"])
    found = [f"status {verdict['status']}"] * (not is_green(verdict)) + ["not lossless"] * (not verdict["lossless"])
    found += [f"{kind} {name} missing" for kind, name in sorted(claim.missing)]
    found += [f"loss in {loss['partition']}" for loss in claim.losses]
    if after_start := verdict.get("answers", {}).get("after_start"):
        found += listed("offline:", after_start["offline_partitions"]) + listed("brokers down:", after_start["brokers_down"])
    return found + [f"procedure {way_out['kind']}" for way_out in report["procedures"]]


def check_answers(judgement: Judgement, recording: Json, verdict: Json, given: Given) -> set[str]:
    """Returns the partitions that may be offline without a word, because they depend on a node that is assumed to run."""
    now, after_start, compared = (verdict["answers"][key] for key in ("now", "after_start", "compared"))
    judgement.fail(UNTRUE, "now", answers.check_now(now, recording, given))
    judgement.fail(UNTRUE, "compared", answers.check_compared(compared, recording, given))
    plain, assumed = recording["plain"], answers.assumed_to_run(verdict, given)
    unlisted, has_quorum = set(plain["offline"]) - set(after_start["offline_partitions"]), plain["leader"] is not None
    if not has_quorum and assumed & given.absent_voters:
        judgement.excuse(ASSUMED, unlisted)
        return unlisted
    if not has_quorum and not is_green(after_start):
        judgement.excuse(NO_QUORUM, unlisted)
        return set()
    excused = unlisted & given.partitions_on(assumed)
    judgement.excuse(ASSUMED, excused)
    brokers = answers.unlisted_brokers(verdict, recording, given)
    uncertain = set() if is_green(after_start) else brokers & set(after_start.get("uncertain_brokers", []))
    judgement.excuse(UNCERTAIN, {f"broker {broker}" for broker in uncertain})
    # Whether a replica without the records is elected, or the partition stays offline, can depend on a race.
    losing = set() if is_green(after_start) else {loss["partition"] for loss in verdict["messages"].get("losses", [])}
    judgement.excuse(SPARED, (unlisted - excused) & losing)
    untrue = listed("omits the offline partitions", unlisted - excused - losing - given.partitions_on(uncertain))
    judgement.fail(UNTRUE, "after a start", untrue + listed("omits the brokers", brokers - uncertain))
    return excused


def check_messages(judgement: Judgement, recording: Json, report: Json, given: Given | None) -> set[str]:
    """Returns the partitions whose loss is named only as unknown."""
    verdict, claim, held, spans = report["verdict"], Claim(report["now"]), recording["held"], recording["plain"]["lost"]["messages"]
    partitions, visible = destroyed(recording), {*spans, *held["gone"]}
    if "acknowledged" in recording and is_traceless(held):
        judgement.excuse(TRACELESS, partitions - visible)
        partitions = visible
    restored = undated(recording, verdict, given) - visible
    judgement.excuse(UNDATED, partitions & restored)
    partitions -= restored
    if is_kept := state(verdict, "messages") == "kept":
        judgement.fail(UNTRUE, "the messages are called kept", listed("acknowledged ones are gone in", partitions))
    # Older recordings do not show what a mistake has destroyed for good.
    unnamed = {name for name in (partitions if "acknowledged" in recording else visible) if not claim.covers(name, spans.get(name))}
    unknown = set() if is_kept else unnamed & {one["partition"] for one in verdict.get("messages", {}).get("unknown", [])}
    judgement.excuse(ONLY_UNKNOWN_GREEN if is_green(verdict) else ONLY_UNKNOWN, unknown)
    judgement.fail(LOSES_MORE, "the mistake", listed("has destroyed messages in", unnamed - unknown - visible))
    return unknown


def check_crashes(judgement: Judgement, crashed: list[int], verdict: Json) -> None:
    runs = sum(problem["runs"] for problem in verdict["problems"] if problem["kind"] == "harmful-start")
    if not runs:
        judgement.fail(WRONG_CRASH, "plain start", listed("does not predict the exit of", crashed))
    elif not crashed and runs < verdict["runs"]:
        judgement.excuses.append((POSSIBLE_CRASH, f"{runs} of {verdict['runs']} seeds"))
    elif not crashed:
        judgement.fail(WRONG_CRASH, "plain start", ["every seed predicts a crash, but no running node exited"])


def judge(recording: Json, report: Json, given: Given | None = None) -> Judgement:
    """`given` is needed for a report with `verdict.answers`."""
    plain, gone, verdict = recording["plain"], recording["held"]["gone"], report["verdict"]
    judgement = Judgement(is_broken(recording), verdict["status"])
    causes = {finding["cause"] for finding in report["findings"]}
    judgement.explained = [bool(causes & set(mistake["causes"])) for mistake in recording["mistakes"]]
    judgement.is_healthy = not recording["mistakes"] and not judgement.is_broken
    judgement.is_kept = state(verdict, "metadata") == state(verdict, "messages") == "kept"
    if judgement.is_healthy:
        judgement.fail(FALSE_ALARM, "healthy cluster", alarms(report))
    if state(verdict, "metadata") == "kept":
        erased = [mistake["kind"] for mistake in recording["mistakes"] if mistake.get("kind") == "newest-metadata-lost"]
        judgement.fail(FALSELY_GREEN, "the metadata is called kept", describe(plain["lost"] | {"messages": {}}) + erased)
    if "crashed" in plain:
        check_crashes(judgement, plain["crashed"], verdict)
    excused = check_answers(judgement, recording, verdict, given) if given and "answers" in verdict else set()
    unknown = check_messages(judgement, recording, report, given)
    loss = plain["lost"] | {"messages": {name: span for name, span in plain["lost"]["messages"].items() if name not in unknown}}
    surely_gone = [partition for partition in gone if partition not in unknown]
    if is_green(verdict):
        # Offline partitions lose nothing, so a warning is enough for them.
        offline = listed("offline:", set(plain["offline"]) - excused) if verdict["status"] == "passed" and not down(plain) else []
        judgement.fail(FALSELY_GREEN, verdict["status"], down(plain) + describe(loss) + without_replica(surely_gone) + offline)
    # Beside running nodes, the procedure had a cluster of its own.
    pasted: Json = recording.get("procedure") or {}
    held, restored = pasted.get("held") or recording["held"], undated(recording, verdict, given)
    for trial, before in [(report["now"], recording["held"]), *((way_out["then"], held) for way_out in report["procedures"][:1])]:
        if state(trial, "messages") == "kept":
            judgement.fail(FALSELY_GREEN, "messages are called kept", sorted(set(before.get("diminished", [])) - restored))
    judgement.check_losses("plain start", loss, surely_gone, report["now"], verdict["lossless"])
    for way_out in report["procedures"][:1]:
        procedure = stored_run(recording, way_out)
        judgement.procedure = "run" if procedure else "not run"
        if procedure:
            judgement.fail(BYSTANDER_EXITS, way_out["kind"], listed("it does not stop", procedure.get("crashed", [])))
        if procedure and procedure["failure"]:
            judgement.fail(COMMAND_FAILED, way_out["kind"], [procedure["failure"]])
        elif procedure:
            run = procedure["result"]
            # A partition needs a leader even if its messages are lost, because producers cannot write to it otherwise.
            offline = [f"{partition} offline" for partition in run["offline"] if not down(run)]
            judgement.fail(UNHEALTHY, way_out["kind"], down(run) + offline)
            judgement.check_losses("procedure", run["lost"], held["gone"], way_out["then"], way_out["lossless"])
    return judgement


def summary(judgements: list[Judgement]) -> tuple[list[str], bool]:
    """The lines, and whether the incidents pass: none has a failure, and four fifths of the broken ones get a cause."""
    broken = [one for one in judgements if one.is_broken]
    explained, mistakes = sum(any(one.explained) for one in broken), [found for one in broken for found in one.explained]
    has_enough_causes, procedures = 5 * explained >= 4 * len(broken), [one.procedure for one in judgements]
    kept = [judgement.is_kept for judgement in judgements if judgement.is_healthy]
    lines = [f"incidents: {len(judgements)}, of which broken: {len(broken)}, healthy: {len(kept)}"]
    lines += [f"{kind}: {sum(kind in dict(one.failures) for one in judgements)}" for kind in FAILURES]
    lines += [f"excused, {kind}: {sum(kind in dict(one.excuses) for one in judgements)}" for kind in EXCUSES]
    lines += [
        f"cause found: {explained} of {len(broken)} broken incidents{'' if has_enough_causes else ', which is less than four fifths'}"
        f" ({sum(mistakes)} of their {len(mistakes)} mistakes)",
        f"metadata and messages called kept: {sum(kept)} of {len(kept)} healthy clusters",
        f"no verdict, because Kafka refuses a configuration too: {sum(one.status == REFUSED for one in judgements)}",
        f"no procedure offered: {sum(one.procedure == 'none' for one in broken)} of {len(broken)} broken incidents",
        f"procedures run: {procedures.count('run')}, not run: {procedures.count('not run')}",
    ]
    return lines, has_enough_causes and not any(one.failures for one in judgements)
