// The page shows one run, and one of its events is selected.

const KEYS = [
  ["← →", "previous and next event of the list"],
  ["Shift ← →", "previous and next event of the same node"],
  ["↑ ↓", "nearest event of the node above or below; in the list, previous and next row"],
  ["Home End", "first and last event"],
  ["n N", "next and previous step of the story"],
  ["v", "next violation"],
  ["c C", "next and previous command of the scenario"],
  ["/", "search the events; Enter goes to the next one found, Escape leaves the search"],
  ["f", "filter: everything, no fetches, no messages, or only decisions"],
  ["b B", "set a bookmark; go to the next bookmark"],
  ["+ − 0", "zoom in, zoom out, show the whole run"],
  ["Ctrl wheel", "zoom at the pointer; with Shift, move sideways"],
  ["t", "scale: important events are wider, all events are equal, or simulated time"],
  ["w", "what if: a command after this event"],
  ["?", "show these keys and the legend"],
];

// The choice to compare all runs of the page, and the number of runs for which this is possible.
const ALL = "all", MOST_COMPARED = 4;
let run, states, timeline, list, beside = null, selected = 0;

async function open(number) {
  const others = by("other").value === ALL ? RUNS.keys() : by("other").value ? [Number(by("other").value)] : [];
  const made = await unpackedRun(number), compared = await Promise.all([...others].map(unpackedRun));
  run = made;
  document.querySelector("main").hidden = false;
  states = new States(run);
  const least = () => Number(by("least").value);
  list = new EventList(run, levelsOf(run), least(), go);
  timeline = new Timeline(by("lanes"), by("map"), run, least);
  const [other] = compared.filter((one) => one !== run);
  beside = null;
  if (other && compared.length < 3) {
    beside = new Timeline(by("beside"), null, other, least);
    beside.aligned = pairsOf(run, other);
  }
  by("besideName").hidden = by("beside").hidden = !beside;
  by("besideName").textContent = beside ? `Below, for comparison: ${nameOf(RUNS[numberOf(other)])}` : "";
  rescale();
  by("run").value = number;
  showVerdict(run, goInView);
  showStory(run, goInView);
  showText(run, go);
  showSaving(run);
  showActivations(run, goInView);
  keepingFocus(by("difference"), () => showDifference([run, ...compared.filter((one) => one !== run)], visit));
  by("alive").hidden = !Simulator.isHere() || !run.files;
  if (!by("alive").hidden) {
    offerMend();
    by("verdict").querySelector(".tools")?.append(button("Run it again", () => again(requestOf(run))));
    showChoices(run);
  }
}

function rescale() {
  for (const one of [timeline, beside]) one?.setScale(by("scale").value);
  if (beside) putBeside(timeline, beside, beside.aligned);
}

function drawTimeline() {
  timeline.draw(selected);
  beside?.drawLike(timeline, beside.counterpart(timeline, selected));
  // The note keeps its room, so that the timeline does not move while the reader zooms.
  by("dense").style.visibility = timeline.hiddenCount || beside?.hiddenCount ? "visible" : "hidden";
}

// Opens an event of another run. The two runs change their places.
async function visit(other, place) {
  if (other !== run) {
    if (by("other").value !== ALL) by("other").value = numberOf(run);
    await enter(numberOf(other), () => go(place));
  }
  goInView(place);
}

// Marks the history entries that the page has written. The browser restores their scroll position.
const VISITED = "visited";

// Writes the address of the last rendered event into the current history entry.
function recordAddress() {
  clearTimeout(go.later);
  if (go.address) history.replaceState(VISITED, "", go.address);
}

// Opens a run in a new history entry, so that Back returns to the run and the place that the reader has left.
async function enter(number, seek = goToResult) {
  recordAddress();
  await open(number);
  seek();
  history.pushState(VISITED, "", address());
}

// The bug that the scenario shows or plants can be mended with one button.
function offerMend() {
  const { with: planted, without: mended } = run.choices;
  const [bug] = bugOf(run) ?? [];
  if (!bug || !run.violations.length) return;
  const request = { ...requestOf(run), text: withoutExpectations(run.text), with: planted.filter((id) => id !== bug), without: [...mended, bug] };
  const mend = button(`Fix ${bug}`, () => again(request));
  mend.id = "mend";
  by("verdict").querySelector(".tools").append(mend);
}

