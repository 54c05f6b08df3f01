import assert from "node:assert/strict";
import { createServer, request } from "node:http";
import { createRequire } from "node:module";
import { after, before, describe, it } from "node:test";
import { gzipSync } from "node:zlib";
import { ETCD_RELEASES, LabCluster, urlOf } from "@quorate/harness";
import {
  examplesRunBy,
  findChromium,
  findInstalled,
  listenOnLoopback,
  NO_CHROMIUM,
  notInstalled,
} from "@quorate/testkit";
import { buildSync } from "esbuild";
import { TOURED } from "./client-tour.ts";

/** What is used of playwright-core, whose own types need those of the DOM. */
type Page = { goto(url: string, options: object): Promise<unknown>; evaluate(script: string): Promise<unknown> };
type Browser = { newPage(): Promise<Page>; close(): Promise<void> };

const MAX_GZIPPED_BYTES = 90_000;
const PATIENT = "timeoutMs: 60000, connectTimeoutMs: 60000";
const RELEASED = findInstalled("quorate-bb4a519/dist/quorate.js");
const SERVERS = [
  { name: "Quorate", program: undefined, skip: false },
  {
    name: "Quorate 0.7.0",
    program: [process.execPath, `${RELEASED}`],
    skip: !RELEASED && notInstalled("0.7.0", "releases"),
  },
  ...ETCD_RELEASES.map(({ minor, program, skip }) => ({ name: `etcd ${minor}`, program, skip })),
];

const contents = `export * from "quorate/client"; export { tour } from "./client-tour.ts";`;
const script = buildSync({
  stdin: { contents, resolveDir: import.meta.dirname },
  bundle: true,
  minify: true,
  platform: "browser",
  globalName: "quorate",
  write: false,
}).outputFiles[0]!.text;

