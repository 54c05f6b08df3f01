/** Real clients stop in the middle of a long list, while the member removes or moves its rows. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { finished } from "node:stream/promises";
import { describe, it } from "node:test";
import {
  compactAll,
  deleteAll,
  getPrefix,
  LabClient,
  LabCluster,
  pairs,
  put,
  SERVER_MAIN,
  urlOf,
} from "@quorate/harness";
import { KVService, MaintenanceService } from "@quorate/proto";
import { findEtcdProgram, freePort, listenOnLoopback, skipWithoutEtcd, startCommand } from "@quorate/testkit";
import { release } from "../testing/node-release.ts";

const MB = 1_000_000;

async function filled(t, rows, bytes = MB) {
  const [member] = (await LabCluster.startFor(t, { mode: "spawned", size: 1 })).members;
  await member.ready();
  for (let i = 0; i < rows; i++) await member.client.ok(KVService.put, put(`k/${i}`, `${i}`.padEnd(bytes, "v")));
  return member;
}

/** Relays to a member, and stops once after a megabyte of responses. `stalled` gives a function to go on. */
async function stallingRelay(t, member) {
  const { promise: stalled, resolve } = Promise.withResolvers();
  let left = MB;
  const resumed = Promise.withResolvers();
  const serve = (near) => {
    const far = connect(member.place.clientPort, "127.0.0.1");
    for (const socket of [near, far]) socket.on("error", () => {}).on("close", () => [near.destroy(), far.destroy()]);
    t.after(() => near.destroy());
    near.pipe(far);
    far.on("data", (chunk) => {
      near.write(chunk);
      const hasPassed = left > 0 && left <= chunk.length;
      left -= chunk.length;
      if (!hasPassed) return;
      far.pause();
      resolve(() => resumed.resolve(far.resume()));
    });
  };
  // A client may give up the silent connection. Its next one must not read while the test is changing the keys.
  const server = createServer((near) => {
    near.on("error", () => {});
    if (left > 0) serve(near);
    else void resumed.promise.then(() => serve(near));
  });
  const port = await freePort();
  await listenOnLoopback(server, port);
  t.after(() => server.close());
  return { port, stalled };
}

describe("server/process-slow-lists", () => {
  it("finishes after a compaction and a defragmentation, which do not wait for it", async (t) => {
    const member = await filled(t, 40);
    const expected = pairs((await member.client.ok(KVService.range, getPrefix("k/"))).kvs);
    const { port, stalled } = await stallingRelay(t, member);
    const list = LabClient.with(port, (client) => client.ok(KVService.range, getPrefix("k/")));
    const resume = await stalled;
    await deleteAll(member.client);
    await member.client.ok(KVService.put, put("k/9", "new"));
    await compactAll(member.client);
    await member.client.ok(MaintenanceService.defragment, {});
    assert.ok((await member.status()).dbSize < MB);
    resume();
    assert.deepEqual(pairs((await list).kvs), expected);
  });

  it("does not keep the member from stopping", async (t) => {
    const member = await filled(t, 40);
    const { port, stalled } = await stallingRelay(t, member);
    const list = LabClient.with(port, (client) => client.call(KVService.range, getPrefix("k/")));
    const resume = await stalled;
    assert.equal((await member.stop()).signal, "SIGTERM");
    resume();
    assert.equal((await list).response, undefined);
  });

  const old = release("bb4a519");
  const skip = old.skip || skipWithoutEtcd();
  it("is read again by etcdctl, this release and 0.7.0 if too many of its rows are gone", { skip }, async (t) => {
    // The first page of our clients has 100 rows, and must be more than a member keeps for a slow list.
    const member = await filled(t, 100, 1.5 * MB);
    const lists = [];
    for (const [program, ...args] of [[findEtcdProgram("etcdctl")], [process.execPath, SERVER_MAIN], old.program]) {
      const { port, stalled } = await stallingRelay(t, member);
      const flags = [`--endpoints=${urlOf(port)}`, "--command-timeout=5m", "--keepalive-time=5m"];
      const { child, result } = startCommand(program, [...args, "get", "--prefix", "k/", ...flags], { timeoutMs: 0 });
      t.after(() => child.kill("SIGKILL"));
      lists.push({ result, resume: await stalled });
    }
    // A response of HTTP/1.0 ends with its connection, so only a reset tells its client that it is incomplete.
    const oldHttp = connect(member.place.clientPort, "127.0.0.1");
    oldHttp.write("GET /kv/k/?prefix HTTP/1.0\r\n\r\n");
    await once(oldHttp, "readable");
    await deleteAll(member.client);
    await member.client.ok(KVService.put, put("k/9", "new"));
    await compactAll(member.client);
    await assert.rejects(finished(oldHttp.resume()), { code: "ECONNRESET" });
    for (const { result, resume } of lists) {
      resume();
      const { stdout, stderr, exitCode } = await result;
      assert.deepEqual([stdout.slice(0, 100), exitCode], ["k/9\nnew\n", 0], stderr);
    }
  });
});
