// The page's scripts on a page that was written: PAGE=report.html node --test tests/system/page
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import test from "node:test";
import vm from "node:vm";
import { gunzipSync } from "node:zlib";

const page = readFileSync(process.env.PAGE, "utf8");

// All scripts but those that begin to draw at once.
const scripts = ["basics", "runs", "state", "shapes", "painter", "timeline", "story", "events", "panels", "files", "activations", "compare", "export", "tla"]
  .map((name) => readFileSync(new URL(`../../../crates/viewer/page/${name}.js`, import.meta.url), "utf8"));
const names = `States, freshNode, words, restored, levelsOf, Axis, bandsOf, troublesOf, messagesOf, comparison, differs, aligned, wayOf, storyOf, statesAt, fieldsOf,
  partsOf, partSize, imageDifference, onDiskOf, chromeTrace, mermaid, tlaSteps, RUNS`;
const document = { getElementById: () => ({ textContent: "{}" }) };
const context = vm.createContext({ document, devicePixelRatio: 1, TextEncoder, atob });
const {
  States, freshNode, words, restored, levelsOf, Axis, bandsOf, troublesOf, messagesOf, comparison, differs, aligned, wayOf, storyOf, statesAt, fieldsOf,
  partsOf, partSize, imageDifference, onDiskOf, chromeTrace, mermaid, tlaSteps, RUNS,
} = vm.runInContext(`${scripts.join("\n")}; ({ ${names} })`, context);
const plain = (value) => JSON.parse(JSON.stringify([...value]));
const packed = [...page.matchAll(/<script type="text\/plain" id="run-\d+">(.*?)<\/script>/gs)];
const runs = packed.map(([, text]) => restored(JSON.parse(gunzipSync(Buffer.from(text, "base64")))));
RUNS.push(...runs.map((run) => ({ run, title: run.title })));
const shapes = (run) => ({ bands: bandsOf(run), messages: messagesOf(run) });

test("there are runs to look at", () => {
  assert.ok(runs.length > 1);
  assert.ok(runs.some((run) => run.events.length > 1000));
});

test("back and forward end in the same state", () => {
  for (const run of runs) {
    const states = new States(run);
    const nodes = new Map(run.nodes.map((id) => [id, freshNode()]));
    run.events.forEach((event, place) => {
      states.take(nodes, event);
      if (place % 97 === 0 || place === run.events.length - 1) assert.deepEqual(plain(states.after(place)), plain(nodes));
    });
  }
});

test("every event has words", () => {
  for (const run of runs) for (const event of run.events) assert.notEqual(words(run, event), event[2]);
});

test("a sender without a lane is not called a node", () => {
  const texts = runs.flatMap((run) => run.events.filter((event) => event[3] === -1 && ["send", "receive"].includes(event[2])).map((event) => words(run, event)));
  assert.ok(texts.length > 10);
  for (const text of texts) assert.match(text, /^node \d+ \w+ \S+ (from|to) an external client/);
});

test("bands and messages lie within the run", () => {
  for (const run of runs) {
    const { bands, messages } = shapes(run);
    assert.ok(bands.every((band) => band.from <= band.to && band.to <= run.events.length));
    const arrived = messages.filter((one) => one.came !== null);
    assert.equal(arrived.length, run.events.filter((event) => event[2] === "receive").length);
    assert.ok(arrived.every((one) => one.left <= one.came));
  }
});

test("every scale has a place for each event, in their order", () => {
  for (const run of runs.slice(0, 20)) {
    for (const scale of ["story", "events", "time"]) {
      const axis = new Axis(run, levelsOf(run), scale);
      for (let place = 0; place < run.events.length; place += 7) {
        const found = axis.at(axis.of(place));
        assert.ok(scale === "time" ? run.events[found][0] === run.events[place][0] : found === place);
      }
    }
  }
});

test("cuts and pauses end when a command ends them", () => {
  const run = runs.find((one) => one.file.endsWith("/KAFKA-20839.scenario"));
  const troubles = troublesOf(run), command = (text) => run.events.findIndex((event) => event[2] === "act" && event[3] === text);
  const [cut] = troubles.filter((one) => one.id === 1 && one.kind === "cut"), [pause] = troubles.filter((one) => one.kind === "paused");
  assert.equal(cut.text, "no link to 2, 3");
  assert.deepEqual([cut.from, cut.to], [command("isolate 1"), command("heal")]);
  assert.deepEqual([pause.id, pause.from, pause.to], [3, command("pause 3"), command("resume 3")]);
});

