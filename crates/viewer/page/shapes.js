// What the timeline draws, computed once for each run: where each event is, the bands of the nodes, and the messages.

// How much an event says: 3 a decision, a command or a violation, 2 a step of one node, 1 a message, 0 an ordinary
// fetch or a disk operation.
function levelOf(event) {
  switch (event[2]) {
    case "send": case "lose": case "receive": return event[4].startsWith("fetch-re") && event[7] !== FAILED ? 0 : 1;
    case "disk": case "disconnect": return 0;
    case "role": return event[3] === "Leader" ? 3 : 2;
    case "commit": return factsOf(event).fencing ? 3 : 2;
    case "append": case "callback": case "claim": case "disk-changed": return 2;
    default: return 3;
  }
}

// One pass over all events finds their levels, and the indexes of the events of each kind.
const indexOf = remembered(({ events }) => {
  const levels = new Uint8Array(events.length), kinds = new Map();
  for (let place = 0; place < events.length; place++) {
    const event = events[place], places = kinds.get(event[2]);
    levels[place] = levelOf(event);
    if (places) places.push(place); else kinds.set(event[2], [place]);
  }
  return { levels, kinds };
});

function levelsOf(run) {
  return indexOf(run).levels;
}

// The indexes of the events of these kinds, in order.
function placesOf(run, ...kinds) {
  const lists = kinds.map((kind) => indexOf(run).kinds.get(kind) ?? []);
  return lists.length === 1 ? lists[0] : [].concat(...lists).sort((one, other) => one - other);
}

// The place of each event on the horizontal axis. On the scale "story", important events have more room than others, and a long
// row of fetches has almost none. On "events", all have the same room. On "time", the place is the simulated time in microseconds.
const ROOM = [0.35, 0.35, 1, 5], LEAST_SPAN = { story: 12, events: 12, time: 200 };

class Axis {
  constructor(run, levels, scale) {
    const count = run.events.length, begins = new Float64Array(count + 1);
    let here = 0, quiet = 0;
    for (let place = 0; place < count; place++) {
      begins[place] = scale === "time" ? run.events[place][0] : here;
      quiet = levels[place] === 0 ? quiet + 1 : 0;
      here += scale === "events" ? 1 : quiet > 1 ? ROOM[0] / quiet : ROOM[levels[place]];
    }
    begins[count] = scale === "time" ? Math.max(run.simulated, 1) : Math.max(here, 1);
    Object.assign(this, { begins, scale, length: begins[count], least: LEAST_SPAN[scale] });
  }

  of(place) {
    const next = this.begins[Math.min(place + 1, this.begins.length - 1)];
    return this.scale === "time" || place >= this.begins.length - 1 ? this.begins[place] : (this.begins[place] + next) / 2;
  }

  // The index of the last event that begins at or before this place of the axis.
  at(where) {
    let low = 0, high = this.begins.length - 1;
    while (high - low > 1) {
      const middle = (low + high) >> 1;
      if (this.begins[middle] <= where) low = middle; else high = middle;
    }
    return low;
  }
}

const BAND_KINDS = ["start", "end", "refuse", "role", "active", "renounce"];

// Bands have the indexes of their first event and of the event after them. A band without a role is a node that is down.
function bandsOf(run) {
  const bands = [], open = new Map();
  for (const at of placesOf(run, ...BAND_KINDS)) {
    const [, id, kind, a, b] = run.events[at], band = open.get(id), follows = (change) => {
      const made = { id, from: at, to: run.events.length, ...change };
      if (band) band.to = at;
      bands.push(made);
      open.set(id, made);
    };
    const release = band?.release;
    if (kind === "start") follows({ role: "starts", epoch: null, release: a });
    else if (kind === "end" || kind === "refuse") follows({ down: a, release });
    else if (kind === "role") follows({ role: a, epoch: b, release });
    else if (band && (kind === "active" || kind === "renounce")) follows({ role: band.role, epoch: band.epoch, release, active: kind === "active" });
  }
  return bands;
}

