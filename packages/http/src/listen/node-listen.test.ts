import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { parseUrls } from "@quorate/flags";
import { tempFolder } from "@quorate/testkit";
import { bindAddress } from "@quorate/tls";
import { checkPortsFree, listenOn, uniqueUrls } from "./node-listen.ts";

const hasIpv6 = Object.values(networkInterfaces()).some((found) => found?.some(({ address }) => address === "::1"));

/** Whether a server that listens on the host `listened` accepts a connection to `asked`. */
async function answers(t: TestContext, listened: string, asked: string): Promise<boolean> {
  const parsed = parseUrls(`http://${listened}:0`);
  assert.ok("value" in parsed);
  const server = createServer((socket) => socket.end());
  t.after(() => server.close());
  const port = await listenOn(server, parsed.value[0]!);
  assert.equal((server.address() as AddressInfo).port, port);
  const socket = connect(port, asked);
  t.after(() => socket.destroy());
  return once(socket, "connect").then(
    () => true,
    () => false,
  );
}

describe("http/listen/node-listen", () => {
  it("listens on 127.0.0.1 for localhost, whatever else the name resolves to", async (t) => {
    assert.equal(await bindAddress("localhost"), "127.0.0.1");
    assert.equal(await answers(t, "localhost", "127.0.0.1"), true);
  });

  it("listens on both address families for 0.0.0.0 and for [::]", {
    skip: hasIpv6 ? false : "there is no IPv6 here",
  }, async (t) => {
    for (const all of ["0.0.0.0", "[::]"]) {
      for (const asked of ["127.0.0.1", "::1"]) assert.equal(await answers(t, all, asked), true);
    }
    assert.equal(await answers(t, "127.0.0.1", "::1"), false);
  });

  it("replaces the stale socket of an exited process, and no other file", async () => {
    const folder = tempFolder();
    const path = join(folder, "a.sock");
    const parsed = parseUrls(`unix://${path}`);
    assert.ok("value" in parsed);
    const [url] = parsed.value;
    const script = `require("net").createServer().listen(${JSON.stringify(path)}, () => process.kill(process.pid, "SIGKILL"))`;
    spawnSync(process.execPath, ["-e", script]);
    assert.ok(existsSync(path));
    const server = createServer((socket) => socket.end());
    await listenOn(server, url!);
    await assert.rejects(checkPortsFree([url!]), { code: "ListenFailed", message: /^listen unix .*EADDRINUSE/ });
    const socket = connect(path);
    await once(socket, "connect");
    socket.destroy();
    await new Promise((done) => server.close(done));
    assert.equal(existsSync(path), false);
    writeFileSync(path, "a file");
    await assert.rejects(checkPortsFree([url!]), { code: "ListenFailed", message: /is not a socket/ });
    assert.equal(readFileSync(path, "utf8"), "a file");
  });

  it("deduplicates URLs", () => {
    const parsed = parseUrls("http://127.0.0.1:1,http://127.0.0.1:1,http://127.0.0.1:2");
    assert.ok("value" in parsed);
    assert.deepEqual(
      uniqueUrls(parsed.value).map(({ port }) => port),
      [1, 2],
    );
  });
});
