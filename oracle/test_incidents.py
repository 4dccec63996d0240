"""Checks that the judge of `incidents` can fail, and what is drawn. It needs no Java: `python3 -B oracle/test_incidents.py`."""

import copy
import json
import re
import struct
import subprocess
import tempfile
import unittest
from argparse import Namespace
from pathlib import Path
from unittest import mock

from kafka_oracle import stored
from kafka_oracle.batch import crc32c
from kafka_oracle.incidents import bases, beside, command, draw, given, judge, runs
from kafka_oracle.incidents.answers import Given, Json
from kafka_oracle.incidents.history import OBSOLETE, Ledger
from kafka_oracle.nodes import Nodes
from kafka_oracle.procedure import CommandError, Executor

HELD = {"topics": ["orders"], "acls": ["id"], "scram_users": ["alice"], "messages": {"orders-0": runs.span(list(range(20)))}, "gone": []}
TRUNCATED = {"messages": {"orders-0": runs.span(list(range(10)))}}


def batch(first: int, text: str = "five messages") -> bytes:
    checked = struct.pack(">2xi34x", 4) + text.encode()
    return struct.pack(">qi5xI", first, 9 + len(checked), crc32c(checked)) + checked


def step(action: str, shell: str | None = None) -> Json:
    return {"node": 1, "action": action, "text": "words", "shell": shell, "release": None}


def real_run(state: str = "serving", offline: tuple[str, ...] = (), **found: object) -> Json:
    run = HELD | found
    return {"nodes": {"1": state}, "leader": 1, "offline": list(offline), "messages": run["messages"], "lost": judge.lost(HELD, run)}


def trial(*missing: tuple[str, str], offsets: tuple[int, int] | None = None) -> Json:
    losses = [{"partition": "orders-0", "first_offset": offsets[0], "last_offset": offsets[1]}] if offsets else []
    return {"missing": [{"kind": kind, "name": name} for kind, name in missing], "messages": {"losses": losses}}


