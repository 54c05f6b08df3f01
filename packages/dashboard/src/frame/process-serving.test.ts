import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import { gzipSync } from "node:zlib";
import { LabCluster, urlOf } from "@quorate/harness";

const MAX_GZIPPED_BYTES = 190_000;
const BROWSER = { headers: { Accept: "text/html,*/*" }, redirect: "manual" } as const;

describe("dashboard/frame/process-serving", () => {
  const cluster = new LabCluster({ mode: "spawned", size: 2 });
  let on: string;
  let off: string;
  before(async () => {
    const members = [await cluster.place(), await cluster.place()] as const;
    await Promise.all([cluster.boot(members[0]), cluster.boot(members[1], ["--dashboard=off"])]);
    await cluster.leader();
    on = urlOf(members[0].place.clientPort);
    off = urlOf(members[1].place.clientPort);
  });
  after(() => cluster.stop());

  it("sends a browser to the dashboard with a relative URL, and no other client", async () => {
    for (const response of [await fetch(`${on}/`, BROWSER), await fetch(`${on}/ui`, { redirect: "manual" })])
      assert.deepEqual([response.status, response.headers.get("location")], [302, "ui/"]);
    for (const response of [await fetch(`${on}/`), await fetch(`${on}/`, { ...BROWSER, method: "POST" })])
      assert.deepEqual([response.status, await response.text()], [404, "404 page not found\n"]);
  });

  it("serves nothing with --dashboard=off", async () => {
    for (const path of ["/", "/ui", "/ui/", "/ui/settings.json"])
      assert.equal((await fetch(off + path, BROWSER)).status, 404, path);
  });

  it("serves only its own files, and only to GET and HEAD", async () => {
    for (const path of ["/ui/nothing.js", "/ui/..%2fquorate.js", "/uix"])
      assert.equal((await fetch(on + path)).status, 404, path);
    assert.equal((await fetch(`${on}/ui/`, { method: "POST" })).status, 405);
    assert.equal((await fetch(`${on}/ui/`, { method: "HEAD" })).status, 200);
  });

  it("forbids framing and everything foreign or inline", async () => {
    const { headers } = await fetch(`${on}/ui/`);
    const policy = headers.get("content-security-policy") ?? "";
    assert.match(policy, /^default-src 'none'; .*frame-ancestors 'none'/);
    assert.doesNotMatch(policy, /unsafe|\*|data:|https?:/);
    assert.deepEqual([headers.get("x-frame-options"), headers.get("cache-control")], ["DENY", "no-cache"]);
  });

  it("loads at most 190 kB for the first page, compressed and cacheable", async (t) => {
    const page = await (await fetch(`${on}/ui/`)).text();
    const names = new Set(Array.from(page.matchAll(/"([\w-]+\.(?:js|css))"/g), ([, name]) => name));
    const named = [...names];
    assert.ok(named.length >= 3, page);
    let size = page.length;
    for (const name of names) {
      const response = await fetch(`${on}/ui/${name}`);
      assert.match(response.headers.get("cache-control") ?? "", /immutable/);
      const text = await response.text();
      // A member does not compress a shared chunk of less than 1 KiB.
      const isSmall = Buffer.byteLength(text) < 1024;
      assert.equal(response.headers.get("content-encoding"), isSmall ? null : "gzip", name);
      size += isSmall ? Buffer.byteLength(text) : gzipSync(text).length;
      for (const [, imported] of text.matchAll(/(?:from|import)"\.\/([\w-]+\.js)"/g)) names.add(imported);
    }
    assert.deepEqual([...names], named, "the page preloads what its script imports");
    t.diagnostic(`${size} bytes`);
    assert.ok(size <= MAX_GZIPPED_BYTES, `${size} bytes`);
    assert.ok(![...names].some((name) => name?.startsWith("playground")));
  });
});
