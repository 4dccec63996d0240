// Shows the steps of each controller that became active. Most readers look for this first.

const MOST_ACTIVATIONS = 12, MOST_TOLD = 8, MOST_RECORDS = 16;
const STEPS = ["finds", "receives", "log empty?", "decides", "writes", "result"];

// The indexes of the activations in order.
function activationsOf(run) {
  return placesOf(run, "active");
}

// The files with bootstrap records that a process finds at its start, and its log.
function foundAt(run, node, start, log) {
  const { files } = statesAt(run, start - 1).get(node);
  const texts = [...files].filter(([path]) => path.endsWith(".checkpoint")).map(([path, file]) => {
    const records = partsOf(file).filter((part) => part >= 0 && !batchFactsOf(run, part).control).flatMap((part) => run.batches[part].slice(3));
    const named = leadingRecords(records, 2), some = named.join(", ") + (records.length > named.length ? ` and ${records.length - named.length} more` : "");
    return `${path.split("/").at(-1).replace(/^0+-0+\./, "0-0.")} (${partsOf(file).some((part) => part.omitted) ? `${file.size} bytes` : some || "no metadata records"})`;
  });
  if (texts.length > MOST_TOLD) texts.splice(0, texts.length - MOST_TOLD + 1, `${texts.length - MOST_TOLD + 1} other snapshots`);
  return [...texts, log].join("; ");
}

// The indexes of the events of one node and one kind, between two events.
function eventsOf(run, node, kind, after, before) {
  return placesOf(run, kind).filter((place) => place > after && place < before && run.events[place][1] === node);
}

function batchAt(run, place) {
  return run.batches[run.events[place][3]];
}

// Callbacks as one text. Commits that follow each other are joined.
function toldIn(run, places) {
  const joined = [];
  for (const place of places) {
    const { first, next } = factsOf(run.events[place]), last = joined.at(-1);
    if (first !== undefined && last?.first !== undefined) last.next = next; else joined.push({ first, next, text: run.events[place][4] });
  }
  const texts = joined.map(({ first, next, text }) => (first === undefined ? text : `handleCommit of ${offsets([first, next - 1])}`));
  if (texts.length > MOST_TOLD + 1) texts.splice(1, texts.length - MOST_TOLD, `${texts.length - MOST_TOLD} other commits, snapshots and leader changes`);
  return texts.join("\n");
}

// The appends of an activation: one batch, or the batches of a transaction. `isWhole` is false if records are missing.
function writtenBy(run, active, end) {
  const [, node, , epoch] = run.events[active], facts = (place) => batchFactsOf(run, run.events[place][3]);
  const appends = eventsOf(run, node, "append", active, end).filter((place) => batchAt(run, place)[2] === epoch && !facts(place).control);
  const last = appends.findIndex((place) => !factsOf(run.events[active]).inTransaction || facts(place).endsTransaction);
  return { places: last < 0 ? appends : appends.slice(0, last + 1), isWhole: last >= 0 };
}

// Whether the node of an event has the batch of an append in its log.
function holds(run, place, append) {
  const last = eventsOf(run, run.events[place][1], "append", -1, place).findLast((one) => batchAt(run, one)[0] <= batchAt(run, append)[0]);
  return last !== undefined && run.events[last][3] === run.events[append][3];
}

// The event that decides about the records of an activation, the result, and its reason. Another leader can decide, much later.
function resultOf(run, active, end, { places, isWhole }) {
  const { events } = run, node = events[active][1], [first] = places, last = places.at(-1);
  const open = [events.length - 1, "not committed", end < events.length ? `node ${node} is no longer active, and no later leader decides before the run ends` : "the run ends first"];
  if (!places.length) return end < events.length ? [end, "reverted", `no record reached the log. ${sentence(words(run, events[end]))}`] : open;
  const passing = (append) => placesOf(run, "commit").find((place) => place > append && events[place][3] > batchAt(run, append)[1]);
  const [begun, ended] = [first, last].map(passing), who = (place) => `node ${events[place][1]}`;
  if (isWhole && ended && holds(run, ended, last)) {
    return [ended, "committed", `up to offset ${batchAt(run, last)[1]}${ended > end ? `, when ${who(ended)} leads a later epoch` : ""}`];
  }
  const cut = eventsOf(run, node, "cut", first, Infinity).find((place) => events[place][4] <= batchAt(run, first)[0]);
  if (begun && !holds(run, begun, first)) return [cut ?? begun, "reverted", `${who(begun)} commits other records at these offsets${cut ? `, and node ${node} truncates its log` : ""}`];
  const abort = activationsOf(run).find((place) => {
    const offset = factsOf(events[place]).aborts ?? -1;
    return place > last && offset >= batchAt(run, first)[0] && offset <= batchAt(run, last)[1];
  });
  if (abort) return [abort, "aborted", `${who(abort)} finds only a part of the transaction in epoch ${events[abort][3]}`];
  if (begun && (ended || !isWhole) && end < events.length) return [begun, "partly committed", "the transaction has no end, and no controller aborts it"];
  return cut ? [cut, "reverted", `node ${node} truncates its log`] : open;
}

