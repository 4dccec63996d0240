// The state of every node after each event. Copies of some states are stored, so a step back replays only a few events.

function freshNode() {
  return { up: false, release: "", role: "", epoch: null, active: null, broker: "", committed: null, log: [], heard: {}, position: {}, why: "" };
}

class States {
  constructor(run) {
    this.run = run;
    this.distance = Math.max(500, Math.ceil(run.events.length / 64));
    this.kept = [new Map(run.nodes.map((id) => [id, { ...freshNode(), isUnobserved: run.unobserved?.includes(id) }]))];
  }

  // The nodes after the event with this index; -1 means before the first event. States are stored when they are first passed.
  after(place) {
    const near = Math.min(Math.floor(Math.max(place, 0) / this.distance), this.kept.length - 1);
    const nodes = copied(this.kept[near]), { events } = this.run;
    for (let at = near * this.distance; at <= place && at < events.length; at++) {
      if (at === this.kept.length * this.distance) this.kept.push(copied(nodes));
      this.take(nodes, events[at]);
    }
    return nodes;
  }

  take(nodes, { 1: id, 2: kind, 3: a, 4: b, 5: facts }) {
    const node = nodes.get(id);
    if (!node) return;
    switch (kind) {
      // A new process reads its log from the beginning.
      case "start": Object.assign(node, freshNode(), { up: true, release: a, isOnlyBroker: Boolean(this.run.onlyBrokers?.includes(id)) }); break;
      case "refuse": Object.assign(node, freshNode(), { why: a }); break;
      case "end": Object.assign(node, { up: false, role: "", active: null, broker: "", why: a }); break;
      case "role": node.role = a; node.epoch = b; break;
      case "active": node.active = a; break;
      case "renounce": node.active = null; break;
      case "broker": node.broker = b; break;
      case "commit": node.committed = a; break;
      case "callback": {
        node.heard = { ...node.heard, [a]: b };
        if (facts) node.position = { ...node.position, [a]: facts.next };
        break;
      }
      // A log can also begin again behind its old end, after a snapshot.
      case "cut": node.log = b > a ? [] : node.log.filter((batch) => this.run.batches[batch][0] < b); break;
      case "append": {
        const first = this.run.batches[a][0];
        const last = node.log.at(-1);
        // A new disk starts with an empty log.
        if (last !== undefined && this.run.batches[last][0] >= first) node.log = node.log.filter((batch) => this.run.batches[batch][0] < first);
        node.log.push(a);
      }
    }
  }
}

function copied(nodes) {
  return new Map([...nodes].map(([id, node]) => [id, { ...node, log: node.log.slice() }]));
}

// The text of an event, without its time.
function words(run, event) {
  const { 6: detail, 7: messageClass } = event;
  if (detail === undefined) return recordedWords(run, event);
  return messageClass === undefined ? detail : `${recordedWords(run, event)}: ${detail}`;
}

// The id of every sender that is no simulated node: the admin client, and the brokers that a rehearsal only imitates.
const EXTERNAL = -1;

function peerName(id) {
  return id === EXTERNAL ? "an external client" : `node ${id}`;
}

function recordedWords(run, [, node, kind, a, b, facts]) {
  const who = node ? `node ${node}` : "";
  const batch = kind === "append" ? run.batches[a] : [];
  switch (kind) {
    case "start": return `${who} starts on ${a}`;
    case "refuse": return `${who} does not start: ${a}`;
    case "end": return `${who} exits: ${a}`;
    case "role": return `${who} is ${a} in epoch ${b}`;
    case "claim": return `${who}'s controller is notified that it leads epoch ${a}`;
    case "active": return `${who} is the active controller in epoch ${a}: ${b}`;
    case "warn": return `${who} warns: ${a}`;
    case "broker": return `broker ${a} ${b}`;
    case "renounce": return `${who} is no longer the active controller, which it was in epoch ${a}`;
    case "snapshot": return `${who} loads snapshot ${a}-${b} from the leader`;
    case "legacy-file-deleted": return `${who} deletes bootstrap.checkpoint`;
    case "bootstrap": return `${who}'s bootstrap records are committed, up to offset ${a}`;
    case "cut": return b > a ? `${who} removes its log up to offset ${a}, and continues at offset ${b} after a snapshot` : `${who} truncates its log from offset ${a} to ${b}`;
    case "append": return `${who} appends ${offsets(batch)} of epoch ${batch[2]}: ${batch.slice(3).join("; ")}`;
    case "commit": return `${who}'s high watermark is ${a}`;
    case "callback": return `${who}, ${a} listener: ${b}`;
    case "answer": return `${who} responds to \`${a}\`: ${b}`;
    case "send": return `${who} sends ${b} to ${peerName(a)}`;
    case "lose": return `${who}'s ${b} to ${peerName(a)} is lost`;
    case "disconnect": return `${who}'s connection to ${peerName(a)} fails`;
    case "receive": return `${who} receives ${b} from ${peerName(a)}`;
    case "disk": return `${who}'s disk: ${a} ${b}`;
    case "act": return `command: ${a}`;
    case "disk-changed": return facts?.formatted ? `${who} is formatted` : `${who}'s disk is changed from outside`;
    case "violation": return `VIOLATION ${a}`;
    default: return kind;
  }
}

function offsets([first, last]) {
  return first === last ? `offset ${first}` : `offsets ${first} to ${last}`;
}
