// The timeline has one lane for each node: its roles, its troubles, its messages and its disk. A red line is a violation. The row
// above the lanes has the commands of the scenario, and the numbers of the steps of the story. Above it are the phases.

const LANE = 64, TOP = 44, PHASES = 20, LABEL = 64, BAND = 24, CAPTION = 24, MOST_MARKS = 1500, MAX_COMMAND_LENGTH = 32, NARROW = 600;
// Colour, width and dashes of the lines by kind of message.
const LINES = {
  election: { colour: "vote", width: 1.3, dash: [], of: /^(vote|begin-quorum|end-quorum)/ },
  snapshot: { colour: "ink", width: 1, dash: [8, 3], of: /^fetch-snapshot/ },
  fetch: { colour: "soft", width: 0.6, dash: [], of: /^fetch/ },
  other: { colour: "soft", width: 1, dash: [2, 2], of: /./ },
};
// With fewer pixels than this for each arrow, the timeline hides the routine ones. Those that led to a violation are thicker.
const PIXELS_PER_ARROW = 5, PIXELS_PER_CAUSE = 20;

const LINE_OF = {};
function lineOf(kind) {
  return LINE_OF[kind] ??= Object.keys(LINES).find((name) => LINES[name].of.test(kind));
}

// The two short lines at the end of an arrow.
function headOf(x1, y1, x2, y2) {
  const angle = Math.atan2(y1 - y2, x1 - x2);
  return [angle - 0.45, angle + 0.45].flatMap((side) => [x2, y2, x2 + 6 * Math.cos(side), y2 + 6 * Math.sin(side)]);
}

class Timeline {
  // `least` returns the lowest level that passes the filter of the reader. The caller sets a scale before it draws.
  constructor(canvas, map, run, least) {
    Object.assign(this, { canvas, map, run, least, levels: levelsOf(run), bands: bandsOf(run), troubles: troublesOf(run) });
    Object.assign(this, { violations: placesOf(run, "violation"), acts: placesOf(run, "act") });
    this.cause = new Set(run.cause);
    this.chapters = storyOf(run).chapters;
    Object.assign(this, lifecycleOf(run.events, placesOf(run, "act", "start", "refuse", "end"), ABOUT.releases));
    this.top = TOP + (this.phases.length ? PHASES : 0);
    this.lanes = new Map(run.nodes.map((id, at) => [id, this.top + at * LANE]));
    this.filter();
  }

  shown(place) { return this.levels[place] >= this.least(); }

  // Most messages are fetches, so all messages are computed only when they are needed.
  get messages() { return this.all ??= messagesOf(this.run); }

  // Finds the messages and disk operations that pass the filter, once for each change of the filter.
  filter() {
    const least = this.least(), messages = least && !this.cause.size ? messagesOf(this.run, least) : this.messages;
    this.arrows = messages.filter((one) => this.lanes.has(one.to) && (this.levels[one.left] >= least || this.cause.has(one.came)));
    this.ticks = least ? [] : placesOf(this.run, "disk");
  }

  setScale(scale) {
    this.axis = new Axis(this.run, this.levels, scale);
    if (scale === "story") widenPhases(this.axis, this.phases);
    this.overview = null;
    this.whole();
  }
  whole() { this.from = 0; this.span = this.axis.length; }
  height() { return this.top + this.run.nodes.length * LANE; }

  zoom(factor, around) {
    const span = Math.min(Math.max(this.span * factor, this.axis.least), this.axis.length);
    this.from = around - (around - this.from) * (span / this.span);
    this.span = span;
    this.stay();
  }
  stay() { this.from = Math.min(Math.max(this.from, 0), this.axis.length - this.span); }
  show(place) {
    const here = this.axis.of(place);
    if (here < this.from || here > this.from + this.span) this.from = here - this.span / 2;
    this.stay();
  }

  x(place) { return LABEL + ((this.axis.of(place) - this.from) / this.span) * (this.width - LABEL); }
  // Where a band begins, which is before the middle of its first event.
  edge(place) { return LABEL + ((this.axis.begins[place] - this.from) / this.span) * (this.width - LABEL); }
  at(x) { return this.from + ((x - LABEL) / (this.width - LABEL)) * this.span; }
  // The indexes of the first and the last visible event.
  visible() { return [this.axis.at(this.from), this.axis.at(this.from + this.span)]; }

