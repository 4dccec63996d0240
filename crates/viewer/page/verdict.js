// The first answers: whether the run is as it should be, what went wrong, why, and how to run it again.

const MOST_CAUSES = 8, MOST_PINNED_CAUSES = 20;

// The index of the event of a violation. An invariant can fail several times, even at one instant, and a permitted exit has only its exit event.
function placeOfViolation(run, { id, at, node, what }) {
  const here = (...kinds) => placesOf(run, ...kinds).filter((place) => run.events[place][0] === at && run.events[place][1] === (node ?? 0));
  const same = here("violation").filter((place) => factsOf(run.events[place]).invariant === id);
  return same.find((place) => run.events[place][3].endsWith(what)) ?? same[0] ?? here("end", "refuse")[0] ??
    Math.max(run.events.findLastIndex(([time]) => time <= at), 0);
}

// The index of the last event that changed a node before a line of the scenario failed. The nodes are then as that line found them.
function placeOfFailure(run, line) {
  return Math.max(levelsOf(run).subarray(0, endOfLine(run, line)).findLastIndex((level) => level >= 2), 0);
}

// The number of events before a line of the scenario ended.
function endOfLine(run, line) {
  const at = run.commands.findLastIndex(([, one]) => one <= line);
  return (at < 0 ? undefined : run.commands[at + 1]?.[0]) ?? run.events.length;
}

// The event that most readers want to see first: what went wrong, else the bug that the scenario shows, else the first activation.
function placeOfResult(run) {
  const violation = run.violations.find(({ expected }) => !expected) ?? (run.failures.length ? undefined : run.violations[0]);
  if (violation) return placeOfViolation(run, violation);
  if (run.failures.length) {
    const end = placeOfFailure(run, run.failures[0][0]), [firstStart = end] = placesOf(run, "start");
    // The fault before a failed line explains more than the state in which the line gave up.
    return placesOf(run, "act").findLast((place) => firstStart < place && place <= end && factsOf(run.events[place]).action !== "start") ?? end;
  }
  // The scenario of a failed rehearsal expects nothing, so only its events show that a node gave up.
  const exit = run.held ? undefined : placesOf(run, "refuse", "end").find((place) => factsOf(run.events[place]).exit);
  return exit ?? placesOf(run, "active")[0] ?? 0;
}

// The commands and decisions up to an event whose causes the run has not recorded.
function showPrelude(run, last, go) {
  const section = element("div", "", "why"), levels = levelsOf(run), places = [];
  for (let place = 0; place <= last; place++) if (levels[place] === 3 || place === last) places.push(place);
  const command = placesOf(run, "act").findLast((place) => place <= last);
  section.append(element("h3", "What came before it"), ...eventLinks(run, places, MOST_CAUSES, go, [command]));
  return section;
}

// The events that led to the first violation: first the decisions alone, on request also the messages between them.
function showCause(run, go) {
  const section = element("div", "", "why"), kindOf = (place) => run.events[place][2];
  const decisions = run.cause.filter((place) => kindOf(place) === "disk-changed" || (levelOf(run.events[place]) === 3 && kindOf(place) !== "start"));
  // What was done to the cluster stays visible however early it was, except for the preparation of the disks before the first start.
  const [firstStart = 0] = placesOf(run, "start");
  const pinned = decisions.filter((place) => place > firstStart && ["act", "disk-changed"].includes(kindOf(place))).slice(-MOST_PINNED_CAUSES);
  section.append(element("h3", "What led to it"), ...eventLinks(run, decisions, MOST_CAUSES, go, pinned));
  if (decisions.length < run.cause.length) {
    const all = button("With the messages between them", () => {
      section.replaceChildren(element("h3", "What led to it, with the messages"), ...eventLinks(run, run.cause, run.cause.length, go));
    });
    section.append(all);
  }
  return section;
}

// The command for the scenario file of a run. A saved file contains the changes of its run.
function commandOf({ file, request }) {
  return `kraftsim run --trace ${shellWord(request ? `${baseName(file)}.scenario` : file)}`;
}

const OBSTACLES = {
  "loads-files": "it loads files that a scenario file cannot contain",
  secrets: "it does not repeat the run with its secrets masked",
  options: "its run depends on options that a scenario file cannot contain",
};

// Why the page offers no scenario file, and what to do instead.
function adviceOf(run) {
  if (run.saved.obstacle === "no-scenario") return ["This run has no scenario that could be saved or changed."];
  const why = `This scenario cannot be saved from the page: ${OBSTACLES[run.saved.obstacle]}. `, code = (text) => element("code", text);
  if (run.request) return [why, "Copy link keeps this run. For the command line, make the same changes to the original scenario, and run it with ", code("--bless"), " once."];
  if (ABOUT.made_by?.startsWith("kraftsim rehearse ")) return [why, "To get it with its files, run ", code(`${ABOUT.made_by} --write DIR`), ", then ", code(`kraftsim run ${shellWord(`DIR/${run.file}`)}`), "."];
  return [why, "Run the original again: ", code(ABOUT.made_by ?? commandOf(run))];
}

function showSaving(run) {
  const { text } = run.saved, command = element("code", `kraftsim run ${shellWord(`${baseName(run.file)}.scenario`)}`);
  by("export").querySelector("[value=scenario]").disabled = !text;
  if (!text) return by("saving").replaceChildren(...adviceOf(run));
  const note = commandsOf(text) === commandsOf(run.text) ? "" : ". Unlike the text below, the file includes the options of this run.";
  by("saving").replaceChildren(button("Save the file", () => exportRun("scenario", run)), " and repeat this run in any folder with ", command, note);
}

