// The layout and the marks of the timeline. `.ci/browser` writes the pages.
/* global by, drawTimeline, run, selected, timeline, zoom */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import test from "node:test";
import { after_keys, opened, reportOf } from "./chromium.mjs";

const STARTED = "controllers 1 2 3\nstart-time 0s\nformat all\nstart all\nrun 3s\n";

/** The texts that the timeline draws. Its SVG export has the same content as its canvas. */
const drawnTexts = (page) => page.evaluate(() => {
  const picture = new DOMParser().parseFromString(timeline.picture(selected), "image/svg+xml");
  return [...picture.querySelectorAll("text")].map((one) => ({ text: one.textContent, y: Number(one.getAttribute("y")), fill: one.getAttribute("fill") }));
});

/** The number of reddish pixels in the timeline, and of visible elements with reddish text or ground. */
const redCount = (page) => page.evaluate(() => {
  const isRed = (red, green, blue, alpha = 255) => alpha > 100 && red - Math.max(green, blue) > 25 && Math.abs(green - blue) < (red - Math.min(green, blue)) * 0.55;
  let count = 0;
  for (const canvas of [by("map"), by("lanes")]) {
    const { data } = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height);
    const isRedAt = (at) => isRed(data[at], data[at + 1], data[at + 2], data[at + 3]);
    // A single pixel can be a blend where a purple line crosses a yellow band.
    for (let at = 4; at < data.length; at += 4) count += isRedAt(at) && isRedAt(at - 4);
  }
  const isColouredRed = (one) => ["color", "backgroundColor"].some((name) => isRed(...getComputedStyle(one)[name].match(/[\d.]+/g).slice(0, 3).map(Number)));
  return count + [...document.querySelectorAll("main *")].filter((one) => one.checkVisibility() && isColouredRed(one)).length;
});

/** Whether the element is wholly on the screen, and nothing covers its middle. */
const isInView = (page, selector) => page.locator(selector).evaluate((one) => {
  const { top, bottom, left, right } = one.getBoundingClientRect();
  return top >= -1 && bottom <= innerHeight + 1 && one.contains(document.elementFromPoint((left + Math.min(right, innerWidth)) / 2, (top + bottom) / 2));
});

for (const [width, height] of [[1280, 720], [400, 800]]) {
  test(`${width} pixels: the lanes and the state of the nodes stay in view together`, async (t) => {
    for (const name of ["failure.html", "upgrade.html", "explore.html", "matrix.html"]) {
      const page = await opened(t, name, { hash: "#run=0", width, height });
      await page.evaluate(() => by("map").scrollIntoView());
      await page.focus("#lanes");
      const seen = new Set();
      for (const key of ["ArrowRight", "Home", "End"]) {
        await after_keys(page, key);
        seen.add(await page.innerText("#nodes"));
        for (const part of ["#lanes", "#nodes tr:has(th:text-is('controller'))", "#now", "#forth"]) assert.ok(await isInView(page, part), `${name}: ${part}`);
      }
      assert.ok(seen.size > 1, "the state follows the steps");
      assert.equal(await page.isVisible("#glance"), width > 900);
      await page.evaluate(() => by("metadata").scrollIntoView());
      await after_keys(page);
      assert.ok(await isInView(page, "#lanes"), `${name}: the lanes are pinned`);
      assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), `${name} is wider than the screen`);
    }
  });
}

test("a link to an event brings the timeline into view", async (t) => {
  // The timeline is pinned only on the higher screen.
  for (const [height, links] of [[800, [".why .link"]], [420, ["#story .links .link", "#difference .link"]]]) {
    const page = await opened(t, "failure.html", { width: 400, height });
    for (const link of links) {
      await page.locator(link).first().evaluate((one) => one.scrollIntoView({ block: "end" }));
      assert.ok(!(await isInView(page, "#lanes")), link);
      await page.locator(link).first().click();
      await after_keys(page);
      assert.ok(await isInView(page, "#lanes"), link);
    }
  }
});

test("Zoom out undoes Zoom in", async (t) => {
  const page = await opened(t, "failure.html"), share = () => page.evaluate(() => timeline.span / timeline.axis.length);
  await page.dblclick("#closer");
  assert.equal(await share(), 0.25);
  await page.click("#farther");
  assert.equal(await share(), 0.5);
});

test("the picture of a comparison has both runs, and only valid coordinates", async (t) => {
  const page = await opened(t, "failure.html", { hash: "#run=0&other=1" });
  assert.ok(await page.evaluate(() => run.cause.some((place) => !run.events[place][1])), "a cause has no lane");
  const [download] = await Promise.all([page.waitForEvent("download"), page.selectOption("#export", "picture")]);
  const picture = readFileSync(await download.path(), "utf8");
  assert.doesNotMatch(picture, /NaN|undefined|Infinity/);
  const { lanes, height } = await page.evaluate((text) => {
    const svg = document.body.appendChild(new DOMParser().parseFromString(text, "image/svg+xml").documentElement), box = svg.getBoundingClientRect();
    const names = [...svg.querySelectorAll("text")].filter((one) => one.textContent === "node 3");
    return { lanes: names.map((one) => one.getBoundingClientRect().bottom - box.top), height: box.height };
  }, picture);
  assert.ok(lanes.length === 2 && lanes[0] + 200 < lanes[1] && lanes[1] < height, `${lanes} in ${height}`);
});

