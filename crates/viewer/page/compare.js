// Compares runs of the page. Only the decisions and writes of the nodes count, not times, messages and callbacks.

const DECISIONS = ["refuse", "end", "role", "active", "warn", "renounce", "bootstrap", "cut", "append", "answer", "violation"];
// An alignment needs time and memory for each pair of decisions.
const MOST_ALIGNED = 400, MOST_ROWS = 14;

const decisionsOf = remembered((run) => placesOf(run, ...DECISIONS).map((place) => {
  const event = run.events[place];
  return { place, text: words(run, event), key: `${event[2]} ${event[1]}` };
}));

// The best alignment of two lists, as pairs of indexes. Equal texts belong together, and else decisions of the same kind and node.
function aligned(one, other) {
  const worth = (a, b) => (a.text === b.text ? 4 : a.key === b.key ? 1 : -1);
  const best = Array.from({ length: one.length + 1 }, () => new Int32Array(other.length + 1));
  for (let a = one.length - 1; a >= 0; a--) {
    for (let b = other.length - 1; b >= 0; b--) {
      best[a][b] = Math.max(best[a + 1][b], best[a][b + 1], worth(one[a], other[b]) + best[a + 1][b + 1]);
    }
  }
  const pairs = [];
  let a = 0, b = 0;
  while (a < one.length || b < other.length) {
    const both = a < one.length && b < other.length;
    if (both && worth(one[a], other[b]) > 0 && best[a][b] === worth(one[a], other[b]) + best[a + 1][b + 1]) pairs.push([a++, b++]);
    else if (b >= other.length || (a < one.length && best[a][b] === best[a + 1][b])) pairs.push([a++, null]);
    else pairs.push([null, b++]);
  }
  return pairs;
}

// The decisions of several runs in rows, from the last equal one before the first difference on. A cell is a decision or undefined.
// `first` is the row with the first difference; it is −1 if there is none.
function comparison(runs) {
  const lists = runs.map(decisionsOf);
  const longest = Math.max(...lists.map((list) => list.length));
  let same = 0;
  while (same < longest && lists.every((list) => list[same]?.text === lists[0][same]?.text)) same++;
  if (same === longest) return { rows: [], same, first: -1 };
  const begin = Math.max(same - 1, 0);
  const parts = lists.map((list) => list.slice(begin, begin + MOST_ALIGNED));
  let rows = parts[0].map((cell) => [cell]);
  parts.slice(1).forEach((part, number) => {
    const known = rows.map((row) => row.find((cell) => cell));
    rows = aligned(known, part).map(([a, b]) => [...(a === null ? Array(number + 1).fill(undefined) : rows[a]), b === null ? undefined : part[b]]);
  });
  return { rows, same: begin, first: rows.findIndex(differs) };
}

// Two releases can give the same answer by different rules.
function isLike(one, other) {
  return one?.answer ? one.answer === other?.answer : one?.text === other?.text;
}

function differs(row) {
  return row.some((cell) => !isLike(cell, row[0]));
}

// The part of the title that distinguishes a run from the others.
function shortTitles(runs) {
  const names = runs.map((run) => nameOf(RUNS[numberOf(run)])), changes = names.map((name) => / \(([^()]*)\)$/.exec(name)?.[1]);
  // One of them is a changed copy of the other.
  if (runs.some((run) => run.request)) return names.map((name, at) => (runs[at].request && changes[at] ? changes[at] : "unchanged"));
  const titles = names.map((name) => name.split(/(?<=[,:]) /));
  const shared = titles[0].findIndex((word, at) => titles.some((title) => title[at] !== word));
  return titles.map((title) => (shared < 0 ? title : title.slice(shared)).join(" "));
}

// Rows of links to events. `visit` opens an event of a run. `marked` has the runs whose first difference from the first run is marked.
function sideBySide(caption, runs, rows, visit, marked = new Set()) {
  const titles = shortTitles(runs);
  const made = table([[element("td", ""), ...titles.map((title) => element("th", title))]]);
  made.append(...rows.map(({ name, cells }) => {
    const row = document.createElement("tr"), isDifferent = differs(cells);
    row.className = isDifferent ? "" : "same";
    row.append(element("th", isDifferent ? `≠ ${name}` : name || "="));
    row.append(...cells.map((cell, number) => {
      const place = element("td", cell ? "" : "–", isLike(cell, cells[0]) ? "" : "differs");
      // A narrow screen shows the cells below each other, with these names.
      place.dataset.run = isDifferent ? titles[number].split(/[:,]/)[0] : "all runs";
      if (!isLike(cell, cells[0]) && !marked.has(number)) {
        marked.add(number);
        place.prepend(element("strong", "≠ first difference"));
      }
      if (cell) {
        place.append(button(cell.text, () => visit(runs[number], cell.place), "link"));
      }
      return place;
    }));
    return row;
  }));
  made.prepend(element("caption", caption));
  return made;
}

// The steps of the activations in both runs, one beside the other.
function activationRows(runs) {
  const ways = runs.map((run) => activationsOf(run).map((place) => wayOf(run, place)));
  const count = Math.min(Math.max(...ways.map((way) => way.length)), MOST_ACTIVATIONS);
  return Array.from({ length: count }, (_, at) => {
    const names = [...new Set(ways.flatMap((way) => (way[at] ?? []).map((step) => step.name)))];
    names.sort((one, other) => STEPS.indexOf(one) - STEPS.indexOf(other));
    return names.map((name) => ({ name, cells: ways.map((way) => way[at]?.find((step) => step.name === name)) }));
  });
}

function showDifference(runs, visit) {
  by("activations").hidden = false;
  if (runs.length < 2) return by("difference").replaceChildren();
  const { rows, same, first } = comparison(runs);
  if (first < 0) return by("difference").replaceChildren(element("p", "The nodes make the same decisions and write the same records in these runs."));
  const article = element("article", "");
  article.append(element("h2", "Where the runs differ"));
  const marked = new Set();
  activationRows(runs).forEach((steps, at) => {
    if (steps.some(({ cells }) => differs(cells))) article.append(sideBySide(`Activation ${at + 1}`, runs, steps, visit, marked));
  });
  const all = element("details", ""), shown = rows.slice(0, first + MOST_ROWS);
  all.open = !article.querySelector("table");
  const before = same ? `${same} equal decisions before` : "from the beginning";
  const after = rows.length > shown.length ? `; ${rows.length - shown.length} more after` : "";
  all.append(element("summary", "All decisions and writes"), sideBySide(`${before}${after}`, runs, shown.map((cells) => ({ name: "", cells })), visit));
  article.append(all);
  by("activations").hidden = !all.open;
  return by("difference").replaceChildren(article);
}
