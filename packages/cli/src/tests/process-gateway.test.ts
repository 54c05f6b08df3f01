import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, it } from "node:test";
import { get, LabClient, pairs, put, SERVER_MAIN, spawnMember, suiteCluster } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { freePort, waitUntil } from "@quorate/testkit";

const WITHIN_MS = 60_000;

describe("cli/process-gateway", () => {
  const cluster = suiteCluster({ mode: "inside", size: 3 });

  it("serves clients while any member does, and exits on a signal", async () => {
    const port = await freePort();
    const log = join(cluster.root, "gateway.log");
    const endpoints = cluster.members.map(({ place }) => `127.0.0.1:${place.clientPort}`).join(",");
    const program = [process.execPath, SERVER_MAIN, "gateway", "start"];
    const flags = [`--endpoints=${endpoints}`, `--listen-addr=127.0.0.1:${port}`, "--retry-delay=1h"];
    const gateway = spawnMember(flags, log, program);
    await waitUntil("the gateway serves", WITHIN_MS, () => {
      const text = gateway.output();
      if (gateway.child.exitCode !== null) throw new Error(text);
      return text.includes("ready to proxy client requests") || undefined;
    });
    const client = new LabClient(port);
    await client.ok(KVService.put, put("a", "1"));
    await cluster.members[0]?.stop();
    for (let i = 1; i < cluster.members.length; i++) {
      const other = new LabClient(port);
      const { kvs } = await other.ok(KVService.range, get("a", { serializable: true }));
      assert.deepEqual(pairs(kvs), ["a=1"]);
      other.close();
    }
    client.close();
    gateway.child.kill("SIGTERM");
    assert.deepEqual(await gateway.exited, { code: null, signal: "SIGTERM" });
  });

  it("refuses to forward connections to itself", async () => {
    const port = await freePort();
    const log = join(cluster.root, "loop.log");
    const flags = [`--endpoints=localhost:${port}`, `--listen-addr=127.0.0.1:${port}`];
    const gateway = spawnMember(flags, log, [process.execPath, SERVER_MAIN, "gateway", "start"]);
    assert.deepEqual(await gateway.exited, { code: 1, signal: null });
    assert.match(gateway.output(), /Error: the endpoint localhost:\d+ is the address that the gateway listens on/);
  });
});
