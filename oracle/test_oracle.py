"""Checks that the oracle can fail, with stand-ins for Java and the servers: `python3 -B oracle/test_oracle.py`."""

import contextlib
import io
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
import zipfile
from collections.abc import Callable
from pathlib import Path
from unittest import mock

from kafka_oracle import cell, cli, drive, home, patience
from kafka_oracle.branches import jacoco, report
from kafka_oracle.explored.command import differences
from kafka_oracle.explored.path import UpgradePath
from kafka_oracle.mixed import faults
from kafka_oracle.mixed.quorum import OURS, REAL
from kafka_oracle.reproduce.finding import SetupError
from kafka_oracle.timing import questions, recording, syncs


class FaultRounds(unittest.TestCase):
    def rounds(self, leader: Callable[[int], int], acknowledger: Callable[[int], int]) -> int:
        """Asks for two rounds on healthy logs, and returns how many ran. The functions get the number of faults so far."""
        strike, writer, quorum = mock.Mock(return_value="a fault"), mock.MagicMock(acknowledged={}), mock.Mock(voters=[OURS, *REAL])
        writer.__enter__.return_value, writer.__exit__.return_value = writer, None
        quorum.leader = lambda: leader(strike.call_count)
        with mock.patch.multiple(
            faults,
            strike=strike,
            Writer=lambda _: writer,
            wait_for=lambda *_: writer.acknowledged.update({len(writer.acknowledged): acknowledger(strike.call_count)}),
            batches=lambda _: [],
            problems=lambda *_: [],
            notices_damage=lambda *_: True,
        ):
            list(faults.rounds(quorum, 2, seed=1))
        return strike.call_count

    def test_a_live_node_that_leads_and_acknowledges_passes(self) -> None:
        self.assertEqual(self.rounds(lambda _: OURS, lambda _: OURS), 2)

    def test_rounds_are_added_until_it_has_led(self) -> None:
        def late(faults_so_far: int) -> int:
            return OURS if faults_so_far >= 5 else REAL[0]

        self.assertEqual(self.rounds(late, late), 6)

    def test_it_must_lead(self) -> None:
        self.assertRaises(SetupError, self.rounds, lambda _: REAL[0], lambda _: OURS)

    def test_it_must_acknowledge_a_write(self) -> None:
        self.assertRaises(SetupError, self.rounds, lambda _: OURS, lambda _: REAL[0])

    def test_a_write_after_the_last_fault_does_not_count(self) -> None:
        last = 2 + faults.MAX_EXTRA_ROUNDS
        self.assertRaises(SetupError, self.rounds, lambda _: OURS, lambda faults_so_far: OURS if faults_so_far == last else REAL[0])


class Patience(unittest.TestCase):
    def fetch(self, factor: str, start_seconds: int, stop_seconds: int) -> tuple[int, str]:
        """Runs `fetch` on a simulated clock, with a controller that takes so long. Returns the exit status and standard error."""
        now, server = [0.0], mock.Mock()
        server.poll.return_value = None

        def start(command: list[str], stdout: io.BufferedWriter, **_: object) -> mock.Mock:
            def sleep(_: float) -> None:
                now[0] += 1
                os.write(stdout.fileno(), b"Processed registerController" * (now[0] >= start_seconds))

            def wait(timeout: float = stop_seconds) -> None:
                if timeout < stop_seconds:
                    raise subprocess.TimeoutExpired(command, timeout)
                server.poll.return_value = 0

            partition = Path(stdout.name).parent / "data" / "__cluster_metadata-0"
            partition.mkdir(parents=True)
            (partition / "0.log").touch()
            clock.sleep, server.wait = sleep, wait
            return server

        with (
            tempfile.TemporaryDirectory() as cache,
            mock.patch.dict(os.environ, {"KAFKA_ORACLE_HOME": cache, patience.VARIABLE: factor}),
            mock.patch.object(home, "time", monotonic=lambda: now[0]) as clock,
            mock.patch.multiple(subprocess, Popen=start, run=lambda *_, **__: mock.Mock(returncode=0)),
            mock.patch.object(sys, "argv", ["kafka-oracle", "fetch", "4.4.0"]),
            contextlib.redirect_stdout(io.StringIO()),
            contextlib.redirect_stderr(io.StringIO()) as errors,
        ):
            home.libs("4.4.0").mkdir(parents=True)
            (home.libs("4.4.0") / "kafka-clients-4.4.0.jar").touch()
            status = cli.main()
        self.assertEqual(server.kill.called, status != 0)
        return status, errors.getvalue()

    def test_a_slow_controller_needs_a_higher_factor(self) -> None:
        for seconds in ((100, 1), (1, 100)):
            status, errors = self.fetch("1", *seconds)
            self.assertEqual(status, 1)
            self.assertIn(patience.VARIABLE, errors)
            self.assertEqual(self.fetch("2", *seconds), (0, ""))

    def test_a_bad_factor_is_refused(self) -> None:
        for text in ("0", "-1", "x", "1.5"):
            with mock.patch.dict(os.environ, {patience.VARIABLE: text}):
                self.assertRaises(SystemExit, patience.factor)


