"""Checks that the judge of `incidents` can fail, and what is drawn. It needs no Java: `python3 -B oracle/test_incidents.py`."""

import copy
import json
import re
import struct
import tempfile
import unittest
from argparse import Namespace
from pathlib import Path

from kafka_oracle.incidents import bases, command, draw, judge, runs
from kafka_oracle.incidents.history import OBSOLETE, Ledger
from kafka_oracle.incidents.judge import Json
from kafka_oracle.nodes import Nodes
from kafka_oracle.procedure import CommandError, Executor

HELD = {"topics": ["orders"], "acls": ["id"], "scram_users": ["alice"], "messages": {"orders-0": runs.span(list(range(20)))}, "gone": []}
TRUNCATED = {"messages": {"orders-0": runs.span(list(range(10)))}}


def step(action: str, shell: str | None = None) -> Json:
    return {"node": 1, "action": action, "text": "words", "shell": shell, "release": None}


def real_run(state: str = "serving", offline: tuple[str, ...] = (), **found: object) -> Json:
    return {"nodes": {"1": state}, "offline": list(offline), "lost": judge.lost(HELD, HELD | found)}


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
        self.report = {"verdict": self.verdict, "findings": [{"cause": "not-formatted"}], "now": trial(), "ways_out": [self.way_out]}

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
        self.report = calm = self.report | {"ways_out": []}
        self.assert_fails()
        for alarm in (
            {"verdict": self.verdict | {"status": "unhealthy"}},
            {"verdict": self.verdict | {"lossless": False}},
            {"now": trial(("topic", "orders"))},
            {"now": trial(offsets=(0, 4))},
            {"ways_out": [self.way_out]},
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
        for incident in healthy:
            self.assertEqual(sorted(event.node for event in incident.stops + incident.live_copies), incident.base.nodes)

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
            (partition / "0.log").write_bytes(struct.pack(">qi11xi34x", first, 49 + len(text), 4) + text.encode())
        self.assertEqual(runs.held(self.folder, Ledger({"events-0": 8}))["messages"], {"events-0": runs.span([5, 6, 7])})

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

    def test_a_step_in_words_fails(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "1.properties").write_text("node.id=1\n")
            with self.assertRaisesRegex(CommandError, "command 1: cannot carry out `edit`"):
                Executor(Nodes(Path(folder)), "4.4.0").run([step("edit")])


if __name__ == "__main__":
    unittest.main()