test("a run differs from another one, and not from itself", () => {
  assert.equal(comparison([runs[0], runs[0]]).first, -1);
  const { rows, first } = comparison([runs[0], runs[1]]);
  assert.ok(first >= 0 && differs(rows[first]) && !rows.slice(0, first).some(differs));
});

test("an alignment keeps the order and loses nothing", () => {
  const list = (text) => [...text].map((letter) => ({ text: letter, key: letter.toLowerCase() }));
  const pairs = plain(aligned(list("abcd"), list("aBxd")));
  assert.deepEqual(pairs, [[0, 0], [1, 1], [2, null], [null, 2], [3, 3]]);
});

test("state 4 differs in the source of the bootstrap records", () => {
  const named = (release) => runs.find((run) => run.file.endsWith(`state-4-static-on-${release}.scenario`));
  const { rows, first } = comparison([named("4.3.1"), named("4.4.0")]);
  const texts = rows[first].map((cell) => cell.text);
  assert.match(texts[0], /from the legacy file/);
  assert.match(texts[1], /from the zero checkpoint/);
  const drafts = comparison([named("4.3.1"), named("4.4.0"), named("kip-1170")]);
  assert.ok(drafts.rows.every((row) => row.length === 3));
});

test("the comments of a scenario become its story", () => {
  const run = runs.find((one) => one.file.endsWith("/KAFKA-20839.scenario"));
  const { intro, chapters } = storyOf(run);
  assert.match(intro[0], /^A controller replays its bootstrap records before they are committed\. .* continues without it\.$/);
  assert.match(intro[1], /^Source: KAFKA-20839/);
  assert.ok(chapters.length > 2 && chapters.every((chapter) => chapter.from <= chapter.to));
  assert.equal(chapters.at(-1).to, run.events.length);
});

test("the files of a node follow its log, and every byte of a batch has a name", () => {
  let checked = 0;
  for (const run of runs) {
    const states = new States(run).after(run.events.length - 1), found = statesAt(run, run.events.length);
    for (const id of run.nodes) {
      const { files } = found.get(id);
      const inSegments = [...files].filter(([path]) => path.endsWith(".log")).sort().flatMap(([, file]) => partsOf(file)).filter((part) => part >= 0);
      const log = states.get(id).log;
      // The beginning of a log can be older than the process, or removed after a checkpoint.
      if (states.get(id).up) assert.deepEqual(inSegments.slice(-3), [...log].slice(-3), `${run.file}, node ${id}`);
      for (const batch of inSegments) {
        const size = partSize(run, batch);
        const ends = fieldsOf(run, batch, 0).flat().map(([at, , name]) => [at, name]);
        assert.equal(ends[0][0], 0);
        assert.ok(ends.every(([at]) => at < size));
        checked += 1;
      }
    }
  }
  assert.ok(checked > 100);
});

test("a change of the metadata is marked", () => {
  assert.deepEqual(plain(imageDifference(["a", "b"], ["a", "c"])), [["−", "b"], [" ", "a"], ["+", "c"]]);
});

test("each activation has its steps in order", () => {
  for (const run of runs) {
    run.events.forEach((event, place) => {
      if (event[2] !== "active") return;
      const places = wayOf(run, place).map((step) => step.place);
      assert.ok(places.includes(place) && places.length >= 2);
      assert.deepEqual([...places], [...places].sort((a, b) => a - b));
    });
  }
});