  // The shown event that is nearest to a point. Above the lanes these are commands.
  hit(x, y) {
    const id = this.run.nodes[Math.floor((y - this.top) / LANE)] ?? 0, middle = this.axis.at(this.at(x)), { events } = this.run;
    const fits = (place) => events[place]?.[1] === id && (this.shown(place) || !id);
    for (let away = 0; away < events.length; away++) {
      if (fits(middle - away)) return middle - away;
      if (fits(middle + away)) return middle + away;
    }
    return Math.min(middle, events.length - 1);
  }

  // Draws the same part of the axis as another timeline.
  drawLike({ from, span }, selected) {
    Object.assign(this, { from, span, width: this.canvas.clientWidth });
    if (this.width) this.paint(new CanvasPainter(this.canvas, this.height()), selected);
  }

  draw(selected) {
    this.width = this.canvas.clientWidth;
    if (!this.width) return;
    this.paint(new CanvasPainter(this.canvas, this.height()), selected);
    this.drawMap(selected);
  }

  // The index of the event that has the same place on the axis as an event of another timeline.
  counterpart(other, place) { return Math.min(this.axis.at(other.axis.of(place)), this.run.events.length - 1); }

  // The visible part as SVG. With the timeline of a compared run, the picture has both runs, each below its name.
  picture(selected, beside = null) {
    const painter = new SvgPainter(new CanvasPainter(document.createElement("canvas"), 1)), timelines = beside ? [this, beside] : [this];
    let height = 0;
    for (const one of timelines) {
      if (beside) painter.text(nameOf(RUNS[numberOf(one.run)]), 4, (height += CAPTION) - 6, ink("ink"));
      painter.below(height, () => one.paint(painter, one === this ? selected : one.counterpart(this, selected)));
      height += one.height();
    }
    if (timelines.some((one) => one.hiddenCount)) painter.text(by("dense").textContent, LABEL, (height += 16) - 4, ink("soft"));
    return painter.picture(this.width, height, ink("ground"));
  }

  paint(painter, selected) {
    this.paintChapter(painter, selected);
    this.paintPhases(painter, selected);
    this.paintBands(painter);
    this.hiddenCount = this.paintMessages(painter, selected);
    this.paintReleases(painter);
    this.paintMarks(painter, selected);
    this.paintDeadline(painter);
    this.paintNames(painter, selected);
  }

  // A line through all lanes, where the first failed line of the scenario gave up.
  paintDeadline(painter) {
    const [line] = this.run.failures[0] ?? [], last = line === undefined ? -1 : endOfLine(this.run, line) - 1;
    const x = last < 0 ? 0 : this.x(last);
    if (x <= LABEL || x > this.width) return;
    painter.lines([x, this.top - 7, x, this.height()], ink("bad"));
    painter.text(`line ${line} fails`, Math.max(x - 80, LABEL), this.height() - 3, ink("bad"));
  }

  // The current step of the story has another ground.
  paintChapter(painter, selected) {
    const chapter = this.chapters.find(({ from, to }) => from <= selected && selected < to);
    if (!chapter) return;
    const from = Math.max(this.edge(chapter.from), LABEL), to = Math.min(this.edge(chapter.to), this.width);
    if (to > from) painter.rect(from, 16, to - from, this.height() - 16, ink("panel"));
  }

  // A line through all lanes begins each phase. A run without phases has such lines for the steps of its story.
  paintPhases(painter, selected) {
    for (const phase of this.phases) {
      const room = this.clipped(phase), isHere = phase.from <= selected && selected < phase.to;
      if (!room) continue;
      painter.rect(room[0], 17, Math.max(room[1] - 2, 1), PHASES - 2, ink(isHere ? "ink" : "line"));
      this.label(painter, phase.labels, room[0], 30, room[1] + 2, ink(isHere ? "ground" : "ink"));
    }
    const edges = (this.phases.length ? this.phases : this.chapters).slice(1).map(({ from }) => this.edge(from)).filter((x) => x > LABEL && x < this.width);
    painter.lines(edges.flatMap((x) => [x, this.top - 7, x, this.height()]), ink(this.phases.length ? "soft" : "line"));
    if (this.phases.length) painter.text("phase", 4, 30, ink("soft"));
  }