// Tells the reader why something could not be done. An error without a message hides the last one.
function complain({ message, line }) {
  by("problem").textContent = line ? `Line ${line}: ${message}` : message;
  by("complaint").hidden = !message;
}

// The page changes at most once for each frame of the screen, however fast the reader presses keys.
function go(place) {
  selected = Math.min(Math.max(place, 0), Math.max(run.events.length - 1, 0));
  go.frame ??= requestAnimationFrame(render);
}

// Selects an event from a link. The timeline shows the effect, so it must be on the screen.
function goInView(place) {
  go(place);
  by("time").scrollIntoView({ block: "nearest" });
}

function render() {
  cancelAnimationFrame(go.frame);
  go.frame = null;
  const event = run.events[selected], before = states.after(selected - 1), after = states.after(selected);
  // These measure the page. They come first, because each change makes the next measurement slow.
  timeline.show(selected);
  drawTimeline();
  list.reveal(selected);
  markCommand(run, selected);
  by("now").replaceChildren(...(event ? [element("time", seconds(event[0])), element("span", words(run, event))] : [element("span", "Nothing happens in this run.")]));
  markStep(run, selected);
  const recordedBefore = statesAt(run, selected - 1), recorded = statesAt(run, selected);
  showNodes(run, before, after, recordedBefore, recorded);
  showGlance(run, before, after);
  showLogs(run, before, after, recorded);
  keepingFocus(by("metadata"), () => showMetadata(run, selected, recordedBefore, recorded, go));
  keepingFocus(by("files"), () => showFiles(run, selected, recorded));
  clearTimeout(go.later);
  go.address = address();
  go.later = setTimeout(recordAddress, 300);
}

// The address of this page with the run and the event. A changed run is in the address itself.
function address() {
  const place = run.link ? `scenario=${run.link}` : `run=${numberOf(run)}${by("other").value && `&other=${by("other").value}`}`;
  return `${location.href.split("#")[0]}#${place}&event=${selected}`;
}

// The index of the next event in one direction for which `wanted` returns true; the selected event if there is none.
function next(step, wanted) {
  for (let place = selected + step; place >= 0 && place < run.events.length; place += step) {
    if (wanted(run.events[place], place)) return place;
  }
  return selected;
}

// The next of these events; after the last one, the first one.
function around(places) {
  return places.find((place) => place > selected) ?? places[0] ?? selected;
}

function lane(step) {
  const node = run.nodes[run.nodes.indexOf(run.events[selected]?.[1]) + step];
  const places = [-1, 1].map((way) => next(way, (event, place) => event[1] === node && list.shows(place)));
  const away = (place) => (place === selected ? Infinity : Math.abs(place - selected));
  return away(places[0]) <= away(places[1]) ? places[0] : places[1];
}

// The first event of a chapter that is `way` steps away.
function step(way) {
  const at = timeline.chapters.findIndex(({ from, to }) => from <= selected && selected < to);
  return timeline.chapters[at + way] ? firstOf(run, timeline.chapters[at + way]) : selected;
}

// Chooses the next option of a list.
function turn(id) {
  by(id).selectedIndex = (by(id).selectedIndex + 1) % by(id).options.length;
  by(id).onchange();
}

// Whether the browser needs this key to scroll the page, or a box around the focused element.
function scrolls({ key, target }) {
  if (target.matches("#lanes, #events, #stepper button")) return false;
  if (["ArrowUp", "ArrowDown", "Home", "End"].includes(key)) return true;
  if (key !== "ArrowLeft" && key !== "ArrowRight") return false;
  for (let box = target; box; box = box.parentElement) {
    if (box.scrollWidth > box.clientWidth && getComputedStyle(box).overflowX === "auto") return true;
  }
  return false;
}

