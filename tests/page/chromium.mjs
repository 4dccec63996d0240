// Starts Chromium for the tests of a file. PAGES is the folder with the pages that `.ci/browser` has written.
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { join } from "node:path";
import { after } from "node:test";

const { PAGES, TOOLS, CHROMIUM } = process.env;
const { chromium } = createRequire(join(TOOLS, "package.json"))("playwright-core");
const browser = await chromium.launch({ executablePath: CHROMIUM });
after(() => browser.close());

// Opens a page. Any error on its console fails the test.
export async function opened(t, name, { hash = "", width = 1280, ready = "body[data-ready]", ...options } = {}) {
  const context = await browser.newContext({ viewport: { width, height: 900 }, ...options });
  const page = await context.newPage(), errors = [];
  page.session = await context.newCDPSession(page);
  await page.session.send("Performance.enable", { timeDomain: "threadTicks" });
  page.on("pageerror", (error) => errors.push(error.stack));
  page.on("console", (message) => { if (message.type() === "error") errors.push(message.text()); });
  t.after(async () => {
    await context.close();
    assert.deepEqual(errors, []);
  });
  await page.goto(name.startsWith("file:") ? name : `file://${join(PAGES, name)}${hash}`, { waitUntil: "commit" });
  await page.waitForFunction((wanted) => document.querySelector(wanted), ready);
  return page;
}

// The selected event after some keys, when the screen has followed.
export async function after_keys(page, ...keys) {
  for (const key of keys) await page.keyboard.press(key);
  return page.evaluate(() => new Promise((done) => { requestAnimationFrame(() => requestAnimationFrame(() => done(selected))); }));
}