  // A flag below the band where a node starts on another release.
  paintReleases(painter) {
    const visible = this.changes.filter(({ place }) => this.edge(place) >= LABEL && this.edge(place) < this.width);
    const free = new Map();
    for (const { place, node, old, release } of visible) {
      const x = this.edge(place), y = this.lanes.get(node), next = visible.find((one) => one.node === node && one.place > place);
      const texts = [`${old} → ${release}`, `→ ${release}`, release], fitting = (room) => texts.find((one) => painter.width(one) + 10 < room);
      const after = fitting((next ? this.edge(next.place) : this.width) - x), text = after ?? fitting(x - (free.get(node) ?? LABEL));
      painter.lines([x, y + 2, x, y + 61], ink("lead"), 2);
      const width = text ? painter.width(text) + 8 : 0, left = after ? x : x - width;
      free.set(node, left + width);
      if (!text) continue;
      painter.rect(left, y + 46, width, 15, ink("lead"));
      painter.text(text, left + 4, y + 58, ink("ground"));
    }
  }

  clipped({ from, to }) {
    const left = Math.max(this.edge(from), LABEL), right = Math.min(this.edge(to), this.width);
    return right <= LABEL || left >= this.width ? null : [left, Math.max(right - left, 1)];
  }

  label(painter, texts, x, y, room, colour) {
    const text = room > 10 && texts.find((one) => painter.width(one) < room - 6);
    if (text) painter.text(text, x + 4, y, colour);
  }

  paintBands(painter) {
    for (const id of this.run.nodes) painter.lines([LABEL, this.lanes.get(id) + 18, this.width, this.lanes.get(id) + 18], ink("line"));
    for (const band of this.bands) {
      const room = this.clipped(band), lane = this.lanes.get(band.id);
      if (!room || lane === undefined) continue;
      const [x, width] = room, y = lane + 6;
      if (band.down) {
        if (this.stops.has(band.from)) this.label(painter, [`■ ${band.down}`, "■"], x, y + 16, width, ink("soft"));
        else this.label(painter, [`✕ ${band.down}`, "✕ down", "✕"], x, y + 16, width, ink("bad"));
        continue;
      }
      const leads = band.role === "Leader";
      painter.rect(x, y, width, BAND, epochColour(band.epoch, leads ? 1 : 0.25));
      if (!leads && band.role !== "Follower" && width > 2) painter.hatch(x, y, width, BAND, ink("soft"));
      if (band.active) painter.rect(x, y, width, 4, ink("lead"));
      const role = band.epoch === null ? band.role : `${band.role}, epoch ${band.epoch}`;
      this.label(painter, [band.active ? `${role}, active controller` : role, band.active ? `${role}, active` : role, `${band.role} ${band.epoch ?? ""}`, `${band.role[0]}${band.epoch ?? ""}`], x, y + 17, width, ink("ink"));
    }
    for (const { id, kind, text, ...band } of this.troubles) {
      const room = this.clipped(band), y = this.lanes.get(id) + 6;
      if (!room) continue;
      const [x, width] = room;
      if (kind !== "cut") {
        painter.hatch(x, y + BAND + 16, width, 14, ink("soft"), true);
        this.tag(painter, text, x, y + BAND + 16, width, ink("ink"));
        continue;
      }
      painter.hatch(x, y + BAND + 1, width, 14, ink("bad"));
      this.tag(painter, painter.width(text) < width - 8 ? text : "cut", x, y + BAND + 1, width, ink("bad"));
    }
  }

  // A text on its own ground, if there is room for it.
  tag(painter, text, x, y, room, colour) {
    const width = painter.width(text);
    if (width > room - 8) return;
    painter.rect(x + 2, y, width + 6, 14, ink("ground"));
    painter.text(text, x + 5, y + 11, colour);
  }