class Judge(unittest.TestCase):
    def setUp(self) -> None:
        """A node exits, the report says so, and its procedure helps."""
        commands = [step("shell", "mkdir backup-0123abcd-node-1"), step("start")]
        self.procedure = {"commands": copy.deepcopy(commands), "failure": None, "result": real_run()}
        self.recording = {
            "mistakes": [{"causes": ["not-formatted"]}],
            "held": dict(HELD),
            "plain": real_run("exited"),
            "procedure": self.procedure,
        }
        self.way_out = {"kind": "format-missing", "lossless": True, "then": trial(), "commands": commands}
        self.verdict = {"status": "failed", "lossless": True}
        self.report = {"verdict": self.verdict, "findings": [{"cause": "not-formatted"}], "now": trial(), "procedures": [self.way_out]}

    def judged(self) -> judge.Judgement:
        return judge.judge(self.recording, self.report)

    def assert_fails(self, *kinds: str) -> None:
        self.assertEqual([kind for kind, _ in self.judged().failures], list(kinds))
        self.assertEqual(judge.summary([self.judged()])[1], not kinds)

    def test_right_advice_passes(self) -> None:
        self.assert_fails()
        self.assertEqual((self.judged().explained, self.judged().procedure), ([True], "run"))

    def test_a_node_that_does_not_serve_is_not_green(self) -> None:
        for self.verdict["status"] in "passed", "warning":
            for self.recording["plain"] in real_run("exited"), real_run("waiting"):
                self.assert_fails(judge.FALSELY_GREEN)

    def test_a_loss_is_not_green_even_if_it_is_named(self) -> None:
        self.recording["plain"], self.report["now"] = real_run(**TRUNCATED), trial(offsets=(10, 19))
        self.verdict.update(status="warning", lossless=False)
        self.assert_fails(judge.FALSELY_GREEN)

    def test_an_offline_partition_needs_a_warning(self) -> None:
        self.recording["plain"], self.verdict["status"] = real_run(offline=("orders-0",)), "passed"
        self.assert_fails(judge.FALSELY_GREEN)
        self.verdict["status"] = "warning"
        self.assert_fails()

    def test_every_lost_offset_must_be_named(self) -> None:
        self.recording["plain"], self.verdict["lossless"] = real_run(**TRUNCATED), False
        for self.report["now"] in trial(), trial(offsets=(11, 19)), trial(offsets=(10, 18)), trial(("topic", "other")):
            self.assert_fails(judge.LOSES_MORE)
        self.report["now"] = trial(("partition-folder", "orders-1 of node 1"))
        self.assert_fails(judge.LOSES_MORE)
        for self.report["now"] in trial(offsets=(10, 19)), trial(("topic", "orders")), trial(("partition-folder", "orders-0 of node 1")):
            self.assert_fails()
        self.verdict["lossless"] = True
        self.assert_fails(judge.LOSES_MORE)

    def test_other_messages_do_not_make_up_for_lost_ones(self) -> None:
        found = HELD | {"messages": {"orders-0": runs.span(list(range(5, 25)))}}
        self.assertEqual(judge.describe(judge.lost(HELD, found)), ["orders-0 0..4"])

    def test_a_procedure_must_name_each_lost_entity(self) -> None:
        self.way_out["lossless"] = False
        for key, kind in judge.ENTITIES.items():
            self.procedure["result"], self.way_out["then"] = real_run(**{key: []}), trial((kind, "other"))
            self.assert_fails(judge.LOSES_MORE)
            self.way_out["then"] = trial((kind, HELD[key][0]))
            self.assert_fails()

    def test_a_partition_without_replicas_must_be_named(self) -> None:
        self.recording |= {"held": HELD | {"gone": ["logs-0"]}, "plain": real_run()}
        self.verdict["status"] = "passed"
        self.assert_fails(judge.FALSELY_GREEN, judge.LOSES_MORE, judge.LOSES_MORE)

    def test_any_alarm_about_a_healthy_cluster_is_false(self) -> None:
        self.recording |= {"mistakes": [], "plain": real_run()}
        self.verdict["status"] = "warning"
        self.report = calm = self.report | {"procedures": []}
        self.assert_fails()
        for alarm in (
            {"verdict": self.verdict | {"status": "unhealthy"}},
            {"verdict": self.verdict | {"lossless": False}},
            {"now": trial(("topic", "orders"))},
            {"now": trial(offsets=(0, 4))},
            {"procedures": [self.way_out]},
        ):
            self.report = calm | alarm
            self.assert_fails(judge.FALSE_ALARM)

    def test_a_mistake_or_real_harm_justifies_an_alarm(self) -> None:
        for change in {"mistakes": []}, {"plain": real_run()}:
            self.assertEqual(judge.judge(self.recording | change, self.report).failures, [])

    def test_unknown_is_not_counted_as_kept(self) -> None:
        for state in "kept", "unknown":
            self.verdict.update(metadata={"state": state}, messages={"state": "kept"})
            self.assertEqual(self.judged().is_kept, state == "kept")

    def test_lost_metadata_is_not_kept(self) -> None:
        self.recording["plain"], self.report["now"] = real_run(acls=[]), trial(("acl", "id"))
        self.verdict.update(lossless=False, metadata={"state": "kept"})
        self.assert_fails(judge.FALSELY_GREEN)

    def test_messages_that_a_mistake_destroyed_are_not_kept(self) -> None:
        self.recording["held"]["diminished"], self.report["now"]["messages"]["state"] = ["orders-0"], "kept"
        self.assert_fails(judge.FALSELY_GREEN)

    def test_a_failed_command(self) -> None:
        self.procedure.update(failure="command 1: exited with 1", result=None)
        self.assert_fails(judge.COMMAND_FAILED)

    def test_a_procedure_must_leave_nodes_and_partitions_serving(self) -> None:
        self.way_out["then"] = trial(offsets=(0, 19))
        for self.procedure["result"] in real_run("stopped"), real_run("observer"), real_run(offline=("orders-0",)):
            self.assert_fails(judge.UNHEALTHY)

    def test_a_crash_of_running_nodes_must_be_predicted(self) -> None:
        self.recording["plain"]["crashed"] = [2]
        self.verdict.update(runs=4, problems=[{"kind": "nodes-down", "runs": 4}])
        self.assert_fails(judge.WRONG_CRASH)
        self.verdict["problems"] = [{"kind": "harmful-start", "runs": 1}]
        self.assert_fails()

    def test_a_crash_in_every_seed_must_happen(self) -> None:
        self.recording["plain"]["crashed"] = []
        self.verdict.update(runs=4, problems=[{"kind": "harmful-start", "runs": 4}])
        self.assert_fails(judge.WRONG_CRASH)
        self.verdict["runs"] = 5
        self.assert_fails()
        self.assertEqual([kind for kind, _ in self.judged().excuses], [judge.POSSIBLE_CRASH])

    def test_a_procedure_must_not_crash_a_running_node(self) -> None:
        self.procedure["crashed"] = [2]
        self.assert_fails(judge.BYSTANDER_EXITS)

    def test_a_procedure_is_compared_with_its_own_cluster(self) -> None:
        self.procedure["held"] = {"gone": ["logs-0"], "diminished": []}
        self.assert_fails(judge.LOSES_MORE)
        self.procedure["held"], self.way_out["then"]["messages"]["state"] = {"gone": [], "diminished": ["orders-0"]}, "kept"
        self.assert_fails(judge.FALSELY_GREEN)

    def test_four_fifths_need_their_cause(self) -> None:
        explained = self.judged()
        self.report["findings"] = [{"cause": "own-words"}]
        self.assertTrue(judge.summary([explained] * 4 + [self.judged()])[1])
        self.assertFalse(judge.summary([explained] * 3 + [self.judged()])[1])

    def test_a_run_is_reused_only_for_the_same_commands(self) -> None:
        self.way_out["commands"][0].update(text="other words", shell="mkdir backup-ffff0000-node-1")
        self.assertEqual(self.judged().procedure, "run")
        self.way_out["commands"][1]["node"] = 2
        self.assertEqual(self.judged().procedure, "not run")

    def test_a_recording_is_saved_unchanged(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            command.save(Path(folder), self.recording)
            self.assertEqual(json.loads(Path(folder, command.RESULT).read_text()), self.recording)


class Answers(unittest.TestCase):
    def setUp(self) -> None:
        """Node 3 is fenced and gone, with the only replica of logs-2. The three lines say so."""
        partitions = {"orders-0": stored.Partition([1, 2, 3], [1, 2], 1), "logs-2": stored.Partition([3], [3], stored.NO_LEADER)}
        self.image = stored.Image(partitions=partitions, fenced={1: False, 2: False, 3: True})
        self.given = Given(
            controllers={1, 2},
            brokers={1, 2},
            absent_voters={3},
            absent_brokers={3},
            assignments={name: partition.replicas for name, partition in partitions.items()},
            replicas={"orders-0": {1: {0: 0, 1: 0}, 2: {0: 0}}},
            logs={1: {0: 1, 1: 2}, 2: {0: 1}},
            log_ends={1: 2, 2: 1},
            image=lambda *_: self.image,
        )
        self.recording = {
            "mistakes": [{"kind": "node-gone", "causes": []}],
            "acknowledged": HELD["messages"],
            "held": HELD | {"topics": ["orders", "payments"]},
            "plain": real_run(offline=("logs-2",)) | {"nodes": {"1": "serving", "2": "serving"}},
        }
        self.now = {"node": 1, "offset": 2, "fenced_brokers": [3], "leaderless_partitions": ["logs-2"], "missing_voters": [3]}
        self.after_start = {"status": "failed", "offline_partitions": ["logs-2"], "brokers_down": [3]}
        self.compared = {"agreeing_partitions": ["orders-0"], "agreeing_logs": [1, 2]}
        self.messages = {"state": "unchecked", "unknown": [{"partition": "logs-2", "node": 3}]}
        answers = {"now": self.now, "after_start": self.after_start, "compared": self.compared}
        self.verdict = {"status": "failed", "lossless": True, "messages": self.messages, "answers": answers}
        self.report = {"verdict": self.verdict, "findings": [], "now": trial(), "procedures": []}

    def assert_judged(self, *kinds: str) -> None:
        judgement = judge.judge(self.recording, self.report, self.given)
        self.assertEqual([kind for kind, _ in judgement.failures + judgement.excuses], list(kinds))
        for kind in set(kinds) & set(judge.EXCUSES):
            self.assertIn(f"excused, {kind}: 1", judge.summary([judgement])[0])

    def assert_each_is_untrue(self, answer: Json, *changes: Json) -> None:
        true = dict(answer)
        for change in changes:
            with self.subTest(change):
                answer.update(true | change)
                self.assert_judged(judge.UNTRUE)
        answer.update(true)

    def test_true_lines_pass(self) -> None:
        self.assert_judged()

    def test_now_must_be_what_the_log_records(self) -> None:
        lists = {"fenced_brokers": 2, "leaderless_partitions": "orders-0", "missing_voters": 2}
        self.assert_each_is_untrue(self.now, *({key: [*self.now[key], extra]} for key, extra in lists.items()))
        self.assert_each_is_untrue(self.now, *({key: []} for key in lists), {"offset": 3}, {"node": 3}, {"node": None})

    def test_now_must_have_what_a_running_cluster_had_offline(self) -> None:
        self.now["leaderless_partitions"], self.image.partitions["logs-2"].leader = [], 3
        self.assert_judged()
        self.recording["live_copies"] = [{"node": 1}, {"node": 2}]
        self.assert_judged(judge.UNTRUE)
        self.recording["when_copied"] = {"leader": 1, "offline": []}
        self.assert_judged()

    def test_what_stays_down_must_be_listed(self) -> None:
        self.assert_each_is_untrue(self.after_start, {"offline_partitions": []}, {"brokers_down": []})
        self.recording["plain"]["nodes"]["2"] = "exited"
        self.assert_judged(judge.UNTRUE)
        self.after_start.update(uncertain_brokers=[2], status="unhealthy")
        self.assert_judged(judge.UNCERTAIN)
        self.assert_each_is_untrue(self.after_start, {"status": "passed"}, {"uncertain_brokers": [1]})

    def test_a_predicted_loss_excuses_only_its_partition(self) -> None:
        self.after_start["offline_partitions"] = []
        self.messages["losses"] = [{"partition": "orders-0"}]
        self.assert_judged(judge.UNTRUE)
        self.messages["losses"] = [{"partition": "logs-2"}]
        self.assert_judged(judge.SPARED)

    def test_a_named_node_that_is_not_fenced_excuses_only_its_partitions(self) -> None:
        self.image.fenced[3], self.image.partitions["logs-2"].leader = False, 3
        self.now.update(fenced_brokers=[], leaderless_partitions=[])
        self.after_start.update(offline_partitions=[], brokers_down=[])
        self.assert_judged(judge.ASSUMED)
        self.given.assignments["logs-2"] = [2]
        self.assert_judged(judge.UNTRUE)
        self.given.assignments["logs-2"], self.given.absent_voters = [3], set()
        self.now["missing_voters"], self.messages["unknown"] = [], []
        self.assert_judged(judge.UNTRUE)

    def test_without_a_quorum_the_line_must_fail(self) -> None:
        self.recording["plain"]["leader"], self.after_start["offline_partitions"] = None, []
        self.assert_judged(judge.NO_QUORUM)
        self.assert_each_is_untrue(self.after_start, {"status": "passed"})

    def test_nothing_is_down_in_a_healthy_cluster(self) -> None:
        self.recording["mistakes"], self.recording["plain"]["offline"], self.verdict["status"] = [], [], "passed"
        self.recording["plain"]["nodes"]["3"] = "serving"
        for offline, brokers in (["logs-2"], []), ([], [3]), ([], []):
            self.after_start.update(offline_partitions=offline, brokers_down=brokers)
            self.assert_judged(*[judge.FALSE_ALARM] * bool(offline or brokers))

    def test_only_given_copies_without_a_conflict_agree(self) -> None:
        self.assert_each_is_untrue(self.compared, {"agreeing_partitions": ["logs-2"]}, {"agreeing_logs": [1, 3]})
        for log in self.given.replicas["orders-0"][2], self.given.logs[2]:
            log[1] = 7
            self.assert_judged(judge.UNTRUE)
            del log[1]

    def assert_must_be_named_or_unknown(self) -> None:
        self.assert_judged(judge.LOSES_MORE)
        self.messages["unknown"].append({"partition": "orders-0", "node": 1})
        self.assert_judged(judge.ONLY_UNKNOWN)
        self.verdict["status"] = "warning"
        self.assert_judged(judge.ONLY_UNKNOWN_GREEN)
        self.verdict["status"], self.messages["state"] = "failed", "kept"
        self.assert_judged(judge.UNTRUE, judge.LOSES_MORE)
        self.report["now"], self.messages["state"], self.verdict["lossless"] = trial(offsets=(10, 29)), "lost", False
        self.assert_judged()

    def test_what_the_start_destroys(self) -> None:
        self.recording["plain"] |= {key: real_run(**TRUNCATED)[key] for key in ("messages", "lost")}
        self.assert_must_be_named_or_unknown()

    def test_what_the_mistake_has_destroyed(self) -> None:
        self.recording["acknowledged"] = {"orders-0": runs.span(list(range(30)))}
        self.assert_must_be_named_or_unknown()

    def test_a_backup_of_the_whole_cluster_is_counted(self) -> None:
        self.recording |= {"acknowledged": {"orders-0": runs.span(list(range(30)))}, "held": HELD}
        self.assert_judged(judge.TRACELESS)

    def test_a_restore_of_killed_brokers_must_be_named_as_not_checked(self) -> None:
        self.recording |= {"acknowledged": {"orders-0": runs.span(list(range(30)))}, "stops": [{"node": 1, "is_kill": True}]}
        self.recording |= {"mistakes": [{"kind": "brokers-restored", "causes": []}], "held": self.recording["held"] | {"diminished": ["orders-0"]}}
        self.assert_judged(judge.LOSES_MORE)
        self.verdict["not_checked"] = [{"kind": "no-clean-shutdown"}]
        self.assert_judged(judge.UNDATED)
        for stop in {"node": 1, "is_kill": False}, {"node": 4, "is_kill": True}:
            self.recording["stops"] = [stop]
            self.assert_judged(judge.LOSES_MORE)

    def test_unknown_does_not_excuse_a_procedure(self) -> None:
        self.messages["unknown"].append({"partition": "orders-0", "node": 1})
        then = {"missing": [], "messages": self.messages}
        self.report["procedures"] = [{"kind": "any", "lossless": False, "commands": [], "then": then}]
        self.recording["procedure"] = {"commands": [], "failure": None, "result": real_run(**TRUNCATED)}
        self.assert_judged(judge.LOSES_MORE)


class Draw(unittest.TestCase):
    incidents = [draw.drawn(seed) for seed in range(1, 1001)]

    def test_a_seed_decides_everything(self) -> None:
        self.assertEqual(self.incidents, [draw.drawn(incident.seed) for incident in self.incidents])

    def test_every_base_count_and_kind_occurs(self) -> None:
        self.assertEqual({incident.base for incident in self.incidents}, set(bases.BASES))
        self.assertEqual({len(incident.mistakes) for incident in self.incidents}, {0, 1, 2, 3})
        kinds = {mistake.kind for incident in self.incidents for mistake in incident.mistakes}
        self.assertLessEqual({kind.__name__.replace("_", "-") for kind in draw.KINDS}, kinds)

    def test_a_third_is_healthy_and_every_base_is_collected_while_running(self) -> None:
        healthy = [incident for incident in self.incidents[:30] if not incident.mistakes]
        self.assertEqual(len(healthy), 10)
        self.assertEqual({incident.base for incident in healthy if incident.live_copies}, set(bases.BASES))
        self.assertEqual({incident.base for incident in healthy if incident.stops}, set(bases.BASES))

    def test_eleven_rounds_have_every_quiet_kind(self) -> None:
        kinds = {(kind.__name__.replace("_", "-"), is_running) for kind, is_running in draw.QUIET_KINDS}

        def found(incidents: list[draw.Incident]) -> set[tuple[str, bool]]:
            return {(one.mistakes[0].kind, bool(one.live_copies)) for one in incidents if one.mistakes and one.stops}

        self.assertEqual(found(self.incidents[:99]), kinds)
        for first in range(0, 900, 7 * len(bases.BASES)):
            # Only one base has this kind.
            self.assertLessEqual(kinds - found(self.incidents[first : first + 33]), {("brokers-restored-but-markers", False)})

    def test_topics_change_between_copies_and_a_running_node_can_be_left_out(self) -> None:
        running = [one for one in self.incidents if one.live_copies and not one.mistakes]
        self.assertEqual({len(one.base.nodes) - len(one.live_copies) for one in running}, {0, 1})
        for change in "follows_creation_of", "follows_deletion_of":
            self.assertEqual({index > 0 for one in running for index, it in enumerate(one.live_copies) if getattr(it, change)}, {True})

    def test_later_seeds_alternate_between_stopped_and_running_nodes(self) -> None:
        incidents = [draw.drawn(draw.FIRST_ALTERNATING_SEED + index) for index in range(300)]
        self.assertEqual([bool(one.live_copies) for one in incidents], [False, True] * 150)
        healthy = [one.base for one in incidents[1:30:2] if not one.mistakes]
        self.assertEqual((len(healthy), set(healthy)), (5, set(bases.BASES)))
        self.assertFalse(any(one.is_beside_running_nodes for one in self.incidents))

    def test_a_mistake_touches_no_running_node(self) -> None:
        incidents = [one for index in range(1, 1000, 2) if (one := draw.drawn(draw.FIRST_ALTERNATING_SEED + index)).mistakes]
        self.assertEqual({len(one.stops) for one in incidents}, {1, 2})
        for incident in incidents:
            [mistake], running = incident.mistakes, [copy.node for copy in incident.live_copies]
            self.assertEqual(sorted(running + [stop.node for stop in incident.stops]), incident.base.nodes)
            for node in *running, r"\*":
                self.assertNotRegex(mistake.shell, rf"data-{node}\b| {node}\.properties")

    def test_every_mistake_has_a_cause_that_names_it(self) -> None:
        causes = {cause for incident in self.incidents for mistake in incident.mistakes for cause in mistake.causes}
        self.assertNotIn("own-words", causes)
        self.assertTrue(all(mistake.causes for incident in self.incidents for mistake in incident.mistakes))

    def test_no_disk_suffers_two_mistakes(self) -> None:
        for incident in self.incidents:
            disks = [disk for mistake in incident.mistakes for disk in set(re.findall(r"\bdata-\d+", mistake.shell))]
            self.assertEqual(len(disks), len(set(disks)), incident)

    def test_addresses_stay_in_the_ports_of_the_base(self) -> None:
        for incident in self.incidents:
            self.assertEqual(runs.foreign_addresses(incident.base, [step("shell", one.shell) for one in incident.mistakes]), [])


class Files(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_only_acknowledged_messages_of_the_latest_topic_are_held(self) -> None:
        (self.folder / "1.properties").write_text("node.id=1\nlog.dirs=a,b\n")
        for disk, first, text in ("a", 0, OBSOLETE), ("b", 5, "wanted"):
            (partition := self.folder / disk / "events-0").mkdir(parents=True)
            (partition / "0.log").write_bytes(batch(first, text))
        self.assertEqual(runs.held(self.folder, Ledger({"events-0": 8}))["messages"], {"events-0": runs.span([5, 6, 7])})

    def test_damaged_bytes_cost_the_messages_of_their_batch(self) -> None:
        (partition := self.folder / "data-1" / "a" / "orders-0").mkdir(parents=True)
        (partition / "15.log").touch()
        whole, log = batch(0) + batch(5) + batch(10), partition / "0.log"
        flips = (draw.flip(draw.FIRST_BATCH), [5, 10]), (draw.flip(draw.SECOND_BATCH), [0, 10]), (draw.flip(draw.LAST_BATCH), [0, 5])
        for damage, left in *flips, (draw.zero(5), [0, 5]), (draw.zero(100), [0]), (draw.zero(1200), []):
            log.write_bytes(whole)
            subprocess.run(["sh", "-c", f"{draw.newest_segment(1, 'orders-0')} && {damage}"], cwd=self.folder, check=True)
            found = judge.offsets(runs.span(runs.wanted_offsets(stored.file_batches([log]))))
            self.assertEqual((found, log.stat().st_size), ({first + index for first in left for index in range(5)}, len(whole)))

    def test_the_given_nodes_are_read_from_a_recording(self) -> None:
        recording = json.loads((command.RECORDINGS / "seed-001" / command.RESULT).read_text())
        (runs.unpack(command.RECORDINGS / "seed-001" / command.ARCHIVE, self.folder) / "3.properties").unlink()
        found = given.read(recording, self.folder)
        self.assertEqual((found.controllers, found.absent_brokers, sorted(found.assignments["orders-0"])), ({1, 2}, {3}, [1, 2, 3]))
        node = max(found.log_ends, key=found.log_ends.get)
        self.assertEqual(set(found.image(node, found.log_ends[node]).fenced), {1, 2, 3})

    def examined(self, script: str) -> judge.Judgement:
        (program := self.folder / "kraftsim").write_text(f"#!/bin/sh\n{script}\n")
        program.chmod(0o700)
        args = Namespace(kraftsim=program, out=command.RECORDINGS, again=False, verdicts_only=True)
        recording = command.load(command.RECORDINGS / "seed-001", args) | {"collect": True, "live_copies": []}
        return command.examine(recording, args, self.folder)

    def test_a_failed_collection_is_no_verdict(self) -> None:
        self.assertEqual([kind for kind, _ in self.examined("exit 2").failures], [judge.NO_VERDICT])

    def test_diagnose_gets_only_the_release_and_the_archives(self) -> None:
        self.examined('if [ "$1" = collect ]; then touch "$5"; else echo "$@" in * > ../call; fi')
        archives = "host-1.tar.gz host-2.tar.gz host-3.tar.gz"
        self.assertEqual((self.folder / "call").read_text(), f"diagnose --on 3.9.2 {archives} --json in {archives}\n")


class Pasting(unittest.TestCase):
    def test_other_addresses_are_recognised(self) -> None:
        commands = [step("shell", "echo 1@127.0.0.1:29401:id 127.0.0.1:29500 localhost:29401"), step("start")]
        self.assertEqual(runs.foreign_addresses(bases.named("combined-static-3.9.2-in-turn"), commands), ["127.0.0.1:29500", "localhost:29401"])

    def test_a_wait_with_a_command_is_only_that_command(self) -> None:
        with tempfile.TemporaryDirectory() as folder, mock.patch("kafka_oracle.home.command", return_value=["false"]):
            Path(folder, "1.properties").write_text("node.id=1\n")
            executor = Executor(Nodes(Path(folder)), "4.4.0")
            executor.run([step("wait", "true") | {"until": "leader"}])
            with self.assertRaisesRegex(CommandError, "command 1: .* exited with 1"):
                executor.run([step("wait", "kafka-topics.sh --describe || exit 1"), step("shell", "touch after")])
            self.assertFalse(Path(folder, "after").exists())

    def running(self) -> Nodes:
        """Three nodes that are only sleeping processes."""
        nodes = self.enterContext(Nodes(Path(self.enterContext(tempfile.TemporaryDirectory()))))
        self.enterContext(mock.patch.object(nodes, "start", lambda node, *_: nodes.processes.update({node: subprocess.Popen(["sleep", "60"])})))
        for node in 1, 2, 3:
            (config := nodes.folder / f"{node}.properties").write_text(f"node.id={node}\nprocess.roles=broker\nlog.dirs=data\n")
            nodes.launch(node, "4.4.0", config)
        self.addCleanup(nodes.shut_down, [1, 2, 3])
        return nodes

    def test_only_the_named_nodes_are_stopped(self) -> None:
        executor = Executor(nodes := self.running(), "4.4.0")
        for change, left in ({"node": None, "text": "keep node 4 stopped permanently"}, [1, 2, 3]), ({}, [2, 3]), ({"node": None}, []):
            executor.run([step("stop") | change])
            self.assertEqual(list(nodes.processes), left)

    def test_a_second_start_waits_for_the_exit(self) -> None:
        nodes = self.running()
        nodes.shut_down([1])
        nodes.processes[1] = first = subprocess.Popen(["sleep", "0.2"])
        Executor(nodes, "4.4.0").run([step("start") | {"after_exit": True}])
        self.assertEqual((first.poll(), nodes.is_running(1)), (0, True))

    def test_a_later_start_does_not_hide_a_crash(self) -> None:
        nodes = self.running()
        stage = beside.Stage(draw.drawn(1), nodes, dict(nodes.processes), {"held": {"gone": [], "diminished": []}})
        nodes.processes[2].kill()
        nodes.processes[2].wait()
        self.assertEqual(stage.paste([step("stop"), step("start") | {"node": 2}, step("edit")])["crashed"], [2])

    def test_a_step_in_words_fails(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "1.properties").write_text("node.id=1\n")
            with self.assertRaisesRegex(CommandError, "command 1: cannot carry out `edit`"):
                Executor(Nodes(Path(folder)), "4.4.0").run([step("edit")])


if __name__ == "__main__":
    unittest.main()
