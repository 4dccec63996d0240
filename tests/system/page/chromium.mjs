// Starts Chromium for the tests of a file. PAGES is the folder with the pages that `.ci/browser` has written.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { after } from "node:test";

const { PAGES, TOOLS, CHROMIUM, KRAFTSIM } = process.env;
const { chromium } = createRequire(join(TOOLS, "package.json"))("playwright-core");
const browser = await chromium.launch({ executablePath: CHROMIUM });
after(() => browser.close());

// A new tab costs more than most tests, so later tests reuse the tabs of earlier ones. The page stores nothing in the browser.
const idle = [];

async function newTab() {
  const context = await browser.newContext(), page = await context.newPage();
  page.session = await context.newCDPSession(page);
  page.on("pageerror", (error) => page.errors.push(error.stack));
  page.on("console", (message) => { if (message.type() === "error") page.errors.push(message.text()); });
  return page;
}

// Opens a page. Any error on its console fails the test.
export async function opened(t, name, { hash = "", width = 1280, height = 900, ready = "body[data-ready]", colorScheme = "light" } = {}) {
  const page = idle.pop() ?? await newTab();
  page.errors = [];
  await page.setViewportSize({ width, height });
  await page.emulateMedia({ media: null, colorScheme });
  await page.session.send("Performance.enable", { timeDomain: "threadTicks" });
  t.after(async () => {
    await page.session.send("Performance.disable");
    await page.goto("about:blank");
    assert.deepEqual(page.errors, []);
    idle.push(page);
  });
  await page.goto(name.startsWith("file:") ? name : `file://${join(PAGES, name)}${hash}`, { waitUntil: "commit" });
  await page.waitForFunction((wanted) => document.querySelector(wanted), ready);
  return page;
}

// Writes the report of `kraftsim run` for a scenario, and returns its URL.
export function reportOf(text, ...options) {
  const cwd = mkdtempSync(join(PAGES, "report-"));
  writeFileSync(join(cwd, "given.scenario"), text);
  const { status, stderr } = spawnSync(KRAFTSIM, ["run", "given.scenario", "--report", "report.html", ...options], { cwd, encoding: "utf8" });
  // A run without a verdict has the status 2, and a report.
  assert.ok(status === 0 || status === 1 || (status === 2 && stderr === ""), stderr);
  return `file://${join(cwd, "report.html")}`;
}

// The selected event after some keys, when the screen has followed.
export async function after_keys(page, ...keys) {
  for (const key of keys) await page.keyboard.press(key);
  return page.evaluate(() => new Promise((done) => { requestAnimationFrame(() => requestAnimationFrame(() => done(selected))); }));
}