  // Returns the number of routine arrows that it has left out.
  paintMessages(painter, selected) {
    const [first, last] = this.visible(), groups = new Map(), drawn = new Set(), heads = { bad: [], soft: [] };
    const isChosen = (one) => one.left === selected || one.came === selected;
    const hidden = /send|receive|lose/.test(this.run.events[selected]?.[2]) && !this.arrows.some(isChosen) && this.messages.find(isChosen);
    const visible = (hidden && this.lanes.has(hidden.to) ? [hidden, ...this.arrows] : this.arrows).filter((one) => one.left <= last && (one.came ?? one.left) >= first);
    const isRoutine = (one) => this.run.events[one.left][7] === ROUTINE && !one.lost && !isChosen(one);
    const room = visible.reduce((sum, one) => sum + (this.cause.has(one.came) ? PIXELS_PER_CAUSE : PIXELS_PER_ARROW), 0);
    const arrows = room > this.width ? visible.filter((one) => !isRoutine(one)) : visible;
    for (const one of arrows) {
      const chosen = isChosen(one), causes = this.cause.has(one.came);
      const [start, end] = [this.lanes.get(one.from), this.lanes.get(one.to)], down = end > start;
      const [y1, y2] = [start + 6 + (down ? BAND : 0), end + 6 + (down ? 0 : BAND)];
      const x1 = this.x(one.left), lost = one.came === null;
      const [x2, y3] = lost ? [x1 + 10, y1 + (y2 - y1) * 0.4] : [this.x(one.came), y2];
      const style = chosen ? "chosen" : causes ? "cause" : one.lost ? "lost" : lost ? "unreceived" : lineOf(one.kind);
      // Lines in the same pixels look the same.
      // Retries to a node that is down would merge into a blot.
      const key = style === "unreceived" ? `${style}${Math.round(x1 / 12)} ${y1} ${y2}` : `${style}${Math.round(x1)} ${Math.round(x2)} ${y1} ${y2}`;
      if (drawn.has(key)) continue;
      drawn.add(key);
      if (!groups.has(style)) groups.set(style, []);
      groups.get(style).push(x1, y1, x2, y3);
      if (!lost && (chosen || causes || last - first < MOST_MARKS)) groups.get(style).push(...headOf(x1, y1, x2, y3));
      if (lost) heads[one.lost ? "bad" : "soft"].push(x2 - 3, y3 - 3, x2 + 3, y3 + 3, x2 - 3, y3 + 3, x2 + 3, y3 - 3);
      if (chosen) this.chosen = [[one.kind, this.run.events[one.left][6]].filter(Boolean).join(": "), (x1 + x2) / 2 + 6, (y1 + y3) / 2 + 4];
    }
    const styles = { ...LINES, lost: { colour: "bad", width: 1, dash: [3, 3] }, unreceived: { colour: "soft", width: 1, dash: [3, 3] }, cause: { colour: "ink", width: 2, dash: [] }, chosen: { colour: "lead", width: 3, dash: [] } };
    for (const name of ["fetch", "other", "snapshot", "election", "unreceived", "lost", "cause", "chosen"]) {
      const { colour, width, dash } = styles[name];
      if (groups.has(name)) painter.lines(groups.get(name), ink(colour), name in LINES && (this.width < NARROW || drawn.size > this.width) ? width / 2 : width, dash);
    }
    for (const [colour, points] of Object.entries(heads)) if (points.length < 4 * MOST_MARKS) painter.lines(points, ink(colour));
    if (this.chosen) {
      const [text, x, y] = this.chosen;
      this.tag(painter, text, Math.max(Math.min(x, this.width - painter.width(text) - 10), LABEL), y - 11, this.width, ink("lead"));
    }
    this.chosen = null;
    return visible.length - arrows.length;
  }

  paintMarks(painter, selected) {
    const [first, last] = this.visible(), seen = (place) => place >= first && place <= last, height = this.height();
    const disk = this.ticks.filter(seen);
    if (disk.length < MOST_MARKS) painter.lines(disk.flatMap((place) => [this.x(place), this.lanes.get(this.run.events[place][1]) + 48, this.x(place), this.lanes.get(this.run.events[place][1]) + 54]), ink("ink"));
    for (const place of this.cause) {
      const { 1: node, 2: kind, 7: messageClass } = this.run.events[place];
      // A command, or a violation of the whole cluster, has no lane.
      if (!this.lanes.has(node)) continue;
      if (seen(place) && kind !== "receive" && !(this.hiddenCount && messageClass === ROUTINE)) painter.circle(this.x(place), this.lanes.get(node) + 6, 4, ink("ink"));
    }
    this.paintAxis(painter);
    this.paintCommands(painter, seen);
    for (const place of this.violations.filter(seen)) {
      painter.lines([this.x(place), 16, this.x(place), height], ink("bad"), 2.5);
      const text = "violation", x = this.x(place) + 5, left = x + painter.width(text) > this.width;
      painter.text(text, left ? x - 10 - painter.width(text) : x, height - 4, ink("bad"));
    }
    if (this.difference !== undefined && seen(this.difference)) {
      const x = this.x(this.difference);
      painter.lines([x, 16, x, height], ink("lead"), 2.5);
      painter.text("≠ first difference", x + 5 + painter.width("≠ first difference") > this.width ? x - 5 - painter.width("≠ first difference") : x + 5, height - 17, ink("lead"));
    }
    painter.lines([this.x(selected), 16, this.x(selected), height], ink("ink"), 1.5, [5, 2]);
  }