function press(event) {
  if (!run || event.ctrlKey || event.metaKey || event.altKey || by("keys").open || ["INPUT", "SELECT", "TEXTAREA"].includes(event.target.tagName)) return;
  if (scrolls(event)) return;
  const vertical = (way) => (event.target === by("events") ? list.next(selected, way) : lane(way));
  const same = (one, place) => one[1] === run.events[selected][1] && list.shows(place);
  const actions = {
    ArrowLeft: () => go(event.shiftKey ? next(-1, same) : list.next(selected, -1)),
    ArrowRight: () => go(event.shiftKey ? next(1, same) : list.next(selected, 1)),
    ArrowUp: () => go(vertical(-1)),
    ArrowDown: () => go(vertical(1)),
    Home: () => go(0),
    End: () => go(run.events.length - 1),
    "+": () => zoom(0.5),
    "-": () => zoom(2),
    0: () => { timeline.whole(); drawTimeline(); },
    "/": () => by("search").focus(),
    f: () => turn("least"),
    t: () => turn("scale"),
    b: () => { if (!list.marks.delete(selected)) list.marks.add(selected); list.draw(selected); },
    B: () => go(around([...list.marks].sort((one, other) => one - other))),
    v: () => go(around(placesOf(run, "violation"))),
    c: () => go(run.commands.find(([place]) => place > selected)?.[0] ?? selected),
    C: () => go(run.commands.findLast(([place]) => place < selected)?.[0] ?? selected),
    n: () => go(step(1)),
    N: () => go(step(-1)),
    w: () => by("whatif").focus(),
    "?": () => by("keys").showModal(),
  };
  if (!actions[event.key]) return;
  event.preventDefault();
  actions[event.key]();
}

function zoom(factor, around = timeline.axis.of(selected)) {
  timeline.zoom(factor, around);
  drawTimeline();
}

function listenTimeline() {
  const lanes = by("lanes"), map = by("map");
  by("beside").onclick = (event) => visit(beside.run, beside.hit(event.offsetX, event.offsetY));
  lanes.onclick = (event) => go(timeline.hit(event.offsetX, event.offsetY));
  lanes.onmousemove = (event) => {
    const place = timeline.hit(event.offsetX, event.offsetY);
    lanes.title = run.events[place] ? `${seconds(run.events[place][0])}: ${words(run, run.events[place])}` : "";
  };
  // A wheel can turn faster than the screen changes.
  let moves = null;
  lanes.addEventListener("wheel", (event) => {
    // The pinned timeline covers much of the screen, so the plain wheel must scroll the page.
    if (!event.ctrlKey && !event.metaKey && !event.shiftKey && Math.abs(event.deltaX) <= Math.abs(event.deltaY)) return;
    event.preventDefault();
    if (moves === null) requestAnimationFrame(() => { moves.forEach((move) => move()); moves = null; drawTimeline(); });
    moves ??= [];
    const { deltaX, deltaY, offsetX } = event;
    if (event.shiftKey || Math.abs(deltaX) > Math.abs(deltaY)) moves.push(() => { timeline.from += ((deltaX || deltaY) / timeline.width) * timeline.span; timeline.stay(); });
    else moves.push(() => timeline.zoom(deltaY < 0 ? 0.8 : 1.25, timeline.at(offsetX)));
  }, { passive: false });
  const scroll = (event) => {
    timeline.from = (event.offsetX / map.clientWidth) * timeline.axis.length - timeline.span / 2;
    timeline.stay();
    drawTimeline();
  };
  map.onpointerdown = (event) => { map.setPointerCapture(event.pointerId); scroll(event); };
  map.onpointermove = (event) => { if (event.buttons) scroll(event); };
}

// The timeline stays at the top of the screen, unless it would leave too little room for the state below it.
const MAX_PINNED_SHARE = 0.65;
function pin() {
  const height = by("time").offsetHeight, fits = height <= MAX_PINNED_SHARE * innerHeight;
  by("time").classList.toggle("pinned", fits);
  document.body.style.setProperty("--pinned", `${fits ? height : 0}px`);
}