describe("suites/install/node-browser: the bundle", () => {
  it("is small, and needs nothing of Node", () => {
    assert.ok(gzipSync(script).length < MAX_GZIPPED_BYTES, `${gzipSync(script).length} bytes`);
    assert.doesNotMatch(script, /"node:|\bprocess\.|\bBuffer\b/);
  });
});

describe("suites/install/node-browser", () => {
  if (findChromium() === undefined) return void it("all tests", { skip: NO_CHROMIUM });
  const clusters: LabCluster[] = [];
  let browser: Browser;
  let page: Page;
  let port: number;
  /** The header `hasleader` of the latest put through the reverse proxy. */
  let hasLeader: unknown;
  /** Set to break the browser's connection in place of the next response to a transaction. */
  let breaksConnection = false;
  // Serves the page, and forwards /v3/ and /etcd/v3/ to the member.
  const site = createServer((incoming, outgoing) => {
    const path = /^(?:\/etcd)?(\/v3\/.*)/.exec(incoming.url ?? "")?.[1];
    if (incoming.url === "/client.js") return void outgoing.end(script);
    if (path === undefined)
      return void outgoing.setHeader("Content-Type", "text/html").end('<script src="/client.js"></script>');
    const { method, headers } = incoming;
    if (path === "/v3/kv/put") hasLeader = headers["grpc-metadata-hasleader"];
    const forwarded = request({ host: "127.0.0.1", port, path, method, headers, agent: false }, (response) => {
      if (breaksConnection && path === "/v3/kv/txn") {
        breaksConnection = false;
        outgoing.destroy();
      } else response.pipe(outgoing.writeHead(response.statusCode ?? 502, response.headers));
    });
    incoming.pipe(forwarded.on("error", () => outgoing.destroy()));
    outgoing.on("close", () => forwarded.destroy());
  });

  async function start(flags: readonly string[], program?: readonly string[]): Promise<number> {
    const quick = ["--heartbeat-interval=20", "--election-timeout=200", ...flags];
    const cluster = await LabCluster.start({ mode: "spawned", size: 1, flags: quick, ...(program && { program }) });
    clusters.push(cluster);
    return cluster.members[0]!.place.clientPort;
  }

  function inPage(body: string): Promise<unknown> {
    return page.evaluate(`(async ({ connect, createClient, tour }) => { ${body} })(quorate)`);
  }

  before(async () => {
    const require = createRequire(import.meta.url);
    const { chromium } = require("playwright-core") as { chromium: { launch(options: object): Promise<Browser> } };
    browser = await chromium.launch({ ...findChromium() });
    port = await start(["--cors=loopback"]);
    page = await browser.newPage();
    await page.goto(urlOf(await listenOnLoopback(site)), { timeout: 0 });
  });
  after(async () => {
    await browser?.close();
    site.close();
    await Promise.all(clusters.map((cluster) => cluster.stop()));
  });

  it("uses the page's origin by default, and a path behind a reverse proxy", async () => {
    assert.equal(await inPage(`return tour(await connect({ ${PATIENT} }))`), TOURED);
    assert.equal(await inPage(`return tour(await connect({ ${PATIENT}, endpoints: "/etcd/" }))`), TOURED);
    assert.equal(hasLeader, "true");
  });

  it("applies a write once if the browser repeats it after a broken connection", { timeout: 60_000 }, async () => {
    breaksConnection = true;
    const result = await inPage(`const db = await connect({ ${PATIENT}, sync: false });
      const sums = [await db.increment("count"), await db.increment("count")];
      await db.close();
      return sums;`);
    assert.deepEqual([result, breaksConnection], [[1, 2], false]);
  });

  for (const { name, program, skip } of SERVERS) {
    it(`talks to ${name} at another origin`, { skip }, async () => {
      const endpoint = urlOf(program === undefined ? port : await start(["--cors=*"], program));
      const result = await inPage(`let hasLeader;
        const spy = (url, init) => {
          if (url.endsWith("/put")) hasLeader = "Grpc-Metadata-Hasleader" in init.headers;
          return fetch(url, init);
        };
        return [await tour(await connect({ ${PATIENT}, endpoints: "${endpoint}", fetch: spy })), hasLeader];`);
      assert.deepEqual(result, [TOURED, name.startsWith("Quorate")]);
    });
  }

  it("keeps a map current with the manual's EventSource", async () => {
    const [example] = examplesRunBy("suites/install/node-browser.test.ts");
    const result = await inPage(`const db = await connect({ ${PATIENT} });
      await db.put("config/old", "1");
      await db.put("config/kept", "2");
      ${example!.text.replace("2379", `${port}`)}
      await new Promise((resolve) => on("synced", resolve));
      const deleted = new Promise((resolve) => on("delete", resolve));
      await db.put("config/new", "3");
      await db.delete("config/old");
      await deleted;
      changes.close();
      await db.close();
      return Object.fromEntries(config);`);
    assert.deepEqual(result, { "config/kept": "2", "config/new": "3" });
  });

  it("refuses a sixth watch over HTTP/1.1, so that calls still get a connection", async () => {
    const result = await inPage(`const db = await connect({ ${PATIENT}, endpoints: "${urlOf(port)}" });
      const watches = Array.from({ length: 6 }, () => db.watch({ key: "key" }));
      const outcomes = await Promise.all(watches.map(({ ready }) => ready.then(() => "ready", ({ code }) => code)));
      await db.put("key", "value");
      watches[0].close();
      await db.watch({ key: "key" }).ready;
      await db.close();
      return outcomes.sort();`);
    assert.deepEqual(result, ["FailedPrecondition", ...Array(5).fill("ready")]);
  });

  it("points to --cors when the page's origin is not allowed", async () => {
    const endpoint = urlOf(await start([]));
    const problem = await inPage(`return new Promise((resolve) => {
        const db = createClient({ endpoints: "${endpoint}", onEndpointChange: ({ problem }) => {
          if (!problem.startsWith("no response")) db.close().then(() => resolve(problem));
        } });
      });`);
    assert.match(String(problem), /--cors allow http:\/\/127\.0\.0\.1:/);
  });
});
