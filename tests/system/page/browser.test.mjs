// The page in a real browser, with keys, buttons and links. `.ci/browser` makes the pages and starts this.
import assert from "node:assert/strict";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { after_keys, opened, reportOf } from "./chromium.mjs";

const { TOOLS, SHOTS } = process.env;
const axe = readFileSync(join(TOOLS, "node_modules/axe-core/axe.min.js"), "utf8");

test("every key moves what it should", async (t) => {
  const page = await opened(t, "failure.html", { hash: "#run=0" });
  const run = await page.evaluate(() => ({ last: run.events.length - 1, kinds: run.events.map((one) => one[2]), nodes: run.events.map((one) => one[1]), places: list.places }));
  const { places } = run;
  await page.focus("#lanes");
  assert.equal(await after_keys(page, "End", "ArrowRight"), run.last);
  assert.equal(await after_keys(page, "Home", "ArrowLeft"), 0);
  const first = await after_keys(page, "ArrowRight");
  assert.equal(first, places.find((place) => place > 0));
  assert.equal(await after_keys(page, "ArrowRight", "ArrowLeft"), first);
  const same = await after_keys(page, "Shift+ArrowRight");
  assert.equal(run.nodes[same], run.nodes[first]);
  assert.ok(same > first);
  const violation = await after_keys(page, "Home", "v");
  assert.equal(run.kinds[violation], "violation");
  const other = await after_keys(page, "ArrowDown");
  assert.notEqual(run.nodes[other], run.nodes[violation]);
  assert.notEqual(run.nodes[await after_keys(page, "ArrowUp")], run.nodes[other]);
  assert.equal(await after_keys(page, "Home", "c"), await page.evaluate(() => run.commands.find(([place]) => place > 0)[0]));
  await after_keys(page, "v", "b", "Home");
  assert.equal(await after_keys(page, "B"), violation);
  assert.equal(await after_keys(page, "End", "B"), violation);
  assert.ok(await after_keys(page, "Home", "n") > 0);
  await after_keys(page, "f");
  assert.equal(await page.inputValue("#least"), "2");
  await after_keys(page, "t");
  assert.equal(await page.inputValue("#scale"), "events");
  const span = () => page.evaluate(() => timeline.span), whole = await span();
  await after_keys(page, "+");
  assert.equal(await span(), whole / 2);
  await after_keys(page, "0");
  assert.equal(await span(), whole);
  await after_keys(page, "?");
  assert.ok(await page.isVisible("#keys"));
  await after_keys(page, "Escape", "/");
  assert.equal(await page.evaluate(() => document.activeElement.id), "search");
  await page.keyboard.type("VIOLATION");
  assert.equal(await after_keys(page, "Enter"), violation);
});

test("outside the timeline, keys scroll the page and the focused box", async (t) => {
  const page = await opened(t, "failure.html", { width: 400 }), first = await after_keys(page);
  assert.equal(await after_keys(page, "ArrowDown"), first);
  await page.waitForFunction(() => scrollY > 0);
  await page.focus("#text");
  assert.equal(await after_keys(page, "Home"), first);
  await page.waitForFunction(() => by("text").scrollTop === 0);
  assert.equal(await after_keys(page, "ArrowRight"), first);
  await page.waitForFunction(() => by("text").scrollLeft > 0);
  await page.focus("#events");
  assert.equal(await after_keys(page, "ArrowUp"), await page.evaluate((place) => list.next(place, -1), first));
  assert.equal(await page.locator("#keys dt:text-is('w')").count(), await page.evaluate(() => Number(Simulator.isHere())));
});

test("the keyboard saves only what Enter confirms", async (t) => {
  const page = await opened(t, "failure.html");
  await page.focus("#export");
  const download = page.waitForEvent("download");
  // The first key opens the list. The second option is the picture.
  await after_keys(page, "ArrowDown");
  await after_keys(page, "ArrowDown", "ArrowDown", "Enter");
  assert.match((await download).suggestedFilename(), /\.svg$/);
});

