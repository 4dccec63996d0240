// The simulator in the page. `.ci/browser` starts this if the build has one. KRAFTSIM is the program.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { deflateRawSync } from "node:zlib";
import { after_keys, opened } from "./chromium.mjs";

const { PAGES, KRAFTSIM } = process.env;
const STARTED = "controllers 1 2 3\nstart-time 0s\nformat all\nstart all\n";

function nativeHash(text, ...options) {
  const file = join(PAGES, "edited.scenario");
  writeFileSync(file, text);
  return JSON.parse(spawnSync(KRAFTSIM, ["run", "--json", ...options, file], { encoding: "utf8" }).stdout).scenarios[0].hash;
}

function linkTo(request) {
  return `#scenario=${deflateRawSync(JSON.stringify(request)).toString("base64url")}`;
}

test("a bug is fixed in the page, and the run passes", async (t) => {
  const page = await opened(t, "failure.html", { hash: "#run=0" });
  const before = await page.evaluate(() => run.hash);
  await page.click("#mend");
  await page.waitForFunction((hash) => run.hash !== hash && !document.body.dataset.busy, before);
  assert.deepEqual(await page.evaluate(() => [run.held, run.violations.length, run.failures.length]), [true, 0, 0]);
  assert.match(await page.innerText("#difference"), /first difference/);
  assert.equal(await page.innerText("#intro"), "", "the description of the bug is gone");
  assert.notEqual(await page.inputValue("#without"), "", "the list names the fixed bug");
});

test("a command at a moment makes another run, and its link opens it elsewhere", async (t) => {
  const page = await opened(t, "failure.html", { hash: "#run=0" });
  const before = await page.evaluate(() => run.hash);
  await page.focus("#lanes");
  await after_keys(page, "Home", "n", "n");
  await page.fill("#whatif", "crash 2");
  await page.click("#goon");
  await page.waitForFunction((hash) => run.hash !== hash && !document.body.dataset.busy, before);
  await page.click("#share");
  await page.waitForFunction(() => location.hash.startsWith("#scenario="));
  const [hash, place] = await page.evaluate(() => [run.hash, selected]);
  const elsewhere = await opened(t, page.url());
  assert.deepEqual(await elsewhere.evaluate(() => [run.hash, selected]), [hash, place]);
});

test("an edited scenario has the same hash as on the command line", async (t) => {
  const page = await opened(t, "failure.html", { hash: "#run=0" });
  const text = "controllers 1 2 3\nformat all\nstart all\nrun 4s\ncrash leader\nrun 4s\n";
  await page.click("#edit");
  await page.fill("#draft", text);
  await page.fill("#whatif", "crash 2");
  await page.click("#goon");
  assert.match(await page.innerText("#problem"), /The editor has changes/);
  await page.fill("#seed", "7");
  const before = await page.evaluate(() => run.hash);
  await page.click("#again");
  await page.waitForFunction((hash) => run.hash !== hash && !document.body.dataset.busy, before);
  assert.equal(await page.evaluate(() => run.hash), nativeHash(`seed 7\n${text}`));
});

test("the playground runs its scenarios", async (t) => {
  const page = await opened(t, "playground.html");
  assert.ok(await page.evaluate(() => run.events.length) > 100);
  const titles = await page.locator("#run option").allInnerTexts();
  assert.ok(titles.length > 50);
});

test("a command follows the selected event, and not the other events of its microsecond", async (t) => {
  const text = `${STARTED}after step 30 pause 1\nafter step 31 resume 1\nat 1s cut 1 2\nat 1s heal\nwhen active pause 3 for 10ms\nrun 3s\nrepeat 2\nrestart 1\nrun 100ms\nend\n`;
  const page = await opened(t, "failure.html", { hash: linkTo({ text }) });
  const tries = await page.evaluate(async () => {
    const tries = [], upTo = ({ events }, end) => JSON.stringify(events.slice(0, end));
    for (const place of [...placesOf(run, "act", "claim"), ...placesOf(run, "receive").slice(0, 5)]) {
      const made = await Simulator.run({ text: withCommandAfter(run, place, "crash 2") });
      const act = placesOf(made, "act").find((one) => made.events[one][3] === "crash 2");
      const isNext = act > place && made.events[act][0] === run.events[place][0] && !run.steps.slice(place + 1, act).some(Boolean);
      tries.push({ isRight: isNext && upTo(made, act) === upTo(run, act), text: made.text, hash: made.hash });
    }
    return tries;
  });
  assert.ok(tries.length > 12);
  for (const one of tries) {
    assert.ok(one.isRight, one.text);
    assert.equal(nativeHash(one.text), one.hash);
  }
});

test("a changed run keeps the options of the recorded run", async (t) => {
  const page = await opened(t, "planted.html");
  await page.fill("#whatif", "crash 2");
  const { text, hash } = await page.evaluate(() => goOn().then(() => ({ text: run.text, hash: run.hash })));
  assert.match(await page.innerText("#title"), /crash 2 at /);
  assert.equal(hash, nativeHash(text, "--kafka", "4.4.0", "--with", "KAFKA-20839"));
  await page.click("#mend");
  await page.waitForFunction(() => !run.violations.length && run.choices.release === "4.4.0");
});

test("the reader can stop an endless scenario", async (t) => {
  const hash = linkTo({ text: `${STARTED}run 300h\n` });
  const page = await opened(t, "failure.html", { hash, ready: "#busy:not([hidden])" });
  await page.click("#stop");
  await page.waitForSelector("#mend");
  assert.match(await page.innerText("#problem"), /stopped/);
});

test("a hostile link gives a message", async (t) => {
  const requests = [[null, /damaged/], [{ text: 7 }, /expected a string/], [{ text: STARTED, with: ["; rm x"] }, /rm x/],
    [{ text: "controllers 1\n<img>" }, /^Line 2/], [{ text: " ".repeat(65 << 20) }, /too large/]];
  for (const [request, message] of requests) {
    const page = await opened(t, "failure.html", { hash: linkTo(request) });
    assert.match(await page.innerText("#problem"), message);
  }
});

test("markup in a scenario stays text, and a run without events takes every key", async (t) => {
  const markup = `</script><img src=x onerror=alert(1)>${"x".repeat(200)}`;
  const hash = linkTo({ file: markup, what: markup, text: `# ${markup}\ntitle "${markup}"\n# ${markup}\ncontrollers 1\n` });
  const page = await opened(t, "failure.html", { hash, width: 400 });
  assert.ok((await page.innerText("#title")).startsWith(markup));
  await page.focus("#lanes");
  assert.equal(await after_keys(page, "End", "Shift+ArrowRight", "ArrowDown", ..."nNvcCbBft+0"), 0);
  assert.ok(await page.evaluate(() => !document.images.length && document.documentElement.scrollWidth <= innerWidth));
});
