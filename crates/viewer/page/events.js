// The list of events. The page contains only its visible rows.

const ROW = 22;

class EventList {
  // `levels` has the importance of each event; the list has the events from `least` on.
  constructor(run, levels, least, go) {
    Object.assign(this, { run, levels, go, text: by("search").value, marks: new Set() });
    this.filter({ least });
    by("events").onscroll = () => this.draw(this.selected);
  }

  filter({ least = this.least, text = this.text }) {
    Object.assign(this, { least, text });
    const wanted = text.toLowerCase(), { run, levels } = this, places = [];
    this.hiddenCount = 0;
    for (let place = 0; place < run.events.length; place++) {
      if (wanted && !words(run, run.events[place]).toLowerCase().includes(wanted)) continue;
      if (levels[place] >= least) places.push(place); else this.hiddenCount++;
    }
    this.places = places;
    by("found").textContent = this.status();
    by("unfilter").hidden = !this.hiddenCount;
  }

  // The list counts rows, because the command's summary counts the simulator's events, and one of these can make several rows.
  status() {
    const count = this.places.length + this.hiddenCount, [one, many] = this.text ? ["match", "matches"] : ["row", "rows"];
    if (this.text && !count) return "No event matches.";
    const all = `${count} ${count === 1 ? one : many}`;
    return this.hiddenCount ? `${this.places.length} of ${all}: the filter hides ${this.hiddenCount}.` : `${all}.`;
  }

  shows(place) { return this.levels[place] >= this.least; }

  // The row of an event, or of the first one after it.
  row(place) {
    let low = 0, high = this.places.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.places[middle] < place) low = middle + 1; else high = middle;
    }
    return low;
  }

  // The listed event that is `step` rows away; the same event at the ends of the list.
  next(place, step) {
    const row = this.row(place), here = this.places[row] === place;
    return this.places[here || step < 0 ? row + step : row] ?? place;
  }

  reveal(selected) {
    const box = by("events"), y = this.row(selected) * ROW;
    by("rows").style.height = `${this.places.length * ROW}px`;
    if (y < box.scrollTop || y + ROW > box.scrollTop + box.clientHeight) box.scrollTop = y - box.clientHeight / 2;
    this.draw(selected);
  }

  draw(selected) {
    this.selected = selected;
    const box = by("events"), first = Math.floor(box.scrollTop / ROW);
    by("rows").style.height = `${this.places.length * ROW}px`;
    const seen = this.places.slice(first, first + Math.ceil(box.clientHeight / ROW) + 2);
    by("rows").replaceChildren(...seen.map((place, at) => {
      const event = this.run.events[place];
      const row = element("div", "", `event ${event[2]}`);
      row.id = `event-${place}`;
      row.setAttribute("role", "option");
      row.setAttribute("aria-selected", place === selected);
      row.setAttribute("aria-posinset", first + at + 1);
      row.setAttribute("aria-setsize", this.places.length);
      row.classList.toggle("here", place === selected);
      row.classList.toggle("bookmarked", this.marks.has(place));
      row.style.top = `${(first + at) * ROW}px`;
      row.append(element("i", (event[0] / 1e6).toFixed(4)), words(this.run, event));
      row.onclick = () => this.go(place);
      return row;
    }));
    if (by(`event-${selected}`)) box.setAttribute("aria-activedescendant", `event-${selected}`); else box.removeAttribute("aria-activedescendant");
  }
}

