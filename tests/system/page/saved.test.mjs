// A scenario that the page saves repeats its run in an empty folder. Where no file can, the page says what to do instead.
/* global ABOUT, by, commandOf, goOn, render, run, RUNS, Simulator */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import test from "node:test";
import { opened, reportOf } from "./chromium.mjs";

const { PAGES, KRAFTSIM } = process.env;
const STARTED = "controllers 1 2 3\nstart-time 0s\nformat all\nstart all\nrun 4s\n";

function resultOf(cwd, ...words) {
  const { status, stdout, stderr } = spawnSync(KRAFTSIM, [...words, "--json"], { cwd, encoding: "utf8" });
  return { status, hash: JSON.parse(stdout || "{}").scenarios?.[0]?.hash ?? stderr };
}

/** Saves the scenario of the open run, checks it with `kraftsim run`, and returns its text. */
async function checkSaved(page) {
  const folder = mkdtempSync(join(PAGES, "saved-"));
  const [download] = await Promise.all([page.waitForEvent("download"), page.selectOption("#export", "scenario")]);
  const name = download.suggestedFilename();
  await download.saveAs(join(folder, name));
  assert.deepEqual(resultOf(folder, "run", name), await page.evaluate(() => ({ status: run.held ? 0 : 1, hash: run.hash })));
  return readFileSync(join(folder, name), "utf8");
}

/** Checks that the page offers no scenario file, and returns the commands of its advice. */
async function checkRefused(page, reason) {
  assert.ok(await page.evaluate(() => by("export").querySelector("[value=scenario]").disabled), "the menu offers the file");
  assert.equal(await page.locator("button", { hasText: /^Save/ }).count(), 0);
  assert.match(await page.innerText("#verdict"), reason);
  return page.locator("#saving code").allTextContents();
}

test("the scenarios of run, explore and matrix repeat their runs", async (t) => {
  for (const name of ["failure.html", "explore.html", "matrix.html"]) {
    const page = await opened(t, name, { hash: "#run=0" });
    await checkSaved(page);
    await page.evaluate(() => open(RUNS.length - 1).then(render));
    await checkSaved(page);
  }
});

test("the file includes the options of the run", async (t) => {
  assert.match(await checkSaved(await opened(t, "planted.html")), /^try with KAFKA-20839$/m);
  const bug = readFileSync("simulations/museum/KAFKA-20839.scenario", "utf8");
  await checkSaved(await opened(t, reportOf(bug, "--without", "KAFKA-20839")));
  await checkSaved(await opened(t, reportOf(`version 1\nseed 3\n${STARTED}`, "--seed", "9", "--wire", "on")));
  await checkSaved(await opened(t, reportOf(`${STARTED}upgrade 1 to 4.3.1\nrun 3s\n`, "--kafka", "kip-1170")));
});

test("a scenario with wrong output fails again", async (t) => {
  const page = await opened(t, reportOf(`${STARTED}| node 7 leads epoch 1\n`));
  assert.match(await page.innerText("#verdict"), /the output differs/);
  await checkSaved(page);
});

test("a file has no secret, and is offered only if it runs without them", async (t) => {
  const secrets = 'set ssl.key.password hunter2  # a comment\nset 1 ssl.keystore.password "two hunter2"\n';
  assert.doesNotMatch(await checkSaved(await opened(t, reportOf(STARTED.replace("format", `${secrets}format`)))), /hunter2/);
  assert.doesNotMatch(await checkSaved(await opened(t, reportOf(`title "With ssl.key.password hunter2"\n${STARTED}`))), /hunter2/);
  // The value of a request is a part of the run.
  const broken = `${STARTED}alter-config cluster set ssl.key.password hunter2\nrun 1s\n`;
  assert.deepEqual(await checkRefused(await opened(t, reportOf(broken)), /secrets masked/), ["kraftsim run --trace given.scenario"]);
  await checkSaved(await opened(t, reportOf(broken, "--show-secrets")));
});

test("a scenario that loads files is not offered", async (t) => {
  const data = resolve("simulations/upgrades/three-controllers/node-1/data");
  const page = await opened(t, reportOf(`controllers 1\nload 1 from "${data}"\nstart 1\nrun 1s\n`));
  assert.deepEqual(await checkRefused(page, /loads files/), ["kraftsim run --trace given.scenario"]);
});

test("the advice of a rehearsal leads to a scenario that repeats the run", async (t) => {
  const page = await opened(t, "upgrade.html"), folder = join(mkdtempSync(join(PAGES, "saved-")), "written");
  const [write, repeat] = (await checkRefused(page, /loads files/)).map((command) => command.split(" ").slice(1).map((word) => word.replace(/^DIR/, folder)));
  assert.equal(spawnSync(KRAFTSIM, write).status, 0);
  assert.deepEqual(resultOf(".", ...repeat), { status: 0, hash: await page.evaluate(() => run.hash) });
});

test("a run that was changed in the page is saved with its changes", async (t) => {
  const page = await opened(t, "failure.html", { hash: "#run=0" });
  if (!(await page.evaluate(() => Simulator.isHere()))) return t.skip("this build has no simulator in its pages");
  await page.fill("#whatif", "crash 3");
  await page.evaluate(() => goOn());
  assert.match(await checkSaved(page), /crash 3/);
  await page.selectOption("#release", "4.4.0");
  await page.click("#again");
  await page.waitForFunction(() => run.choices.release && !document.body.dataset.busy);
  // A simulator module from an older build cannot write the release into the file.
  if (await page.evaluate(() => "saved" in run)) await checkSaved(page); else await checkRefused(page, /depends on options/);
});

test("every command that a report prints is accepted", async (t) => {
  const commands = new Set();
  for (const name of ["museum.html", "hazards.html", "planted.html"]) {
    const page = await opened(t, name);
    const printed = await page.evaluate(() => [...document.querySelectorAll("#result code, #verdict code")].map((code) => code.textContent));
    const repeated = await page.evaluate(() => (ABOUT.made_by ? [] : RUNS.map((entry) => commandOf(entry))));
    for (const command of [...printed, ...repeated]) if (/^kraftsim /.test(command) && !/ (NAME|DIR|BUG)\b/.test(command)) commands.add(command);
  }
  assert.ok(commands.size > 60, `${commands.size} commands`);
  for (const command of commands) {
    const quick = command.replace(/^kraftsim explore (?!.*--no-failures)/, "$&--no-failures ").replace(/^kraftsim/, '"$0"');
    const { status, stderr } = spawnSync("bash", ["-c", quick, KRAFTSIM], { encoding: "utf8", stdio: ["ignore", "ignore", "pipe"] });
    assert.ok(status === 0 || status === 1, `${command}: ${stderr}`);
  }
});