class GoldenCases(unittest.TestCase):
    def test_a_late_registration_gets_time_to_reach_the_log(self) -> None:
        now, registered_at, written_at = [0.0], 1.0, 1.2
        server = mock.Mock(registered=set())
        server.process.poll.return_value = None
        server.read = lambda: server.registered.update([1] * (now[0] >= registered_at))
        case = mock.Mock(log_bytes=lambda _: int(now[0] >= written_at))
        with mock.patch.object(cell, "time", monotonic=lambda: now[0], sleep=lambda seconds: now.__setitem__(0, now[0] + seconds)):
            cell.Cell.settle(case, {1: server})
        self.assertGreater(now[0], written_at)


def run_oracle(*args: str) -> tuple[int, str]:
    """The exit status and standard error."""
    with (
        mock.patch.object(sys, "argv", ["kafka-oracle", *args]),
        contextlib.redirect_stdout(io.StringIO()),
        contextlib.redirect_stderr(io.StringIO()) as errors,
    ):
        return cli.main(), errors.getvalue()


class DirectoriesOfJars(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.enterContext(mock.patch.dict(os.environ, {"KAFKA_ORACLE_HOME": str(self.root / "cache")}))

    def build(self, folder: str, version: str = "4.4.0", names: str = "kafka-clients kafka_2.13 kafka-raft kafka-metadata") -> str:
        (self.root / folder).mkdir(parents=True, exist_ok=True)
        for name in names.split():
            zipfile.ZipFile(self.root / folder / f"{name}-{version}.jar", "w").close()
        return f"jars:{self.root / folder}"

    def test_the_version_is_that_of_the_clients_jar(self) -> None:
        release = self.build("3.7", "4.5.0-SNAPSHOT")
        self.build("3.7", "4.5.0-SNAPSHOT-test", "kafka-clients")
        self.assertEqual((home.number(release), home.version_key(release)), ("4.5.0-SNAPSHOT", (4, 5, 0)))
        self.assertIn(f"{self.root}/3.7/*", home.command(release, "kafka.Kafka"))

    def test_bad_directories_are_refused(self) -> None:
        self.build("two", "4.3.1")
        self.build("damaged")
        (self.root / "damaged" / "other.jar").write_text("no archive")
        for release, message in {
            "jars:": "is not a directory",
            f"jars:{self.root}/missing": "is not a directory",
            self.build("empty", names=""): "has no kafka-clients",
            self.build("two"): "4.3.1, 4.4.0",
            self.build("client", names="kafka-clients"): "has no kafka_2",
            self.build("damaged"): "other.jar is not a readable jar",
            self.build("a:b"): "colon",
            self.build("old", "3.8.1"): "3.9 or later",
        }.items():
            status, errors = run_oracle("reproduce", "voters-after-truncation", release)
            self.assertEqual(status, 2)
            self.assertIn(message, errors)

    def test_fetch_leaves_the_directory_alone(self) -> None:
        self.assertEqual(run_oracle("fetch", self.build("build/libs", names="other"))[0], 2)
        self.assertTrue((self.root / "build/libs/other-4.4.0.jar").exists())

    def test_other_jars_have_another_cache(self) -> None:
        one, other = self.build("one"), self.build("other")
        before = home.cache(one)
        self.assertEqual(home.cache(one + "/."), before)
        with zipfile.ZipFile(self.root / "one" / "kafka-raft-4.4.0.jar", "w") as jar:
            jar.writestr("Fix.class", "")
        self.assertEqual(len({before, home.cache(one), home.cache(other), home.cache("4.4.0")}), 4)
        self.assertEqual(home.class_archive(one, "kafka.Kafka").parent, home.cache(one))

    def test_the_driver_is_compiled_into_the_cache_and_recompiled_for_a_shared_source(self) -> None:
        release, shared = self.build("build/libs"), self.root / "Shared.java"
        before, targets = sorted((self.root / "build").rglob("*")), set()
        with (
            mock.patch.multiple(drive, fitted=lambda _: "", SHARED=[shared]),
            mock.patch.object(subprocess, "run", return_value=mock.Mock(returncode=0)) as javac,
        ):
            for text in ("old", "new"):
                shared.write_text(text)
                targets.add(drive.compiled(release))
        self.assertIn(str(shared), javac.call_args.args[0])
        self.assertEqual([target.parent for target in targets], [home.cache(release)] * 2)
        self.assertEqual(sorted((self.root / "build").rglob("*")), before)


class ExploredPaths(unittest.TestCase):
    def test_each_change_of_a_recording_is_a_difference(self) -> None:
        file = home.HERE.parent / "tests/kafka-recordings/samples/explored-paths/1002-3.9.2-to-4.4.0.scenario"
        path, recording = UpgradePath(file), json.loads(file.with_suffix(".json").read_text())
        steps = recording["steps"]
        model = {step["line"]: {1: set(step["facts"])} for step in steps}
        changes = [
            lambda: None,
            lambda: recording["responses"][0]["codes"].append("INVALID_REQUEST"),
            lambda: recording["exits"].update({"1": "IllegalStateException"}),
            lambda: path.exits.update({"2": "IllegalStateException"}),
            lambda: steps[0]["facts"].append("voter 2"),
            steps[1]["facts"].pop,
            steps[1]["running"].pop,
            steps.pop,
        ]
        for count, change in enumerate(changes):
            change()
            self.assertEqual(len(list(differences(path, recording, model.get))), count)


class BranchCoverage(unittest.TestCase):
    def test_gaps_are_listed_by_method_without_equals(self) -> None:
        def method(name: str, line: int, reached: int, missed: int) -> str:
            counts = {"BRANCH": (reached, missed), "METHOD": (min(reached, 1), 0)}
            counters = "".join(f'<counter type="{kind}" covered="{c}" missed="{m}"/>' for kind, (c, m) in counts.items())
            return f'<method name="{name}" desc="()V" line="{line}">{counters}</method>'

        members = method("poll", 1, 3, 1) + method("lambda$poll$0", 3, 0, 2) + method("equals", 9, 0, 4)
        counts = {1: (2, 0), 2: (0, 0), 3: (0, 2), 5: (1, 1), 9: (0, 4)}
        lines = "".join(f'<line nr="{line}" cb="{c}" mb="{m}"/>' for line, (c, m) in counts.items())
        methods = report.parse(
            f'<report><package name="org/apache/kafka/raft"><class name="org/apache/kafka/raft/A" sourcefilename="A.java">{members}</class>'
            f'<sourcefile name="A.java">{lines}</sourcefile></package></report>'.encode(),
            "public class org.apache.kafka.raft.A {\n  void poll();\n    descriptor: ()V\n      line 1: 0\n      line 5: 4\n",
        )
        self.assertIn("| **all: 50 %** | 3 | 6 |", report.tables(methods))
        expected = ["raft.A: 3 of 6 branches missed", "    2  A.lambda$poll$0:3  never called", "    1  A.poll:1  lines 5 (1/2)"]
        self.assertEqual(report.gaps(methods, re.compile("A")), expected)
        self.assertEqual(report.gaps(methods, re.compile("B")), [])

    def branches(self, jacoco_output: str) -> tuple[int, str]:
        """Reports on the folder `reach`, with a stand-in for JaCoCo that prints this text."""

        def java(*command: str | Path) -> str:
            if "--xml" not in command:
                return ""
            Path(command[-1]).write_text("<report/>")
            return jacoco_output

        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        with (
            mock.patch.dict(os.environ, {"KAFKA_ORACLE_HOME": str(root)}),
            mock.patch.multiple(jacoco, run=java, javap=lambda *_: ""),
            mock.patch.object(report, "tables", return_value=[]),
        ):
            for file in (root / "reach" / "1.exec", home.libs("4.4.0") / "kafka-clients-4.4.0.jar"):
                file.parent.mkdir(parents=True)
                file.touch()
            return run_oracle("branches", "--data", str(root / "reach"))

    def test_data_of_other_classes_are_refused(self) -> None:
        warnings = "".join(f"[WARN] Execution data for class org/apache/kafka/raft/{name} does not match.\n" for name in ("B", "A$1"))
        status, errors = self.branches(warnings)
        self.assertEqual(status, 2)
        for part in ("/reach ", "kafka-raft-4.4.0.jar", "2 differ", "org.apache.kafka.raft.A$1", "--release"):
            self.assertIn(part, errors)

    def test_data_of_the_same_classes_are_reported(self) -> None:
        self.assertEqual(self.branches("[INFO] Analyzing 2 classes.\n"), (0, ""))

    def test_the_class_that_real_nodes_rewrite_may_differ(self) -> None:
        warning = "[WARN] Execution data for class org/apache/kafka/raft/FileQuorumStateStore does not match.\n"
        self.assertEqual(self.branches(warning), (0, ""))


class Timing(unittest.TestCase):
    def test_each_question_has_a_scenario_with_its_setup(self):
        folder, asked = home.HERE.parent / "tests/kafka-recordings/samples/timing", questions.select(list(questions.GROUPS))
        self.assertEqual({question.name for question in asked}, {path.stem for path in folder.glob("*.scenario")})
        for question in asked:
            setup, text = question.setup, (folder / f"{question.name}.scenario").read_text()
            expected = [f"release {setup.release}", f"controllers {' '.join(map(str, setup.nodes))}"]
            expected += [f"brokers {' '.join(map(str, setup.brokers))}"] * bool(setup.brokers)
            expected += [f"set {key} {value}" for key, value in setup.settings]
            expected += [f"disk all slow {question.sync_delay_ms}ms"] * bool(question.sync_delay_ms)
            self.assertEqual(re.findall(r"^(?:release|controllers|brokers|set|disk) .*", text, re.MULTILINE), expected)

    def test_a_question_is_asked_once_and_must_exist(self):
        self.assertEqual(questions.select(["writes", "write-one-voter-4.4.0"]), questions.GROUPS["writes"])
        with self.assertRaisesRegex(ValueError, "'wirtes'"):
            questions.select(["first", "wirtes"])

    def test_quorums_share_the_trials_of_their_setup(self):
        first, second, old = questions.select(["failover-4.4.0", "leader-cut-3s-4.4.0", "failover-3.9.2"])
        expected = [(first.setup, [first, second] * 2), (first.setup, [first, second]), (old.setup, [old] * 3)]
        self.assertEqual(recording.plan([first, second, old], times=3, quorums=5), expected)
        self.assertEqual(recording.plan([first, second], times=1, quorums=2), [(first.setup, [first, second])])

    def test_a_restart_waits_until_the_other_quorums_are_done(self):
        roll, outage = questions.select(["roll-4.4.0", "all-cut-4s-4.4.0"])
        events = []
        quorums = [mock.Mock(kill=lambda index=index: events.append(index)) for index in range(2)]
        trials = mock.Mock(run=lambda _, question: events.append(question))
        recording.run_trials(trials, quorums, [[roll, outage], [outage]])
        self.assertEqual(events, [outage, outage, 1, roll, 0])

    def test_a_range_leaves_out_a_tenth_at_each_end(self):
        self.assertEqual(recording.usual_range(list(range(100, 0, -1))), [10, 90])
        self.assertEqual(recording.usual_range([7]), [7, 7])

    def test_no_fault_strikes_a_leader_that_has_just_been_replaced(self):
        quorum = mock.Mock(calm_down=lambda: (4, 1), agreed=lambda: (5, 2), link_times_us=lambda *_: [])
        question = mock.Mock(sync_delay_ms=0)
        with mock.patch("time.sleep"), contextlib.redirect_stderr(io.StringIO()), self.assertRaises(SetupError):
            recording.Trials().run(quorum, question)
        question.experiment.assert_not_called()

    def test_only_syncs_count_in_a_trace(self):
        trace = '1 openat(AT_FDCWD</d>, "a.tmp", O_WRONLY) = 9</d/a.tmp>\n1 fsync(9</d/b.tmp>) = 0\n2 fdatasync(7</d> <unfinished ...>\n'
        self.assertEqual(syncs.synced_names(trace), ["b.tmp", "d"])

    @unittest.skipUnless(sys.platform == "linux" and shutil.which("cc"), "needs Linux and a C compiler")
    def test_syncs_are_delayed_and_counted(self):
        with tempfile.TemporaryDirectory() as scratch:
            control = syncs.Syncs(Path(scratch))
            control.slow(400)
            program = "import mmap, os; file = open('a', 'w'); os.fsync(file); os.fdatasync(file); mmap.mmap(-1, 1).flush()"
            began = time.monotonic()
            subprocess.run([sys.executable, "-c", program], cwd=scratch, env=os.environ | control.environment, check=True)
            self.assertGreater(time.monotonic() - began, 1.2)
            self.assertEqual(len(control.durations_us()), 2)


if __name__ == "__main__":
    unittest.main()