test("the focus survives a button that is drawn again or removed", async (t) => {
  const page = await opened(t, "failure.html", { hash: "#run=0&event=0" }), focused = () => page.evaluate(() => document.activeElement.textContent.slice(0, 80));
  await page.focus("#metadata button:has-text('next change')");
  const places = [0];
  do places.unshift(await after_keys(page, "Enter")); while (places[0] !== places[1]);
  assert.ok(places.length > 3, String(places));
  assert.equal(await focused(), "next change →");
  await page.focus("#files [data-key='node 2']");
  await after_keys(page, "ArrowLeft");
  assert.match(await focused(), /^node 2/);
  await page.press("text=With the messages between them", "Enter");
  assert.ok(await page.evaluate(() => document.activeElement.matches(".why .link")));
});

test("a search says what the filter hides, and when nothing matches", async (t) => {
  const page = await opened(t, "failure.html");
  await page.fill("#search", "no such text");
  assert.deepEqual([await page.textContent("#found"), await page.inputValue("#least")], ["No event matches.", "1"]);
  await page.fill("#search", "receives");
  const [listed, all] = await page.evaluate(() => [list.places.length, run.events.filter((one) => words(run, one).includes("receives")).length]);
  assert.equal(await page.textContent("#found"), `${listed} of ${all} matches: the filter hides ${all - listed}.`);
  await page.click("#unfilter");
  assert.equal(await page.textContent("#found"), `${all} matches.`);
  assert.doesNotMatch(await page.innerText("#summary") + await page.innerText(".why h3"), /\d+ (listed )?events/);
});

test("the first screen says what went wrong, why, and how to run it again", async (t) => {
  const page = await opened(t, "failure.html", { hash: "#run=0" });
  const verdict = await page.innerText("#verdict");
  assert.match(verdict, /the committed log has no metadata\.version/);
  assert.match(verdict, /This violates invariant BOOT-1/);
  assert.match(verdict, /node 1 truncates its log/);
  assert.match(verdict, /kraftsim run --trace .*KAFKA-20839\.scenario/);
  const { y, height } = await page.locator("#lanes").boundingBox();
  // The result of the command comes first, and a link in it scrolls to the run.
  const result = await page.locator("#result").boundingBox();
  assert.ok(y + height / 2 - (result.y + result.height) < 900, `the lanes begin at ${y}`);
});

const START = "version 5\nenvironment ideal\ncontrollers 1 2 3\nset 1 controller.quorum.election.timeout.ms 200\nformat all\nstart all\nrun until quiescent within 10s\n";

