// The run for other programs.

const HEADLINES = ["refuse", "end", "role", "active", "renounce", "broker", "bootstrap", "cut", "answer", "violation"];
const MOST_IN_DIAGRAM = 150, MAX_NOTE_LENGTH = 90;

// For ui.perfetto.dev and chrome://tracing: one track for each node, an arrow for each message.
function chromeTrace(run, { bands, messages }) {
  const time = (place) => run.events[place]?.[0] ?? run.simulated;
  const track = (id) => ({ pid: 1, tid: id });
  const names = run.nodes.map((id) => ({ ...track(id), ph: "M", name: "thread_name", args: { name: `node ${id}` } }));
  const slices = bands.filter((band) => band.role).map(({ id, from, to, role, epoch, active }) => (
    { ...track(id), ph: "X", ts: time(from), dur: time(to) - time(from), name: `${role} ${epoch ?? ""}${active ? ", active" : ""}` }));
  const flows = messages.filter((one) => one.came !== null).flatMap((one, id) => [
    { ...track(one.from), ph: "s", id, ts: time(one.left), name: one.kind, cat: "message" },
    { ...track(one.to), ph: "f", bp: "e", id, ts: time(one.came), name: one.kind, cat: "message" },
  ]);
  const marks = run.events.filter((event) => HEADLINES.includes(event[2]) && event[1])
    .map((event) => ({ ...track(event[1]), ph: "i", s: "t", ts: event[0], name: words(run, event) }));
  return JSON.stringify({ traceEvents: [...names, ...slices, ...flows, ...marks] });
}

// A sequence diagram of the events between two places, without the fetches that repeat all the time.
function mermaid(run, { messages }, first, last) {
  const seen = (place) => place >= first && place <= last;
  // Mermaid reads `#59;` as the character with this code. Anything but plain text could end the line, or be markup.
  const escaped = (text) => text.replace(/[^\p{L}\p{N} .,'_()/=-]/gu, (letter) => `#${letter.codePointAt(0)};`);
  const safe = (text) => escaped([...text].slice(0, MAX_NOTE_LENGTH).join("")) + ([...text].length > MAX_NOTE_LENGTH ? "…" : "");
  const notes = run.events.flatMap((event, place) => (seen(place) && event[1] && HEADLINES.includes(event[2])
    ? [[place, `Note over n${event[1]}: ${safe(words(run, event))}`]] : []));
  const arrows = messages.filter((one) => seen(one.left) && !one.kind.includes("fetch") && run.nodes.includes(one.to))
    .map((one) => [one.left, `n${one.from}${one.came === null ? "--x" : "->>"}n${one.to}: ${one.kind}`]);
  const rows = [...notes, ...arrows].sort((one, other) => one[0] - other[0]), dropped = rows.splice(MOST_IN_DIAGRAM).length;
  if (dropped) rows.push([last, `Note over n${run.nodes[0]}: truncated, ${dropped} later events are left out. Zoom in, and export again`]);
  return ["sequenceDiagram", ...run.nodes.map((id) => `participant n${id} as node ${id}`), ...rows.map(([, text]) => text)].join("\n  ") + "\n";
}

function save(name, text) {
  const link = element("a", "");
  link.href = URL.createObjectURL(new Blob([text], { type: "text/plain" }));
  link.download = name;
  link.click();
  URL.revokeObjectURL(link.href);
}

function baseName(file) {
  return (file || "run").split("/").at(-1).replace(/\.scenario$/, "");
}

function exportRun(form, run, timeline, selected, beside) {
  const name = baseName(run.file);
  if (form === "trace") save(`${name}.trace.json`, chromeTrace(run, timeline));
  if (form === "mermaid") save(`${name}.mmd`, mermaid(run, timeline, ...timeline.visible()));
  if (form === "picture") save(`${name}.svg`, timeline.picture(selected, beside));
  if (form === "tla") save(`${name}.tla.ndjson`, tlaSteps(run));
  if (form === "scenario" && run.saved.text) save(`${name}.scenario`, run.saved.text);
  if (form === "events") save(`${name}.ndjson`, run.events.map((event) => JSON.stringify({ at_us: event[0], node: event[1] || null, kind: event[2], text: words(run, event) })).join("\n") + "\n");
}
