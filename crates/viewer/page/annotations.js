// What the timeline writes on its lanes and its axis: clean stops, release changes, phases and time labels.
// The block keeps the helpers out of the scope that all scripts of the page share.
{
  /**
   * @typedef {object} Facts The typed content of an event: see `attributes` in `viewer/src/events.rs`.
   * @property {string} [action]
   * @property {number[] | null} [nodes] The nodes of a command; null if it selects them by role.
   * @property {string | null} [release] The release of a start command.
   * @property {number} [limit] The microseconds after which a stop command kills the process.
   * @property {string} [exit] Why a process exited by itself.
   *
   * @typedef {[time: number, node: number, kind: string, detail: string, unused?: unknown, facts?: Facts]} RunEvent
   * @typedef {{ place: number, time: number, facts: Facts }} Command
   * @typedef {{ place: number, node: number, old: string, release: string }} ReleaseChange
   * @typedef {{ from: number, to: number, labels: string[], nodes: Set<number> }} Phase The labels are ordered from long to short.
   */

  const RESTART = "restart";

  /** @type {(command: Command, node: number) => boolean} */
  const affects = ({ facts }, node) => facts.nodes?.includes(node) ?? true;

  /** @type {(command: string) => string} */
  const verbOf = (command) => command.split(" ")[0];

  /**
   * Finds the exits that a stop command caused in time. Every other exit is a fault.
   * @param {RunEvent[]} events
   * @param {number[]} places The indexes of the commands, starts and exits.
   * @returns {Map<number, number>} The index of the stop command for the index of each such exit.
   */
  const cleanStops = (events, places) => {
    const stops = new Map();
    /** @type {Map<number, Command | null>} For each running node, the stop command that it has received. */
    const running = new Map();
    /** @type {Command | undefined} */
    let last;
    for (const place of places) {
      const [time, node, kind, , , facts = {}] = events[place];
      if (kind === "start") running.set(node, null);
      if (kind === "act") last = { place, time, facts };
      if (last && facts.action === "stop") {
        for (const id of running.keys()) if (affects(last, id)) running.set(id, last);
      }
      if (kind !== "end") continue;
      const stop = running.get(node), isKilled = last?.facts.action === "kill" && last.time === time && affects(last, node);
      if (stop && !isKilled && !facts.exit && time < stop.time + (stop.facts.limit ?? 0)) stops.set(place, stop.place);
      running.delete(node);
    }
    return stops;
  };

  /**
   * Extends the last phase if it is the same operation on another node, and otherwise begins a new one.
   * @param {Phase[]} phases
   * @param {number} from
   * @param {string[]} labels
   * @param {number} [node] Absent for a request, whose retries are one phase.
   */
  const enter = (phases, from, labels, node) => {
    const last = phases[phases.length - 1], isRepeated = node !== undefined && last.nodes.has(node);
    if (from > last.from && (last.labels[0] !== labels[0] || isRepeated)) phases.push({ from, to: last.to, labels, nodes: new Set() });
    if (node !== undefined) phases[phases.length - 1].nodes.add(node);
  };

  /**
   * A phase is one operation on the cluster: the first start, a restart, a move to another release, or a change of features or voters.
   * @param {RunEvent[]} events
   * @param {number[]} places The indexes of the commands, starts and exits.
   * @param {string[]} releases All releases, oldest first.
   */
  const lifecycleOf = (events, places, releases) => {
    const stops = cleanStops(events, places);
    /** @type {Phase[]} */
    const phases = [{ from: 0, to: events.length, labels: ["start"], nodes: new Set() }];
    /** @type {ReleaseChange[]} */
    const changes = [];
    /** @type {Map<number, { release?: string, stop?: number }>} */
    const nodes = new Map();
    /** @type {Command | undefined} */
    let start;
    const initial = new Set();
    for (const place of places) {
      const [time, node, kind, detail, , facts = {}] = events[place], { release: old, stop } = nodes.get(node) ?? {};
      if (facts.action === "start") start = { place, time, facts };
      if (facts.action === "reconfigure") enter(phases, place, [detail, verbOf(detail), verbOf(detail).replace(/.*-/, "")]);
      if (kind === "end") nodes.set(node, { release: old, stop: stops.get(place) });
      if (kind !== "start" && kind !== "refuse") continue;
      // A process that refuses to start does not report its release.
      const release = kind === "start" ? detail : start?.facts.release ?? old;
      nodes.set(node, { release });
      if (!release) continue;
      if (!old) {
        if (phases.length === 1) initial.add(release);
      } else if (release !== old) {
        const verb = releases.indexOf(release) < releases.indexOf(old) ? "downgrade" : "upgrade";
        changes.push({ place, node, old, release });
        enter(phases, stop ?? start?.place ?? place, [`${verb} to ${release}`, `to ${release}`, release], node);
      } else if (stop !== undefined) enter(phases, stop, [RESTART], node);
    }
    if (initial.size) phases[0].labels.unshift(`start on ${[...initial].join(", ")}`, [...initial].join(", "));
    // A restart of only some nodes is an incident within a phase.
    const kept = phases.filter((phase) => phase.labels[0] !== RESTART || phase.nodes.size === nodes.size);
    kept.forEach((phase, at) => { phase.to = kept[at + 1]?.from ?? events.length; });
    return { stops, changes, phases: kept.length > 1 ? kept : [] };
  };

  /**
   * Stretches short phases, so that each has room for its label.
   * @param {{ begins: Float64Array, length: number }} axis The position of each event, and the position of the end.
   * @param {Phase[]} phases
   */
  const widenPhases = (axis, phases) => {
    const old = axis.begins.slice(), minWidth = axis.length / Math.max(phases.length, 4);
    for (const { from, to } of phases) {
      const factor = Math.max(minWidth / (old[to] - old[from]), 1);
      for (let place = from; place < to; place++) axis.begins[place + 1] = axis.begins[place] + (old[place + 1] - old[place]) * factor;
    }
    axis.length = axis.begins[axis.begins.length - 1];
  };

  /**
   * Labels for the ticks of a time axis. Many events can share one instant, so a tick that would repeat a label has none.
   * @param {number[]} times In microseconds, ascending.
   * @returns {(string | null)[]}
   */
  const timeLabels = (times) => {
    /** @type {(digits: number) => string[]} */
    const rounded = (digits) => times.map((time) => `${(time / 1e6).toFixed(digits)} s`);
    const texts = new Set(rounded(3)).size < new Set(times).size ? rounded(6) : rounded(3);
    return texts.map((text, at) => (text === texts[at - 1] ? null : text));
  };

  Object.assign(globalThis, { lifecycleOf, widenPhases, timeLabels });
}
