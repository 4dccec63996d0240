// The files and the metadata of each node after an event. A file is a list of parts: the index of a batch, a text, or the negative
// number of bytes that are not a complete batch. `{ omitted }` counts bytes that the report leaves out.

const MOST_BATCHES = 30, MOST_HEX = 24;

function partSize(run, part) {
  if (typeof part === "string") return new TextEncoder().encode(part).length;
  if (part.omitted) return part.omitted;
  return part < 0 ? -part : run.bytes[part][1][1] + 12;
}

// A file is a stack of parts: each part knows the one before it, so states can share them.
function withPart(run, before, part) {
  return { part, before, size: (before?.size ?? 0) + partSize(run, part) };
}

// The parts of a file, in order.
function partsOf({ top }) {
  const parts = [];
  for (let one = top; one; one = one.before) parts.push(one.part);
  return parts.reverse();
}

function change(run, nodes, [event, id, kind, what, kept, parts]) {
  const node = nodes.get(id);
  if (!node) return;
  if (kind === "image") node.image = what;
  if (kind === "queue") Object.assign(node, { queue: what, awaited: kept });
  if (kind === "removed") node.files.delete(what);
  if (kind === "file") {
    let top = node.files.get(what)?.top ?? null;
    while (top && top.size > kept) top = top.before;
    if ((top?.size ?? 0) < kept) top = withPart(run, top, { omitted: kept - (top?.size ?? 0) });
    // Parts behind this one are new.
    const old = top;
    for (const part of parts) top = withPart(run, top, part);
    node.files.set(what, { top, old, size: top?.size ?? 0, changed: event });
  }
}

function copiedStates(nodes) {
  return new Map([...nodes].map(([id, node]) => [id, { ...node, files: new Map(node.files) }]));
}

// The states after some changes are stored, so others need only a few changes more.
const STATES_KEPT = 200;
const storedStates = remembered((run) => [new Map(run.nodes.map((id) => [id, { files: new Map(), image: [], queue: [], awaited: [] }]))]);

// For each node: its files by path, with the index of the event that changed them last, and its metadata.
function statesAt(run, place) {
  const kept = storedStates(run), { changes } = run;
  let low = 0, high = changes.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (changes[middle][0] <= place) low = middle + 1; else high = middle;
  }
  const near = Math.min(Math.floor(low / STATES_KEPT), kept.length - 1), nodes = copiedStates(kept[near]);
  for (let at = near * STATES_KEPT; at < low; at++) {
    if (at === kept.length * STATES_KEPT) kept.push(copiedStates(nodes));
    change(run, nodes, changes[at]);
  }
  return nodes;
}

// The nearest event in one direction that changes the metadata of a node; undefined if there is none.
function nextImage(run, place, step) {
  return run.changes[step > 0 ? "find" : "findLast"]((one) => one[2] === "image" && one[0] >= 0 && (one[0] - place) * step > 0)?.[0];
}

// The lines of both images: removed ones with −, new ones with +.
function imageDifference(before, after) {
  const gone = before.filter((line) => !after.includes(line)).map((line) => ["−", line]);
  return [...gone, ...after.map((line) => [before.includes(line) ? " " : "+", line])];
}

// Nodes with the same metadata and the same changes are shown together.
function showMetadata(run, place, before, after, go) {
  const groups = new Map();
  for (const id of run.nodes) {
    const lines = imageDifference(before.get(id).image, after.get(id).image);
    const key = JSON.stringify(lines);
    groups.set(key, { lines, ids: [...(groups.get(key)?.ids ?? []), id] });
  }
  const parts = [...groups.values()].flatMap(({ lines, ids }) => {
    const list = element("pre", lines.length ? "" : "unknown: no process runs");
    list.append(...lines.map(([sign, line]) => element({ "+": "ins", "−": "del" }[sign] ?? "span", `${sign} ${line.replace(/ {2,}/g, "  ")}\n`)));
    return [element("h3", `${ids.length > 1 ? "nodes" : "node"} ${ids.join(", ")}`), list];
  });
  const tools = element("p", "", "tools");
  for (const [step, text] of [[-1, "← previous change"], [1, "next change →"]]) {
    const found = nextImage(run, place, step), button = element("button", text);
    // A disabled button would lose the focus at the last change.
    button.setAttribute("aria-disabled", found === undefined);
    if (found !== undefined) button.onclick = () => go(found);
    tools.append(button);
  }
  by("metadata").replaceChildren(tools, ...parts);
}

function hex(bytes) {
  const shown = Array.from(bytes.slice(0, MOST_HEX), (byte) => byte.toString(16).padStart(2, "0")).join(" ");
  return bytes.length > MOST_HEX ? `${shown} …` : shown;
}