function listen() {
  new ResizeObserver(pin).observe(by("time"));
  addEventListener("resize", pin);
  by("back").onclick = () => go(list.next(selected, -1));
  by("forth").onclick = () => go(list.next(selected, 1));
  by("whole").onclick = () => { timeline.whole(); drawTimeline(); };
  by("closer").onclick = () => zoom(0.5);
  by("farther").onclick = () => zoom(2);
  by("help").onclick = () => by("keys").showModal();
  by("export").onchange = () => { exportRun(by("export").value, run, timeline, selected, beside); by("export").value = ""; };
  // On a closed list these keys would choose an option, and so start a download. They open the list instead.
  by("export").onkeydown = (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey || !/^(Arrow\w+|Page\w+|Home|End|\S)$/.test(event.key)) return;
    event.preventDefault();
    by("export").showPicker?.();
  };
  const unfilter = () => { by("least").value = "0"; by("least").onchange(); };
  by("unfilter").onclick = () => { unfilter(); by("events").focus(); };
  by("least").onchange = () => { list.filter({ least: Number(by("least").value) }); timeline.filter(); beside?.filter(); drawTimeline(); list.reveal(selected); };
  by("scale").onchange = () => { rescale(); drawTimeline(); };
  by("search").oninput = () => {
    list.filter({ text: by("search").value });
    // The filter must not hide everything that the reader looks for.
    if (!list.places.length && list.hiddenCount) unfilter();
    by("events").scrollTop = 0;
    list.draw(selected);
  };
  by("search").onkeydown = (event) => { if (event.key === "Escape") by("search").blur(); if (event.key === "Enter" && list.places.length) go(list.next(selected, 1) === selected ? list.places[0] : list.next(selected, 1)); };
  by("other").onchange = () => open(numberOf(run)).then(() => go(selected), complain);
  by("run").onchange = () => enter(Number(by("run").value)).catch(complain);
  listenTimeline();
  addEventListener("keydown", press);
  addEventListener("resize", () => timeline && drawTimeline());
  // The browser prints at once, in light colours and in another width.
  for (const medium of ["(prefers-color-scheme: dark)", "print"]) matchMedia(medium).onchange = () => { palette = null; if (run) render(); };
}

// Runs a scenario, and compares the result with the run that was open before. `seek` selects an event of the new run.
async function again(request, seek = goToDifference) {
  complain({ message: "" });
  document.body.dataset.busy = "true";
  try {
    const made = await Simulator.run(request);
    made.request = request;
    made.link = await packed(request);
    const before = run && numberOf(run);
    addRun({ title: `${nameOf(made)}${changesOf(request)}`, file: made.file, run: made });
    by("other").value = before ?? "";
    await open(RUNS.length - 1);
    seek();
  } catch (error) {
    // The reader has not seen the text with the added command, so a line number would not help.
    complain(request.what ? { message: error.message } : error);
  } finally {
    delete document.body.dataset.busy;
  }
}

// What distinguishes a changed run in the list of runs.
function changesOf({ what, release, with: planted = [], without = [] }) {
  const changes = [what, release && `on ${release}`, ...planted.map((id) => `with ${id}`), ...without.map((id) => `without ${id}`)].filter(Boolean);
  return changes.length ? ` (${changes.join(", ")})` : " (run on this page)";
}

// Adds the reader's command to the run that is shown.
function goOn() {
  const what = by("whatif").value.trim(), place = selected;
  if (!what || !run.events.length) return by("whatif").focus();
  if (!by("draft").hidden && by("draft").value !== commandsOf(run.text)) return complain({ message: "The editor has changes: first run them, or close it." });
  const request = { ...requestOf(run), text: withCommandAfter(run, place, what), what: `${what} at ${seconds(run.events[place][0])}` };
  return again(request, () => go(placesOf(run, "act").find((act) => act > place) ?? place));
}

