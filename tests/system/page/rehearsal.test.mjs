// The report of a rehearsal in a browser. `.ci/browser` writes the pages.
/* global batchDetails, by, go, render, run, statesAt */
import assert from "node:assert/strict";
import test from "node:test";
import { inflateRawSync } from "node:zlib";
import { opened } from "./chromium.mjs";

test("a failed rehearsal has its verdict on top, and no tick", async (t) => {
  const ticks = async (page) => (await page.locator(".good, .passed").count()) + (await page.innerText("body")).split("✓").length - 1;
  const page = await opened(t, "rehearsal.html");
  const headline = await page.innerText("body > #result.failed:first-child > h1");
  assert.ok((await page.title()).startsWith(headline), headline);
  assert.match(await page.innerText("#omissions"), /masked/);
  assert.match(await page.innerText("#now"), /node 1 does not start/);
  assert.equal(await ticks(page), 0);
  assert.notEqual(await ticks(await opened(t, "state-4.html")), 0);
});

test("healthy files have no red, and the summary of a batch names its metadata.version", async (t) => {
  const page = await opened(t, "upgrade.html");
  const { texts, redCount, summaries } = await page.evaluate(() => {
    const last = run.events.length - 1, found = { texts: [], redCount: 0 };
    go(last);
    render();
    by("files").querySelector("[data-key='node 1']").click();
    for (const path of statesAt(run, last).get(1).files.keys()) {
      [...by("files").querySelectorAll("button")].find((one) => one.dataset.key === path).click();
      found.texts.push(by("files").textContent);
      found.redCount += by("files").querySelectorAll(".bad").length;
    }
    const deciding = [...run.batches.keys()].filter((batch) => run.batches[batch].slice(3).some((text) => text.includes("metadata.version")));
    const summaries = deciding.map((batch) => batchDetails(run, batch, 0, false).textContent);
    return { ...found, summaries };
  });
  assert.equal(redCount, 0);
  assert.match(texts.join("\n"), /\.snapshot \d+ bytesbyte 0: \d+ bytes of binary data/);
  assert.ok(summaries.some((text) => /and \d+ more$/.test(text)), summaries.join("\n"));
  for (const summary of summaries) assert.match(summary, /metadata\.version/);
});

test("a share link holds secrets only with --show-secrets", async (t) => {
  for (const [name, expected] of [["rehearsal.html", false], ["rehearsal-secrets.html", true]]) {
    const page = await opened(t, name);
    // A build without the simulator hides the button.
    await page.dispatchEvent("#share", "click");
    await page.waitForURL(/#scenario=/);
    const { files } = JSON.parse(inflateRawSync(Buffer.from(/#scenario=([^&]+)/.exec(page.url())[1], "base64url")));
    assert.equal(Object.values(files).flat().some(([, content]) => atob(content).includes("DUMMYSALT")), expected, name);
  }
});
