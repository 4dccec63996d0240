// The runs of the page. Each run is compressed on its own, and is unpacked when the reader opens it.

const ABOUT = JSON.parse(by("about").textContent);
// Entries with a title, the name of the file and a short result. An entry that was opened has its run in `run`.
const RUNS = [];

// A playground has scenarios instead of runs. The simulator runs them then.
async function unpackedRun(number) {
  const entry = RUNS[number];
  if (!entry.run && entry.text) entry.run = await Simulator.run({ file: entry.file, text: entry.text });
  entry.run ??= restored(await through(bytesOf(by(`run-${number}`).textContent), new DecompressionStream("gzip")).json());
  return entry.run;
}

// The kinds of events whose fifth part is an index in the names of the run.
const NAMED = new Set(["send", "receive", "lose", "disk", "callback"]);

// The events in a recorded run are shorter: see `viewer/src/events.rs`.
function restored(run) {
  const { events, names } = run;
  let time = 0;
  const isNamed = names.map((name) => NAMED.has(name));
  for (let place = 0; place < events.length; place++) {
    const event = events[place];
    event[0] = time += event[0];
    if (isNamed[event[2]]) event[4] = names[event[4]];
    if (event.length > 6) {
      // A null only pads the event up to its detail.
      event[5] ??= undefined;
      event[6] = names[event[6]];
    }
    event[2] = names[event[2]];
  }
  return run;
}

// The typed content of an event, and of a batch: see `facts` in `viewer/src/events.rs` and `batches.rs`.
function factsOf(event) {
  return event[5] ?? {};
}

// The eighth part of a message: see `MessageClass` in `viewer/src/events.rs`.
const ROUTINE = 0, FAILED = 2;

function batchFactsOf(run, batch) {
  return run.batchFacts[batch] ?? {};
}

function numberOf(run) {
  return RUNS.findIndex((entry) => entry.run === run);
}

function nameOf(entry) {
  return entry.title ?? /^title "(.*)"/m.exec(entry.text)?.[1] ?? (entry.file?.split("/").at(-1) || "a run");
}

// Adds a run to the lists from which the reader chooses, below the name of its folder.
function addRun(entry) {
  RUNS.push(entry);
  const folder = entry.run ? "made on this page" : (entry.file ?? "").split("/").slice(0, -1).join("/") || "runs";
  for (const id of ["run", "other"]) {
    let group = [...by(id).querySelectorAll("optgroup")].find((one) => one.label === folder);
    if (!group) by(id).append(group = Object.assign(element("optgroup"), { label: folder }));
    group.append(new Option(`${RUNS.length}. ${nameOf(entry)}`, RUNS.length - 1));
  }
  by("choice").hidden = RUNS.length < 2;
}