// The steps "writes" and "result".
function endOf(run, active) {
  const [, node] = run.events[active];
  if (factsOf(run.events[active]).records === 0) return [{ name: "result", place: active, text: "nothing to commit" }];
  const end = Math.min(...["renounce", "end", "active"].map((kind) => eventsOf(run, node, kind, active, Infinity)[0] ?? Infinity));
  const written = writtenBy(run, active, end), [place, answer, reason] = resultOf(run, active, end, written);
  const records = written.places.flatMap((one) => batchAt(run, one).slice(3)), named = leadingRecords(records, MOST_RECORDS), rest = records.length - named.length;
  const text = named.join("; ") + (rest > 0 ? `; and ${rest} more` : "");
  return [{ name: "writes", place: written.places[0], text }, { name: "result", place, text: `${answer}: ${reason}`, answer }];
}

// The steps of one activation. Each step has the index of an event, a name and a text. If it has an answer, runs are compared by it.
function wayOf(run, active) {
  const [, node] = run.events[active], { logIsEmpty, writes } = factsOf(run.events[active]), start = eventsOf(run, node, "start", -1, active).at(-1);
  const [role] = eventsOf(run, node, "role", start, active), earlier = eventsOf(run, node, "active", start, active).at(-1);
  // A process reads its log before it takes a role, so earlier appends were already in the log.
  const found = eventsOf(run, node, "append", start, role).at(-1), log = found ? `a log up to offset ${batchAt(run, found)[1]}` : "an empty log";
  const told = eventsOf(run, node, "callback", earlier ?? start, active).filter((place) => run.events[place][3] === "controller");
  // Earlier elections do not change the decision, so they are no difference between runs.
  const data = told.filter((place) => factsOf(run.events[place]).next !== undefined);
  const rule = run.logRules[activationsOf(run).indexOf(active)];
  const finds = earlier ? `the same process was already active, in epoch ${run.events[earlier][3]}` : foundAt(run, node, start, log);
  return [
    { name: "finds", place: earlier ?? start, text: finds },
    { name: "receives", place: told.at(-1), text: toldIn(run, told), answer: `data: ${toldIn(run, data)}` },
    { name: "log empty?", place: active, text: `${logIsEmpty ? "yes" : "no"}. ${rule}`, answer: logIsEmpty ? "log empty" : "log not empty" },
    { name: "decides", place: active, text: writes || "no bootstrap records, but other records" },
    ...endOf(run, active),
  ].filter(({ place }) => place !== undefined);
}

function showActivations(run, go, most = MOST_ACTIVATIONS) {
  const places = activationsOf(run);
  const ways = places.slice(0, most).map((active) => {
    const [, node, , epoch] = run.events[active], way = element("li", "");
    const release = run.events[eventsOf(run, node, "start", -1, active).at(-1)]?.[3];
    way.append(element("h3", `Node ${node} on ${release}, epoch ${epoch}`));
    const steps = document.createElement("ol");
    steps.append(...wayOf(run, active).map(({ name, place, text }) => {
      const step = element("li", "", name), link = button("", () => go(place));
      link.append(element("b", name), ` ${text}`);
      step.append(link);
      return step;
    }));
    way.append(steps);
    return way;
  });
  if (!ways.length) return by("activations").replaceChildren();
  const list = element("ul", "");
  list.append(...ways);
  const rest = places.length - ways.length;
  const more = rest ? [button(`Show ${rest} more`, () => showActivations(run, go, places.length))] : [];
  return by("activations").replaceChildren(element("h2", "How controllers became active"), list, ...more);
}