// A name as a shell reads it.
const shellWord = (name) => name.startsWith("-") ? shellWord(`./${name}`) : /^[\w./:=@%+,-]+$/.test(name) ? name : `'${name.replaceAll("'", "'\\''")}'`;

// The id and the summary of the known bug that the scenario shows or plants, unless it is mended.
function bugOf({ text, choices }) {
  const named = (verb) => [...text.matchAll(new RegExp(`^${verb} (\\S+)`, "gm"))].map(([, id]) => id), mended = [...choices.without, ...named("without")];
  const bug = [...choices.with, ...named("shows"), ...named("with")].find((id) => !mended.includes(id));
  return ABOUT.quirks.find(([id]) => id === bug);
}

// The timeline gets the focus, so that the keys continue from the event.
function eventButton(text, place, go) {
  return button(text, () => { go(place); by("lanes").focus({ preventScroll: true }); });
}

function violationArticle(run, one, go) {
  const article = element("article", "", one.expected ? "expected" : ""), what = element("div");
  const where = one.node ? ` on node ${one.node}` : "";
  const rule = element("p", one.permittedBecause ? sentence(one.permittedBecause) : `This violates invariant ${one.id}: ${one.rule} `);
  rule.append(element("small", one.source && !one.permittedBecause ? `Source: ${one.source}` : "", "soft"));
  const tools = element("p", "", "tools");
  tools.append(eventButton("Show the event", placeOfViolation(run, one), go));
  if (run.saved.text) tools.append(button("Save the scenario", () => exportRun("scenario", run)));
  what.append(element("h2", `${one.expected ? "The bug that this scenario shows" : "What went wrong"}, at ${seconds(one.at)}${where}`),
    element("p", sentence(one.node ? one.what.replace(/^it /, `node ${one.node} `) : one.what), "what"), rule, tools);
  const summary = (id) => {
    const bug = ABOUT.quirks.find(([known]) => known === id);
    const hit = run.knownBugs[id], harm = hit ? ` Severity ${hit.severity}: ${hit.harm}` : "";
    return `This is the known bug ${id}.${bug ? ` ${sentence(bug[1])}` : ""}${harm}`;
  };
  if (one.knownBugs && (one.knownBugs.length || !one.permittedBecause)) rule.before(element("p", one.knownBugs.map(summary).join(" ") || (one.documentedBecause ? sentence(one.documentedBecause) : "No known bug explains this.")));
  article.append(what);
  return article;
}

// The result above covers all runs of its command, but not a changed run.
function showUnchecked(run) {
  by("unchecked").hidden = !run.notChecked.length || (!run.request && Boolean(by("result")));
  by("unchecked").textContent = `In this run, ${run.notChecked.join("; ")}`;
}

// The result of a run, and its class. `held` is false if anything fails the command, as an unexpected result of another run does.
function resultLabel({ result, held, request, violations }) {
  if (result === "known-bug") return held ? ["! known bug, accepted", "warning"] : ["✗ known bug, not accepted", "bad"];
  // A changed run need not do what its scenario waits for.
  if (!held && request && !violations.length) return ["≠ differs from what the scenario expects", ""];
  if (!held || result === "failed") return ["✗ failed", "bad"];
  if (result === "as-expected") return ["✓ as expected: the scenario expects its violation", "good"];
  return [request ? "✓ passed: no invariant is violated" : "✓ passed", "good"];
}

function showVerdict(run, go) {
  const [worst] = run.violations, title = run.title ?? (worst && !worst.permittedBecause ? `${worst.id} is violated` : run.file);
  by("title").textContent = run.request ? nameOf(RUNS[numberOf(run)]) : title;
  document.title = `${by("result")?.querySelector("h1").textContent ?? title} – kraftsim`;
  const isOther = run.request && !run.violations.length;
  // The scenario of a rehearsal expects nothing, so it "holds" even if every node is down.
  const outcome = run.violations.length ? "it has a violation" : run.failures.length ? "a line of it fails" : "it violates no invariant";
  const example = `${run.request ? "A changed run, which the result above does not cover" : "One of the runs behind the result above"}: ${outcome}`;
  const isExample = by("result") && (run.request || !("onlyRun" in by("result").dataset));
  const verdict = isExample ? example : element("strong", ...resultLabel(run));
  by("summary").replaceChildren(verdict, ` · ${seconds(run.simulated)} simulated · hash `, element("code", run.hash));
  showUnchecked(run);
  by("omissions").textContent = run.omissions.join(" ");
  by("omissions").hidden = !run.omissions.length;
  const articles = run.violations.map((one) => violationArticle(run, one, go));
  // The recorded causes end with their violation, which need not be the first in the list.
  const places = run.violations.map((one) => placeOfViolation(run, one)), explained = places.indexOf(run.cause.at(-1));
  articles[explained]?.append(showCause(run, go));
  if (explained !== 0 && run.events.length) articles[0]?.append(showPrelude(run, places[0], go));
  const failures = run.failures.map(([line, message], at) => {
    const article = element("article", "", isOther ? "expected" : ""), what = element("div"), tools = element("p", "", "tools");
    what.append(element("h2", `Line ${line}: ${message}`));
    article.append(what);
    if (!run.events.length) return article;
    const place = placeOfFailure(run, line);
    tools.append(eventButton("Show the state at this line", place, go));
    what.append(tools);
    if (!at && !articles.length) article.append(showPrelude(run, place, go));
    return article;
  });
  const again = element("p", run.request ? "Save the scenario file, and run it again: " : run.file ? "Run it again: " : "", "soft");
  if (again.textContent) again.append(element("code", (!run.request && ABOUT.made_by) || commandOf(run)));
  if (!run.saved.text) again.replaceChildren(...adviceOf(run));
  by("verdict").replaceChildren(...articles, ...failures, again);
}
