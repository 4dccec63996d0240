// The report of a rehearsal in a browser. `.ci/browser` writes the pages.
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
  assert.equal(await ticks(page), 0);
  assert.notEqual(await ticks(await opened(t, "state-4.html")), 0);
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
