// Prints the seconds from navigation until a report is ready in Chromium.
// usage: node open-page.mjs BROWSER_TOOLS URL
import { execSync } from "node:child_process";
import { createRequire } from "node:module";
import { join } from "node:path";

const [tools, url] = process.argv.slice(2);
const { chromium } = createRequire(join(tools, "package.json"))("playwright-core");
const browser = await chromium.launch({ executablePath: execSync("command -v chromium").toString().trim() });
try {
  const page = await browser.newPage();
  const start = performance.now();
  await page.goto(url, { waitUntil: "commit" });
  await page.waitForFunction(() => document.querySelector("body[data-ready]"));
  console.log((performance.now() - start) / 1000);
} finally {
  await browser.close();
}