test("a single run has its own heading, and a change of a disk is among its causes", async (t) => {
  const wipe = "isolate 3\nset-credential alice SCRAM-SHA-256\nrun until response NONE within 10s\ncrash 2\nformat 2 again\ncrash 1\nheal\nstart 2\n";
  const page = await opened(t, reportOf(`${START}${wipe}run until writable within 30s\n`));
  assert.match(await page.innerText("#result.failed h1"), /^known bug:.*given\.scenario/);
  assert.match(await page.innerText("#summary"), /^✗ known bug, not accepted/);
  assert.match(await page.innerText(".why"), /crash 2[\s\S]*node 2's disk is changed from outside[\s\S]*node 2 is formatted[\s\S]*crash 1/);
});

test("a run opens at the fault before its failed line, and marks that line", async (t) => {
  for (const line of ["run until writable within 100ms", "expect writable"]) {
    const page = await opened(t, reportOf(`${START}crash leader\n${line}\n`));
    assert.match(await page.innerText("#now"), /command: crash leader/, line);
    assert.match(await page.evaluate(() => timeline.picture(selected)), /line \d+ fails/);
    assert.match(await page.innerText(".why"), /command: crash leader/);
    await page.evaluate(() => go(0));
    await page.click("text=Show the state at this line");
    await after_keys(page);
    assert.match(await page.innerText("#now"), /node 1 exits: killed/, line);
  }
});

test("an exit that violates no invariant has its event and what came before it", async (t) => {
  const upgrade = "version 5\nrelease 3.9.2\ncontrollers 1\nformat all\nstart all\nrun until active within 10s\nupgrade 1 to 4.3.1\nrun until active within 10s\n";
  const page = await opened(t, reportOf(`${upgrade}upgrade-feature metadata.version 4.3-IV0\nrun 2s\nstop 1\nstart 1 on 3.9.2\nrun 5s\n`), { hash: "#event=0" });
  assert.deepEqual(await page.evaluate(() => [run.violations.length, placesOf(run, "violation").length]), [1, 0]);
  await page.click("text=Show the event");
  await after_keys(page);
  assert.match(await page.innerText("#now"), /node 1 exits: fatal fault/);
  assert.match(await page.innerText(".why"), /command: .*3\.9\.2/);
});

test("a run that passed warns of a safety check that stopped, and of nothing else", async (t) => {
  const headOf = async (one) => (await one.locator("#result, header").allInnerTexts()).join("\n");
  const complete = await opened(t, reportOf(START));
  assert.doesNotMatch(await headOf(complete), /not checked|warning/);
  const page = await opened(t, reportOf(`${START}crash all\nremove 1:__cluster_metadata-0\nremove 2:__cluster_metadata-0\nremove 3:__cluster_metadata-0\nstart all\nrun 5s\n`));
  assert.match(await headOf(page), /a safety check stopped.*LOG-1\/changed-files/is);
  assert.ok(await page.isHidden("#unchecked"));
});

test("the times of many seeds are drawn", async (t) => {
  const page = await opened(t, reportOf(`${START}crash leader\nrun until writable within 3500ms\n`, "--seeds", "30"), { width: 400 });
  const row = page.locator("#times tr", { hasText: "line 9: run until writable" });
  const counts = (await row.locator("rect > title").allTextContents()).map((title) => Number(title.split(": ")[1]));
  assert.equal(counts.reduce((sum, count) => sum + count), 30);
  assert.equal(await row.locator(".failed rect").count(), 1);
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
  await page.evaluate(axe);
  assert.deepEqual(await page.evaluate(async () => (await axe.run("#times")).violations.map(({ id }) => id)), []);
});

test("a hazard opens its run", async (t) => {
  const page = await opened(t, "hazards.html"), link = page.locator("#result a:not([href='#run=0'])").first();
  await page.evaluate(() => { for (const one of document.querySelectorAll("#result details")) one.open = true; });
  const number = (await link.getAttribute("href")).split("=")[1];
  assert.equal(await page.inputValue("#run"), "0");
  await link.click();
  await page.waitForFunction((wanted) => by("run").value === wanted && by("title").getBoundingClientRect().top < innerHeight, number);
  await page.goBack();
  await page.waitForFunction(() => by("run").value === "0" && by("title").getBoundingClientRect().top > innerHeight / 2);
  await page.goForward();
  await page.waitForFunction((wanted) => by("run").value === wanted, number);
});

test("an address with a run opens at that run, and one without at the result", async (t) => {
  const page = await opened(t, "hazards.html", { hash: "#run=2" }), isAt = (number) => by("run").value === number && Math.abs(document.querySelector("header").getBoundingClientRect().top) < 2;
  assert.ok(await page.evaluate(isAt, "2"));
  await page.evaluate(() => { scrollTo(0, 0); location.hash = "#run=1"; });
  await page.waitForFunction(isAt, "1");
  assert.equal(await (await opened(t, "hazards.html")).evaluate(() => scrollY), 0);
});

test("the decision that differs between releases is marked", async (t) => {
  const page = await opened(t, "state-4.html", { hash: "#run=0&other=1" });
  const first = page.locator("#difference tr", { hasText: "first difference" }).first();
  assert.match(await first.innerText(), /from the legacy file[\s\S]*from the zero checkpoint/);
  const mended = await opened(t, "failure.html");
  assert.match(await mended.locator("#difference tr", { hasText: "first difference" }).first().innerText(), /log empty\?/);
  const all = await opened(t, "state-4.html", { hash: "#run=0&other=all" });
  assert.equal(await all.locator("#difference article > table strong").count(), 2, "each other run has its first difference");
});

test("all files open down to their fields", async (t) => {
  const page = await opened(t, "failure.html", { hash: "#run=0" });
  await page.focus("#lanes");
  await after_keys(page, "End");
  const fields = await page.evaluate(async () => {
    const counts = [], within = () => [...by("files").querySelectorAll("button")];
    for (const node of run.nodes) {
      within().find((one) => one.dataset.key === `node ${node}`).click();
      for (const path of statesAt(run, selected).get(node).files.keys()) {
        within().find((one) => one.dataset.key === path).click();
        const batch = by("files").querySelector("details");
        if (!batch) continue;
        batch.open = true;
        await new Promise((done) => { setTimeout(done, 20); });
        counts.push(batch.querySelectorAll("td").length);
      }
    }
    return counts;
  });
  assert.ok(fields.length > 3 && fields.every((count) => count > 40), String(fields));
});

// Unpacking the runs takes most of the time, so one pass checks both.
test("every run of the museum opens, and every link of its verdict selects the event at its time", async (t) => {
  const page = await opened(t, "museum.html");
  const { count, wrong, titleCount } = await page.evaluate(async () => {
    const found = { count: 0, wrong: [] }, titles = new Set();
    const check = (link, time, text) => {
      go(0);
      link.click();
      const event = run.events[selected];
      if (seconds(event[0]) !== time || !words(run, event).includes(text)) found.wrong.push(`${run.file}: ${time} ${text} goes to ${seconds(event[0])} ${words(run, event)}`);
    };
    for (const number of RUNS.keys()) {
      await open(number);
      goToResult();
      render();
      titles.add(by("title").textContent);
      const links = [...by("verdict").querySelectorAll("button")].filter((one) => one.textContent === "Show the event");
      run.violations.forEach(({ at, what, permittedBecause }, index) => check(links[index], seconds(at), permittedBecause ? "" : what));
      const causes = by("verdict").querySelectorAll(".why .link");
      for (const link of causes) check(link, link.firstChild.textContent, link.lastChild.textContent.trim());
      if (links.length && !causes.length) found.wrong.push(`${run.file}: nothing led to it`);
      found.count += links.length;
    }
    return { ...found, titleCount: titles.size };
  });
  assert.ok(titleCount > 60, `${titleCount} titles`);
  assert.deepEqual(wrong, []);
  assert.ok(count > 100, `${count} violations`);
});

test("a hundred thousand events open and move", async (t) => {
  const page = await opened(t, "long.html");
  const { metrics } = await page.session.send("Performance.getMetrics");
  const busy = Math.round(1000 * metrics.find((one) => one.name === "TaskDuration").value);
  const { count, ms } = await page.evaluate(() => ({ count: run.events.length, ms: Math.round(performance.now()) }));
  assert.ok(count > 100_000);
  assert.deepEqual(await page.evaluate(() => [states.kept.length < 10, "all" in timeline]), [true, false], "later states and fetches are not computed yet");
  const step = await page.evaluate(() => {
    const times = Array.from({ length: 60 }, () => {
      const start = performance.now();
      go(list.next(selected, 1));
      render();
      return performance.now() - start;
    });
    return times.sort((one, other) => one - other)[30].toFixed(1);
  });
  const zoomed = await page.evaluate(() => {
    const times = Array.from({ length: 40 }, (_, at) => {
      const start = performance.now();
      zoom(at < 20 ? 0.8 : 1.25);
      return performance.now() - start;
    });
    return times.sort((one, other) => one - other)[20].toFixed(1);
  });
  t.diagnostic(`${count} events: open after ${ms} ms, with ${busy} ms of processor time; a step takes ${step} ms, a zoomed picture ${zoomed} ms`);
});

test("back and forward over 10,000 events end in the same state", async (t) => {
  const page = await opened(t, "long.html");
  const [there, back] = await page.evaluate(async () => {
    const seen = () => { render(); return ["nodes", "logs", "files", "metadata", "now"].map((id) => by(id).innerHTML).join("\n"); };
    go(40_000);
    const there = seen();
    for (const step of [1, -1]) {
      for (let count = 0; count < 10_000; count++) {
        go(selected + step);
        if (count % 100 === 0) render();
      }
    }
    return [there, seen()];
  });
  assert.equal(back, there);
});

test("an address with nonsense opens the first run", async (t) => {
  for (const hash of ["#run=length&other=map&event=x", "#run=1e9&event=1.5", "#scenario=%%%"]) {
    const page = await opened(t, "failure.html", { hash });
    assert.match(await page.innerText("#now"), /VIOLATION/);
    assert.equal(await page.isVisible("#problem"), hash.startsWith("#scenario"));
  }
});

test("the first screen explains a planted bug, and offers the scenario", async (t) => {
  const page = await opened(t, "planted.html");
  assert.match(await page.innerText("#verdict"), /known bug KAFKA-20839\. \w+/);
  await Promise.all([page.waitForEvent("download"), page.click("text=Save the scenario")]);
});

test("a long run shows all activations and batches on request", async (t) => {
  const page = await opened(t, "long.html", { hash: "#event=20000" });
  await page.click("#activations > button");
  assert.equal(await page.locator("#activations .result").count(), await page.evaluate(() => activationsOf(run).length));
  await page.click("#files [data-key$='.log']");
  await page.click("text=earlier batches");
  assert.match(await page.locator("#files summary").first().innerText(), /^byte 0,/);
});

test("a run can be saved for other programs", async (t) => {
  const page = await opened(t, "failure.html", { hash: "#run=0" });
  const saved = async (form) => {
    const [download] = await Promise.all([page.waitForEvent("download"), page.selectOption("#export", form)]);
    return readFileSync(await download.path(), "utf8");
  };
  const picture = await saved("picture");
  const faults = await page.evaluate((text) => new DOMParser().parseFromString(text, "image/svg+xml").querySelectorAll("parsererror").length, picture);
  assert.equal(faults, 0);
  assert.match(picture, /Leader, epoch 1/);
  assert.ok(JSON.parse(await saved("trace")).traceEvents.length > 100);
  assert.match(await saved("mermaid"), /^sequenceDiagram\n/);
  assert.equal((await saved("events")).trim().split("\n").length, await page.evaluate(() => run.events.length));
  const steps = (await saved("tla")).trim().split("\n").map((row) => JSON.parse(row));
  assert.ok(steps.some((one) => one.action === "BecomeLeader" && one.state === "Leader"));
  assert.match(await saved("scenario"), /^shows KAFKA-20839$/m);
});

// Every view on a wide and on a narrow screen, light and dark. SHOTS is a folder for pictures, to look at them.
const VIEWS = { failure: "#run=0", compared: "#run=0&other=1", museum: "" };
const SCREENS = [["light", 1280], ["light", 400], ["dark", 1280], ["dark", 400]];
for (const [colorScheme, width] of SCREENS) {
  test(`${colorScheme}, ${width} pixels: no obstacle for readers, and nothing is cut off`, async (t) => {
    for (const [view, hash] of Object.entries(VIEWS)) {
      const page = await opened(t, view === "museum" ? "museum.html" : "failure.html", { hash, width, colorScheme });
      assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), `${view} is wider than the screen`);
      // Parts that are not on the screen are looked at, too.
      await page.addStyleTag({ content: ".far { content-visibility: visible !important; }" });
      await page.evaluate(axe);
      const { violations } = await page.evaluate(() => axe.run(document, { resultTypes: ["violations"] }));
      const serious = violations.filter(({ impact }) => ["serious", "critical"].includes(impact));
      assert.deepEqual(serious.map(({ id, nodes }) => `${id}: ${nodes.slice(0, 3).map((one) => one.html).join(" ")}`), []);
      if (!SHOTS) continue;
      mkdirSync(SHOTS, { recursive: true });
      await page.screenshot({ path: join(SHOTS, `${view}-${colorScheme}-${width}.png`), fullPage: true });
    }
  });
}

test("a printed page has the story, the picture and no buttons", async (t) => {
  const page = await opened(t, "failure.html", { hash: "#run=0", colorScheme: "dark" });
  await page.emulateMedia({ media: "print" });
  await after_keys(page);
  assert.deepEqual(await page.evaluate(() => [ink("ground"), ink("isDark")]), ["rgb(255, 255, 255)", false]);
  assert.ok(await page.isVisible("#verdict") && await page.isVisible("#lanes") && await page.isVisible("#story"));
  assert.ok(!(await page.isVisible("#back")) && !(await page.isVisible("#events")));
  if (SHOTS) await page.screenshot({ path: join(SHOTS, "print.png"), fullPage: true });
});
