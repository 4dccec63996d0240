// The comments of a scenario tell what happens in it. Each chapter is a comment, with the most important events until the next one.

const HEADLINE_KINDS = ["refuse", "end", "active", "renounce", "broker", "cut", "warn", "violation"];
const MOST_IN_CHAPTER = 8;

// The paragraphs before the title, and the chapters: their text, and the indexes of their first event and of the event after them.
function storyOf(run) {
  const begins = new Map(run.commands.map(([place, line]) => [line, place]));
  const intro = [], chapters = [];
  // Without a title, the comments before the first command are the introduction.
  let paragraphs = [], begun = false, continues = false;
  const isTitled = /^title /m.test(run.text);
  run.text.split("\n").forEach((row, at) => {
    const comment = /^\s*#\s?(.*)$/.exec(row)?.[1].trim();
    if (comment !== undefined) {
      if (continues && !comment.startsWith("Source:")) paragraphs.push(`${paragraphs.pop()} ${comment}`); else paragraphs.push(comment);
    } else if (begins.has(at + 1)) {
      if (paragraphs.length && begun) chapters.push({ text: paragraphs.join(" "), from: begins.get(at + 1) });
      else intro.push(...paragraphs);
      begun ||= !isTitled || row.startsWith("title ");
      paragraphs = [];
    }
    continues = comment !== undefined;
  });
  if (chapters.length && headlines(run, { from: 0, to: chapters[0].from }).length) chapters.unshift({ text: "The beginning", from: 0 });
  chapters.forEach((chapter, at) => { chapter.to = chapters[at + 1]?.from ?? run.events.length; });
  return { intro, chapters };
}

// The indexes of the events that a chapter names.
function headlines(run, { from, to }) {
  // Only a restart has a detail; a first start has none.
  const counts = (event) => (event[2] === "start" ? event[6] !== undefined : levelOf(event) === 3);
  return placesOf(run, "role", "commit", "start", ...HEADLINE_KINDS).filter((place) => from <= place && place < to && counts(run.events[place]));
}

// Links to events. If there are too many, the last ones are visible, because they are nearest to the result, and those that are `pinned`.
function eventLinks(run, places, most, go, pinned = []) {
  const rows = (some) => some.map((place) => {
    const row = element("li", "", run.events[place][2] === "violation" ? "bad" : "");
    const link = button("", () => go(place), "link");
    link.append(element("time", seconds(run.events[place][0])), ` ${words(run, run.events[place])}`);
    row.append(link);
    return row;
  });
  const visible = places.filter((place, at) => at >= places.length - most || pinned.includes(place));
  const list = element("ul", "", "links"), hidden = places.length - visible.length;
  list.append(...rows(visible));
  if (hidden <= 0) return [list];
  const all = button(`Show ${hidden} earlier events`, () => { list.replaceChildren(...rows(places)); all.remove(); });
  return [all, list];
}

// The event that stands for a chapter: its first important one.
function firstOf(run, chapter) {
  return headlines(run, chapter)[0] ?? Math.min(chapter.from, run.events.length - 1);
}

// Marks the chapter to which an event belongs.
function markStep(run, place) {
  for (const row of by("story").querySelectorAll("ol > li")) {
    const here = Number(row.dataset.from) <= place && place < Number(row.dataset.to);
    if (here) row.setAttribute("aria-current", "step"); else row.removeAttribute("aria-current");
  }
}

function showStory(run, go) {
  const { intro, chapters } = storyOf(run), isChanged = Boolean(run.request?.what || run.choices.without.length);
  // The comments that `explore` writes repeat the verdict.
  const isVerdict = (text) => run.violations.some(({ id }) => text.startsWith(`${id} `) || text.startsWith(`${id}:`));
  // The introduction describes the unchanged run.
  by("intro").replaceChildren(...intro.filter((text) => !isChanged && !isVerdict(text)).map((text) => element("p", text, text.startsWith("Source:") ? "soft" : "")));
  if (!chapters.length) return by("story").replaceChildren();
  const list = element("ol", "");
  list.append(...chapters.map((chapter) => {
    const row = element("li");
    Object.assign(row.dataset, { from: chapter.from, to: chapter.to });
    row.append(button(chapter.text, () => go(firstOf(run, chapter)), "link"), ...eventLinks(run, headlines(run, chapter), MOST_IN_CHAPTER, go));
    return row;
  }));
  by("story").replaceChildren(element("h2", `What happens, step by step${isChanged ? " (the comments describe the unchanged run)" : ""}`), list);
}