test("each activation tells what the listener was told, and how it ended", () => {
  const ways = (run) => run.events.flatMap((event, place) => (event[2] === "active" ? [wayOf(run, place)] : []));
  for (const way of runs.flatMap(ways)) {
    assert.match(way[1].text, /handleLeaderChange: node \d+ leads/);
    assert.equal(way.at(-1).name, "result");
  }
  const named = (name) => ways(runs.find((run) => run.file.endsWith(`/${name}.scenario`)));
  const results = (name) => named(name).map((way) => way.at(-1).text.split(":")[0]);
  assert.deepEqual(results("KAFKA-20839"), ["reverted", "reverted", "nothing to commit"]);
  assert.deepEqual(results("KAFKA-20839-mended"), ["reverted", "reverted", "committed"]);
  const [first, second] = named("state-4-static-on-4.4.0").map((way) => Object.fromEntries(way.map(({ name, text }) => [name, text])));
  assert.match(first.finds, /0-0\.checkpoint \(metadata\.version/);
  assert.match(first.finds, /bootstrap\.checkpoint \(metadata\.version/);
  assert.match(first["log empty?"], /^yes\./);
  assert.match(second["log empty?"], /^no\./);
  // Offset 0 is the leader change.
  assert.equal(first.result, `committed: up to offset ${first.writes.split("; ").length}`);
  assert.equal(results("FORGOTTEN-TRANSACTION")[0], "aborted");
  // The same run without the activation that aborts the transaction.
  const whole = runs.find((run) => run.file.endsWith("/FORGOTTEN-TRANSACTION.scenario"));
  const unaborted = { ...whole, events: whole.events.toSpliced(ways(whole)[0].at(-1).place, 1) };
  assert.match(ways(unaborted)[0].at(-1).text, /^partly committed/);
  assert.match(named("state-4-static-on-4.4.0")[1][1].text, /^handleLoadBootstrap.*\nhandleCommit of offsets 0 to \d+\nhandleLeaderChange/);
});

test("a run can be saved for other programs", () => {
  const [run] = runs;
  const trace = JSON.parse(chromeTrace(run, shapes(run))).traceEvents;
  assert.ok(trace.every((event) => event.ph === "M" || event.ts >= 0));
  const ids = (phase) => trace.filter((event) => event.ph === phase).map((event) => event.id);
  assert.deepEqual(ids("s"), ids("f"));
  const rows = mermaid(run, shapes(run), 0, run.events.length).trim().split("\n");
  assert.equal(rows[0], "sequenceDiagram");
  assert.ok(rows.slice(1).every((row) => /^  (participant |Note over |n\d+(->>|--x)n\d+: )/.test(row)));
});

test("a Mermaid diagram keeps text as text, and says when it is truncated", () => {
  const [run] = runs;
  const violation = runs.flatMap((one) => one.events).find((event) => event[2] === "violation" && event[1]);
  const hostile = violation.map((field, at) => (at > 2 && typeof field === "string" ? "<img src=x>;\nend %%" : field));
  const diagram = (count) => mermaid({ ...run, events: Array(count).fill(hostile) }, { messages: [] }, 0, count);
  assert.match(diagram(1), /#60;img src=x#62;#59;#10;end #37;#37;/);
  assert.doesNotMatch(diagram(1), /truncated/);
  assert.match(diagram(5000), /truncated, \d+ later events/);
});

test("the steps for the TLA+ specification have its words", () => {
  const actions = new Set();
  for (const run of runs) {
    const steps = tlaSteps(run).trim().split("\n").filter(Boolean).map((row) => JSON.parse(row));
    steps.forEach((one) => actions.add(one.action));
    const leaders = run.events.filter((event) => event[2] === "role" && event[3] === "Leader");
    assert.equal(steps.filter((one) => one.action === "BecomeLeader").length, leaders.length, run.file);
    assert.ok(steps.every((one) => one.s === undefined || (one.state && one.current_epoch >= 0 && one.log_length >= 0)));
  }
  const known = `StartNewServer RestartWithState CrashLoseState AcceptAddVoterRequest AcceptRemoveVoterRequest VoterElectionTimeout HandlePreVoteRequest
    HandlePreVoteResponse RequestVote HandleStandardVoteRequest HandleStandardVoteResponse BecomeLeader AcceptBeginQuorumRequest SendFetchRequest
    HandleFetchResponse ObserverFetchTimeout ClientRequest CheckQuorumResign MaybeUnblockProspective RejectFetchRequest DivergingFetchRequest
    AcceptFetchRequestFromVoter AcceptFetchRequestFromObserver ChangeNetworkConnectivity`.split(/\s+/);
  assert.deepEqual([...actions].filter((name) => !known.includes(name)), []);
  for (const rare of ["DivergingFetchRequest", "AcceptFetchRequestFromObserver"]) assert.ok(actions.has(rare), rare);
  assert.ok(actions.size > 12, [...actions].join(" "));
});