test("the pinned timeline lets the page scroll, and gives way on a low screen", async (t) => {
  const page = await opened(t, "upgrade.html"), isZoomed = () => timeline.span < timeline.axis.length;
  await page.evaluate(() => by("map").scrollIntoView());
  await page.hover("#lanes");
  const top = await page.evaluate(() => scrollY);
  await page.mouse.wheel(0, -50);
  await page.waitForFunction((old) => scrollY < old, top, { timeout: 10_000 });
  assert.ok(!(await page.evaluate(isZoomed)));
  await page.keyboard.down("Control");
  await page.mouse.wheel(0, -50);
  await page.keyboard.up("Control");
  await page.waitForFunction(isZoomed);
  await page.setViewportSize({ width: 800, height: 400 });
  await page.waitForFunction(() => getComputedStyle(by("time")).position === "static");
});

test("the lanes mark the phases and the release changes of a rehearsal", async (t) => {
  const page = await opened(t, "upgrade.html");
  const texts = (await drawnTexts(page)).map(({ text }) => text);
  const phases = texts.filter((text) => /^(start on |upgrade to |upgrade-feature)/.test(text)).slice(0, 4);
  assert.deepEqual(phases.map((text) => text.replace(/ metadata.*/, "")), ["start on 3.9.2", "upgrade to 4.0.2", "upgrade to 4.4.0", "upgrade-feature"]);
  await page.setViewportSize({ width: 400, height: 800 });
  await page.evaluate(() => drawTimeline());
  const narrow = await drawnTexts(page), laneTop = narrow.find(({ text }) => text === "node 1").y;
  for (const release of ["4.0.2", "4.4.0"]) {
    assert.equal(texts.filter((text) => text.endsWith(`→ ${release}`)).length, 3, release);
    assert.equal(narrow.filter(({ text, y }) => y > laneTop && text.endsWith(release)).length, 3, release);
  }
});

test("a downgrade at which the node refuses to start is marked, too", async (t) => {
  const texts = (await drawnTexts(await opened(t, "rehearsal.html"))).map(({ text }) => text);
  assert.ok(texts.includes("downgrade to 3.9.2") && texts.some((text) => /^(4\.3\.1 )?→ 3\.9\.2$/.test(text)), texts.join("; "));
});

for (const colorScheme of ["light", "dark"]) {
  test(`${colorScheme}: a run without faults has no red`, async (t) => {
    assert.equal(await redCount(await opened(t, "upgrade.html", { colorScheme })), 0);
    const everyHue = reportOf(`${STARTED}repeat 8\nrestart leader\nrun until active within 20s\nend\nstop 3\nrun 1s\n`);
    assert.equal(await redCount(await opened(t, everyHue, { colorScheme })), 0);
    assert.ok(await redCount(await opened(t, "failure.html", { hash: "#run=0", colorScheme })) > 100);
  });
}

test("a kill is red, and a clean stop is not", async (t) => {
  // Without followers the leader cannot hand over, so the stop ends with a kill.
  const page = await opened(t, reportOf(`${STARTED}stop followers\nstop leader within 10ms\nwipe 1\nstart 2\nrun 1s\ncrash all\nwipe 2\nwipe 3\n`));
  const exits = (await drawnTexts(page)).filter(({ text }) => /^[✕■]/.test(text));
  assert.deepEqual(exits.map(({ text }) => text[0]), ["■", "■", "✕", "✕"]);
  assert.notEqual(exits[0].fill, exits[2].fill);
});

test("the time axis repeats no label", async (t) => {
  for (const name of ["matrix.html", "failure.html", "upgrade.html", "explore.html"]) {
    const page = await opened(t, name, { hash: "#run=0" });
    for (const [width, scale] of [[1280, "story"], [1280, "time"], [400, "events"]]) {
      await page.setViewportSize({ width, height: 800 });
      await page.selectOption("#scale", scale);
      for (const factor of [1, 0.05, 1e-6]) {
        await page.evaluate((one) => zoom(one), factor);
        const labels = (await drawnTexts(page)).map(({ text }) => text).filter((text) => /^[\d.]+ s$/.test(text));
        assert.ok(labels.length > 0);
        assert.deepEqual(labels, [...new Set(labels)], `${name}, ${width} pixels, ${scale}, zoom ${factor}`);
      }
    }
  }
});

const BROKERS = "version 5\nenvironment ideal\ncontrollers 1 2 3\nbrokers 11 12\nformat all\nstart all\nrun until stable\n";

test("a dense timeline hides routine arrows until one zooms in, and says so", async (t) => {
  const page = await opened(t, reportOf(`${BROKERS}run 3min\n`));
  const hasHint = () => page.isVisible("#dense");
  // Only heartbeats and other requests to the controller are dotted.
  const dottedCount = () => page.evaluate(() => /<path d="([^"]*)"[^>]*stroke-dasharray="2 2"/.exec(timeline.picture(selected))?.[1].split("M").length ?? 0);
  const showEnd = (share) => page.evaluate((one) => { timeline.whole(); zoom(one, timeline.axis.length); }, share);
  await page.selectOption("#scale", "time");
  await showEnd(0.9);
  assert.deepEqual([await hasHint(), await dottedCount()], [true, 0]);
  await showEnd(0.05);
  assert.ok(!(await hasHint()) && await dottedCount() > 0);
});

test("errors, fencing and restarts are visible without a change of the filter", async (t) => {
  const page = await opened(t, reportOf(`${BROKERS}crash 11\nrun until stable\nwipe 11\nformat 11 cluster-id AAAAAAAAAAAAAAAAAAAABw\nstart 11\nrun 1s\n`));
  assert.ok((await drawnTexts(page)).some(({ text }) => text === "fenced"));
  for (const text of ["fetch-response from node 1: INCONSISTENT_CLUSTER_ID", "broker 11 is fenced", "node 11 restarts on"]) {
    await page.fill("#search", text);
    assert.ok((await page.textContent("#rows")).includes(text), text);
    assert.equal(await page.inputValue("#least"), "1");
  }
});