// All fields of a batch: position in the file, bytes, name, value.
function fieldsOf(run, batch, start) {
  const [packed, header, records] = run.bytes[batch];
  const bytes = Uint8Array.from(atob(packed), (letter) => letter.charCodeAt(0));
  const row = (at, size, name, value) => [start + at, hex(bytes.subarray(at, at + size)), name, String(value)];
  const inHeader = run.header.map(([at, size, name], number) => row(at, size, name, header[number]));
  const inRecords = records.map((flat) => Array.from({ length: flat.length / 4 }, (_, at) => row(...flat.slice(at * 4, at * 4 + 4))));
  return [inHeader, ...inRecords];
}

// The bytes of a batch are computed when the reader opens it.
function batchDetails(run, batch, start, isNew) {
  const [first, last, epoch, ...records] = run.batches[batch];
  const details = element("details", "", isNew ? "changed" : "");
  const named = leadingRecords(records, 3), what = named.join("; ") + (records.length > named.length ? `; and ${records.length - named.length} more` : "");
  details.append(element("summary", `${isNew ? "new: " : ""}byte ${start}, ${offsets([first, last])}, epoch ${epoch}: ${what}`));
  details.open = opened.batches.has(start);
  details.ontoggle = () => {
    opened.batches[details.open ? "add" : "delete"](start);
    if (!details.open || details.children.length > 1) return;
    fieldsOf(run, batch, start).forEach((rows, at) => {
      const made = table([["byte", "bytes", "field", "value"].map((name) => element("th", name)), ...rows.map((cells) => cells.map((cell) => element("td", cell)))]);
      const caption = element("caption", at ? `offset ${first + at - 1}: ${records[at - 1]}` : "header of the batch");
      made.prepend(caption);
      details.append(made);
    });
  };
  return details;
}

// Segments and checkpoints, also while Kafka writes or deletes them: see `FileKind` in `raft-log`.
const HAS_BATCHES = /\.(log|checkpoint)(\.(deleted|part|tmp|swap|cleaned))*$/;

function fileContent(run, path, file, place, most = MOST_BATCHES) {
  let start = 0;
  const parts = partsOf(file).map((part) => {
    const begin = start;
    start += partSize(run, part);
    return [part, begin, file.changed === place && begin >= (file.old?.size ?? 0)];
  });
  const made = parts.slice(-most).map(([part, begin, isNew]) => {
    if (typeof part === "string") return element("pre", part);
    if (part.omitted) return element("p", `byte ${begin}: ${part.omitted} bytes, not in this report`, "soft");
    if (part < 0 && !HAS_BATCHES.test(path)) return element("p", `byte ${begin}: ${-part} bytes of binary data, not in this report`, "soft");
    if (part < 0) return element("p", `byte ${begin}: ${-part} bytes that are not a complete batch`, "bad");
    return batchDetails(run, part, begin, isNew);
  });
  const hidden = parts.length - made.length;
  const all = button(`Show ${hidden} earlier batches`, () => all.replaceWith(...fileContent(run, path, file, place, parts.length).slice(0, hidden)));
  return hidden ? [all, ...made] : made;
}

// The open file and its open batches stay open while the reader goes from event to event.
const opened = { node: null, path: null, batches: new Set() };

function showFiles(run, place, after) {
  if (!run.nodes.includes(opened.node)) opened.node = run.events[place]?.[1] || run.nodes[0];
  const again = (key) => {
    showFiles(run, place, after);
    [...by("files").querySelectorAll("button")].find((one) => one.dataset.key === key)?.focus();
  };
  const choice = (text, key, chosen, classes = "") => {
    const button = element("button", text, classes);
    button.dataset.key = key;
    button.onclick = () => { chosen(); again(key); };
    return button;
  };
  const tabs = element("p", "", "tools");
  tabs.append(...run.nodes.map((id) => {
    const changes = [...after.get(id).files.values()].some((file) => file.changed === place);
    const button = choice(`node ${id}${changes ? " (changed)" : ""}`, `node ${id}`, () => { opened.node = id; });
    button.setAttribute("aria-pressed", id === opened.node);
    return button;
  }));
  const files = [...after.get(opened.node).files].sort(([one], [other]) => (one < other ? -1 : 1));
  const list = element("ul", "", "files");
  list.append(...files.map(([path, file]) => {
    const row = element("li", ""), isOpen = path === opened.path;
    const name = choice(path, path, () => { opened.path = isOpen ? null : path; }, "link");
    name.setAttribute("aria-expanded", isOpen);
    row.append(name, ` ${file.size} bytes${file.changed === place ? ", changed by this event" : ""}`);
    if (isOpen) row.append(...fileContent(run, path, file, place));
    return row;
  }));
  by("files").replaceChildren(tabs, files.length ? list : element("p", "There are no files."));
}
