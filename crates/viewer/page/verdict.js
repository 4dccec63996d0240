// The first answers: whether the run is as it should be, what went wrong, why, and how to run it again.

const MOST_CAUSES = 8;

// The events that led to the first violation: first the decisions alone, on request also the messages between them.
function showCause(run, go) {
  const section = element("div", "", "why"), decisions = run.cause.filter((place) => levelOf(run.events[place]) === 3 && run.events[place][2] !== "start");
  section.append(element("h3", `How it came to this: ${decisions.length} of ${run.events.length} events`), ...eventLinks(run, decisions, MOST_CAUSES, go));
  if (decisions.length < run.cause.length) {
    const all = button("With the messages between them", () => {
      section.replaceChildren(element("h3", `The ${run.cause.length} events that led to it`), ...eventLinks(run, run.cause, run.cause.length, go));
    });
    section.append(all);
  }
  return section;
}

// The command for the scenario file of a run. A changed run needs options, too.
function commandOf({ file, request }) {
  const name = request ? `${baseName(file)}.scenario` : file;
  const options = [request?.release && `--kafka ${request.release}`, ...(request?.with ?? []).map((id) => `--with ${id}`), ...(request?.without ?? []).map((id) => `--without ${id}`)];
  return ["kraftsim run --trace", ...options.filter(Boolean), shellWord(name)].join(" ");
}

// A name as a shell reads it.
const shellWord = (name) => name.startsWith("-") ? shellWord(`./${name}`) : /^[\w./:=@%+,-]+$/.test(name) ? name : `'${name.replaceAll("'", "'\\''")}'`;

// The id and the summary of the known bug that the scenario shows or plants, unless it is mended.
function bugOf({ text, choices }) {
  const named = (verb) => [...text.matchAll(new RegExp(`^${verb} (\\S+)`, "gm"))].map(([, id]) => id), mended = [...choices.without, ...named("without")];
  const bug = [...choices.with, ...named("shows"), ...named("with")].find((id) => !mended.includes(id));
  return ABOUT.quirks.find(([id]) => id === bug);
}

function violationArticle(run, one, go) {
  const article = element("article", "", one.expected ? "expected" : ""), what = element("div");
  const where = one.node ? ` on node ${one.node}` : "";
  const place = run.events.findIndex((event) => factsOf(event).invariant === one.id);
  const rule = element("p", `This breaks the rule ${one.id}: ${one.rule} `);
  rule.append(element("small", one.source ? `Source: ${one.source}` : "", "soft"));
  const tools = element("p", "", "tools");
  tools.append(button("Show the event", () => { go(Math.max(place, 0)); by("lanes").focus(); }), button("Save the scenario", () => exportRun("scenario", run)));
  what.append(element("h2", `${one.expected ? "The bug that this scenario shows" : "What went wrong"}, at ${seconds(one.at)}${where}`),
    element("p", sentence(one.node ? one.what.replace(/^it /, `node ${one.node} `) : one.what), "what"), rule, tools);
  const summary = (id) => `This is the known bug ${id}. ${sentence(ABOUT.quirks.find(([known]) => known === id)?.[1] ?? "")}`;
  if (one.knownBugs) rule.before(element("p", one.knownBugs.map(summary).join(" ") || "No known bug explains this."));
  article.append(what);
  return article;
}

function showVerdict(run, go) {
  const [worst] = run.violations, title = run.title ?? (worst ? `${worst.id} is violated` : run.file);
  by("title").textContent = run.request ? nameOf(RUNS[numberOf(run)]) : title;
  document.title = `${by("result")?.querySelector("h1").textContent ?? title} – kraftsim`;
  const shown = run.violations.length ? "ends as the scenario expects: with a violation" : run.request ? "holds: no rule is violated" : "ends as the scenario expects";
  // A changed run need not do what its scenario waits for.
  const isOther = run.request && !run.violations.length, failed = isOther ? "≠ goes another way than the scenario expects" : "✗ failed";
  // The scenario of a rehearsal expects nothing, so it "holds" even if every node is down.
  const example = run.request ? "A changed run, which the result above does not cover" : "One of the runs behind the result above";
  const verdict = by("result") ? example : element("strong", run.held ? `✓ ${shown}` : failed, run.held ? "good" : isOther ? "" : "bad");
  by("summary").replaceChildren(verdict, ` · ${run.events.length} listed events in ${seconds(run.simulated)} · hash `, element("code", run.hash));
  by("omissions").textContent = run.omissions.join(" ");
  by("omissions").hidden = !run.omissions.length;
  const articles = run.violations.map((one) => violationArticle(run, one, go));
  articles[0]?.append(showCause(run, go));
  const failures = run.failures.map(([line, message]) => {
    const article = element("article", "", isOther ? "expected" : "");
    article.append(element("h2", `Line ${line}: ${message}`));
    return article;
  });
  const again = element("p", run.request ? "Save the scenario file, and run it again: " : run.file ? "Run it again: " : "", "soft");
  if (again.textContent) again.append(element("code", (!run.request && ABOUT.made_by) || commandOf(run)));
  by("verdict").replaceChildren(...articles, ...failures, again);
}