// Bands for the times in which links are cut, a process is paused, or a broker is fenced.
function troublesOf(run) {
  const cuts = new Map(run.nodes.map((id) => [id, []])), open = new Map(), bands = [];
  const say = (id, kind, text, at) => {
    const key = `${id} ${kind}`, band = open.get(key);
    if (band?.text === text) return;
    if (band) band.to = at;
    open.delete(key);
    if (!text) return;
    const made = { id, kind, text, from: at, to: run.events.length };
    bands.push(made);
    open.set(key, made);
  };
  for (const at of placesOf(run, "commit")) {
    for (const [id, isFenced] of factsOf(run.events[at]).fencing ?? []) if (cuts.has(id)) say(id, "fenced", isFenced ? "fenced" : "", at);
  }
  const list = (ids) => ids.join(", ");
  run.changes.forEach(({ 0: event, 1: id, 2: kind, 3: what }, number) => {
    if (kind === "paused") say(id, kind, what ? "paused" : "", Math.max(event, 0));
    if (kind !== "unreachable") return;
    cuts.set(id, what);
    // One command cuts several links.
    const next = run.changes[number + 1];
    if (next?.[2] === "unreachable" && next[0] === event) return;
    for (const one of run.nodes) {
      const out = cuts.get(one), lost = run.nodes.filter((other) => cuts.get(other).includes(one));
      const both = out.filter((other) => lost.includes(other)), onlyOut = out.filter((other) => !both.includes(other)), onlyIn = lost.filter((other) => !both.includes(other));
      const parts = [both.length && `no link to ${list(both)}`, onlyOut.length && `cannot send to ${list(onlyOut)}`, onlyIn.length && `cannot receive from ${list(onlyIn)}`];
      say(one, "cut", parts.filter(Boolean).join("; "), Math.max(event, 0));
    }
  });
  return bands;
}

// The messages with the indexes of the events `left` and `came`. `came` is null if the message was lost, or never arrived.
// `least` is their lowest level.
function messagesOf(run, least = 0) {
  // The messages on their way, by kind, sender and receiver.
  const messages = [], flying = new Map(), levels = levelsOf(run);
  const queue = (name, from, to) => {
    let links = flying.get(name);
    if (!links) flying.set(name, links = new Map());
    const link = from * 65536 + to;
    if (!links.has(link)) links.set(link, []);
    return links.get(link);
  };
  for (let at = 0; at < run.events.length; at++) {
    if (levels[at] < least) continue;
    const event = run.events[at], kind = event[2];
    if (kind !== "send" && kind !== "receive" && kind !== "lose" && kind !== "start") continue;
    const { 0: time, 1: id, 3: other, 4: name, 5: arrives } = event;
    // Only one end of such a message is recorded.
    if (run.unobserved?.includes(other)) messages.push({ from: kind === "send" ? id : other, to: kind === "send" ? other : id, kind: name, left: at, came: at, arrives: time });
    else if (kind === "send") {
      const message = { from: id, to: other, kind: name, left: at, came: null, arrives };
      messages.push(message);
      queue(name, id, other).push(message);
    } else if (kind === "lose") messages.push({ from: id, to: other, kind: name, left: at, came: null, lost: true });
    else if (kind === "receive") {
      const waiting = queue(name, other, id);
      // A paused process receives the waiting messages when it continues.
      const exact = waiting.findIndex((one) => one.arrives === time), place = exact < 0 ? waiting.findIndex((one) => one.arrives <= time) : exact;
      if (place >= 0) waiting.splice(place, 1)[0].came = at;
    } else if (kind === "start") {
      // Nobody received these while the process was down.
      for (const links of flying.values()) {
        for (const [link, waiting] of links) if (link % 65536 === id) links.set(link, waiting.filter((one) => one.arrives >= time));
      }
    }
  }
  return messages;
}
