/**
 * `npm run bench -- keys [COUNT]`: the time from opening a link until the tree shows its rows, with a million keys in
 * each of three shapes. Each load is in a new browser profile. It fails if a median is a second or more.
 */
import { connect, op } from "@quorate/client";
import { LabCluster } from "@quorate/harness";
import { findChromium } from "@quorate/testkit";
import { type Browser, chromium } from "playwright-core";

type Shape = { readonly keyOf: (i: number) => string; readonly query: string; readonly rows: string };

const COUNT = Number(process.argv[2] ?? 1_000_000);
const LOADS = 5;
const LIMIT_MS = 1_000;
const WRITERS = 16;
const KEYS_PER_WRITE = 125;
const hash = (i: number): string => (Math.imul(i, 0x9e3779b1) >>> 0).toString(16).padStart(8, "0");
const deep = (i: number): string => `deep/${[...String(i).padStart(6, "0")].join("/")}`;

const SHAPES: Readonly<Record<string, Shape>> = {
  "one folder": { keyOf: (i) => `flat/${hash(i)}`, query: "folder=flat/", rows: ".keys-row-later" },
  "1,000 folders": { keyOf: (i) => `many/${hash(i % 1_000)}/${i}`, query: "folder=many/", rows: ".keys-row-later" },
  "7 levels": { keyOf: deep, query: `key=${deep(COUNT - 1)}`, rows: '.keys-row-key[aria-selected="true"]' },
};

async function fill(url: string, { keyOf }: Shape): Promise<void> {
  const db = await connect({ endpoints: url, timeoutMs: 60_000 });
  let next = 0;
  const write = async (): Promise<void> => {
    while (next < COUNT) {
      const length = Math.min(KEYS_PER_WRITE, COUNT - next);
      await db.txn({ success: Array.from({ length }, () => op.put(keyOf(next++), "value")) });
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, write));
  await db.close();
}

async function loadMs(browser: Browser, url: string, { query, rows }: Shape): Promise<number> {
  // Playwright evaluates the condition below, which the page's policy would forbid.
  const page = await browser.newPage({ bypassCSP: true });
  await page.goto(`${url}/ui/#/keys?${query}`, { waitUntil: "commit" });
  const shown = await page.waitForFunction(`document.querySelector(${JSON.stringify(rows)}) && performance.now()`);
  const ms = Math.round(Number(await shown.jsonValue()));
  await page.close();
  return ms;
}

const browser = await chromium.launch(findChromium());
const cluster = await LabCluster.start({ mode: "spawned", size: 1 });
try {
  const url = cluster.members[0]!.clientUrl;
  for (const [name, shape] of Object.entries(SHAPES)) {
    await fill(url, shape);
    const times: number[] = [];
    while (times.length < LOADS) times.push(await loadMs(browser, url, shape));
    const median = times.toSorted((a, b) => a - b)[LOADS >> 1]!;
    process.stdout.write(`${COUNT} keys in ${name}: ${median} ms (${times.join(", ")})\n`);
    if (median >= LIMIT_MS) process.exitCode = 1;
  }
} finally {
  await Promise.all([browser.close(), cluster.stop()]);
}