  paintAxis(painter) {
    const steps = Math.max(Math.floor((this.width - LABEL) / 170), 2);
    const ticks = Array.from({ length: steps + 1 }, (_, part) => LABEL + ((this.width - LABEL - 1) * part) / steps);
    const timeAt = (x) => (this.axis.scale === "time" ? Math.round(this.at(x)) : this.run.events[Math.min(this.axis.at(this.at(x)), this.run.events.length - 1)]?.[0] ?? 0);
    let free = 0;
    timeLabels(ticks.map(timeAt)).forEach((text, at) => {
      const x = ticks[at], left = text && Math.min(x + 3, this.width - painter.width(text) - 4);
      if (!text || left < free) return;
      painter.lines([x, 2, x, 15], ink("soft"));
      painter.text(text, left, 12, ink("soft"));
      free = left + painter.width(text) + 6;
    });
  }

  // The numbers of the steps, and the commands for which there is room between them.
  paintCommands(painter, seen) {
    const steps = this.chapters.map(({ from }, at) => [Math.min(from, this.run.events.length - 1), String(at + 1)]).filter(([place]) => seen(place));
    const flags = steps.map(([place, text]) => [this.x(place), text]).filter(([x], at, all) => !at || x - all[at - 1][0] > 10);
    for (const [x, text] of flags) {
      painter.circle(x, this.top - 17, 8, ink("lead"));
      painter.text(text, x - painter.width(text) / 2, this.top - 13, ink("ground"));
    }
    let free = LABEL, last;
    for (const place of this.acts.filter(seen)) {
      const x = this.x(place), command = this.run.events[place][3], own = flags.find(([flag]) => Math.abs(flag - x) < 12);
      const text = command.length > MAX_COMMAND_LENGTH ? `${command.slice(0, MAX_COMMAND_LENGTH - 1)}…` : command;
      const room = painter.width(text), next = flags.find(([flag]) => flag > x + 12)?.[0] ?? this.width + 8;
      let start = Math.max(own ? own[0] + 12 : x, free);
      if (start + room > next - 10 && !own) start = x - room + 2;
      painter.lines([x, this.top - 7, x, this.top + 4], ink("ink"));
      if (text === last || start > x + 24 || start < free || start + room > next - 10) continue;
      painter.text(text, start, this.top - 13, ink("ink"));
      free = start + room + 8;
      last = text;
    }
  }

  paintNames(painter, selected) {
    for (const id of this.run.nodes) {
      const band = this.bands.findLast((one) => one.id === id && one.from <= selected);
      painter.rect(0, this.lanes.get(id), LABEL - 2, LANE, ink("ground"));
      painter.text(`${this.run.onlyBrokers?.includes(id) ? "broker" : "node"} ${id}`, 4, this.lanes.get(id) + 18, ink("ink"));
      painter.text(band?.release ?? "", 4, this.lanes.get(id) + 33, ink("soft"));
    }
  }

  // Draws the whole run small, and marks the part that the lanes show.
  drawMap(selected) {
    const width = this.map.clientWidth, x = (where) => (where / this.axis.length) * width;
    if (!width) return;
    if (this.overview?.width !== width || this.overview.isDark !== ink("isDark")) {
      this.overview = { width, isDark: ink("isDark"), picture: document.createElement("canvas") };
      const painter = new CanvasPainter(this.map, 28), lane = 22 / this.run.nodes.length;
      for (const band of this.bands) {
        if (band.down || !this.lanes.has(band.id)) continue;
        const from = x(this.axis.begins[band.from]), to = x(this.axis.begins[band.to]);
        painter.rect(from, 3 + this.run.nodes.indexOf(band.id) * lane, Math.max(to - from, 1), lane - 1, epochColour(band.epoch, band.role === "Leader" ? 1 : 0.2));
      }
      for (const place of this.violations) painter.rect(x(this.axis.of(place)) - 1, 0, 3, 28, ink("bad"));
      const { picture } = this.overview;
      [picture.width, picture.height] = [this.map.width, this.map.height];
      picture.getContext("2d").drawImage(this.map, 0, 0);
    }
    const painter = new CanvasPainter(this.map, 28);
    painter.pen.drawImage(this.overview.picture, 0, 0, width, 28);
    const [left, right] = [x(this.from) + 0.5, x(this.from + this.span) - 0.5];
    painter.lines([left, 0, left, 28, right, 0, right, 28, left, 1, right, 1, left, 27, right, 27], ink("ink"), 1.5);
    painter.lines([x(this.axis.of(selected)), 0, x(this.axis.of(selected)), 28], ink("ink"));
  }
}