function listenAlive() {
  by("edit").onclick = () => {
    by("draft").hidden = !by("draft").hidden;
    by("edit").textContent = by("draft").hidden ? "Edit the scenario" : "Close the editor";
    by("draft").value = commandsOf(run.text);
  };
  by("again").onclick = () => again(chosenRequest(run));
  by("goon").onclick = goOn;
  by("stop").onclick = Simulator.stop;
  by("dismiss").onclick = () => complain({ message: "" });
  by("whatif").onkeydown = (event) => {
    if (event.key === "Enter") by("goon").click();
    if (["Enter", "Escape"].includes(event.key)) by("whatif").blur();
  };
  by("share").onclick = async () => {
    run.link ??= await packed(requestOf(run));
    go.address = address();
    recordAddress();
    const isCopied = await navigator.clipboard?.writeText(address()).then(() => true, () => false);
    by("share").textContent = isCopied ? "Copied" : "Copy the address of the page";
    setTimeout(() => { by("share").textContent = "Copy link"; }, 1500);
  };
}

// The first event that differs from the run before; if there is none, the result.
function goToDifference() {
  const other = RUNS[by("other").value], { rows, first } = comparison([run, other?.run ?? run]), place = rows[first]?.[0]?.place;
  if (place === undefined) goToResult(); else go(place);
}

function goToResult() {
  go(placeOfResult(run));
}

// Opens the run and the event that the address names. If this is not possible, the page says why, and shows its first run.
async function follow(asked, compared) {
  const number = (name) => (/^\d+$/.test(asked.get(name)) ? Number(asked.get(name)) : null);
  const seek = () => (number("event") === null ? goToResult() : go(number("event")));
  by("other").value = RUNS[number("other")] ? number("other") : asked.get("other") === ALL || !asked.has("run") ? compared : "";
  if (asked.has("scenario")) {
    if (Simulator.isHere()) await unpacked(asked.get("scenario")).then((request) => again(request, seek), complain);
    else complain({ message: "This link contains a scenario, but this page has no simulator to run it." });
  }
  if (run && asked.has("scenario")) return;
  await open(RUNS[number("run")] ? number("run") : 0);
  if (asked.has("scenario")) goToResult(); else seek();
}

// Shows what the address names. A link from elsewhere also scrolls to its run or event, past the result of the command.
async function arrive(compared) {
  const asked = new URLSearchParams(location.hash.slice(1)), isNew = history.state !== VISITED;
  clearTimeout(go.later);
  // Only a page that has just loaded runs the scenario of a link.
  if (run && asked.has("scenario")) return location.reload();
  by("grids").querySelector("[aria-current]")?.removeAttribute("aria-current");
  await follow(asked, compared);
  render();
  if (isNew && (asked.has("run") || asked.has("scenario"))) document.querySelector("header").scrollIntoView();
  if (isNew && asked.has("event")) goInView(selected);
}

async function begin() {
  // A wide table scrolls, also with the keyboard.
  for (const one of document.querySelectorAll("#result table")) one.tabIndex = 0;
  // The report of a rehearsal can consist of its verdict alone.
  if (!ABOUT.runs.length && by("result")) return;
  by("keys").querySelector("dl").append(...KEYS.filter(([key]) => key !== "w" || Simulator.isHere()).flatMap(([key, what]) => [element("dt", key), element("dd", what)]));
  ABOUT.runs.forEach(addRun);
  const canCompareAll = RUNS.length > 1 && RUNS.length <= MOST_COMPARED && !RUNS[0].text;
  if (canCompareAll) by("other").append(new Option("all runs of this page", ALL));
  by("alive").hidden = !Simulator.isHere();
  by("recorded").hidden = Simulator.isHere();
  fillChoices();
  listen();
  listenAlive();
  const reveal = (number) => enter(number).then(() => by("title").scrollIntoView(), complain);
  showGrids(ABOUT.grids, reveal);
  for (const link of document.querySelectorAll("#result a")) {
    link.onclick = (event) => { event.preventDefault(); reveal(Number(new URLSearchParams(link.hash.slice(1)).get("run"))); };
  }
  // The distinct failures of random runs have nothing in common.
  const areUnrelated = ABOUT.made_by?.startsWith("kraftsim explore ");
  const compared = canCompareAll && !areUnrelated ? ALL : "";
  // Back, Forward, and another link to the same file.
  addEventListener("popstate", () => arrive(compared).catch(complain));
  await arrive(compared);
  document.body.dataset.ready = run.hash;
}

begin().catch(complain);
