/** Embedded members, used as an application's tests would use them. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { describe, it } from "node:test";
import { get, LabClient, pairs, put } from "@quorate/harness";
import {
  ClusterService,
  KVService,
  LeaseService,
  newLeaseGrantRequest,
  newLeaseLeasesRequest,
  newMemberListRequest,
} from "@quorate/proto";
import { listenOnLoopback, tempFolder } from "@quorate/testkit";
import { startCluster, startMember } from "../embed.ts";

/** Runs `work` with a client of the endpoint. */
function asClient<T>(endpoint: string, work: (client: LabClient) => Promise<T>): Promise<T> {
  return LabClient.with(Number(endpoint.split(":").at(-1)), work);
}

async function write(endpoint: string, key: string, value: string): Promise<void> {
  await asClient(endpoint, (client) => client.ok(KVService.put, put(key, value)));
}

async function read(endpoint: string, key: string): Promise<string[]> {
  const { kvs } = await asClient(endpoint, (client) => client.ok(KVService.range, get(key)));
  return pairs(kvs);
}

describe("server/embed", () => {
  it("starts a member with no options, and leaves nothing when it is closed", async () => {
    const member = await startMember();
    assert.match(member.endpoint, /^127\.0\.0\.1:\d+$/);
    await write(member.endpoint, "a", "1");
    assert.deepEqual(await read(member.endpoint, "a"), ["a=1"]);
    assert.equal(existsSync(member.dataDir), true);
    await member.close();
    assert.deepEqual(await member.ended, { reason: "stopped" });
    assert.equal(existsSync(member.dataDir), false);
  });

  it("is reached by https where its certificate is generated", async () => {
    const member = await startMember({ flags: { "auto-tls": true, "peer-auto-tls": true } });
    assert.match(member.clientUrl, /^https:/);
    assert.match(member.peerUrl, /^https:/);
    await member.close();
  });

  it("keeps its data across a restart, and in a given directory", async () => {
    const folder = tempFolder();
    const first = await startMember({ dataDir: join(folder, "data") });
    await write(first.endpoint, "a", "1");
    await first.stop();
    await first.start();
    assert.deepEqual(await read(first.endpoint, "a"), ["a=1"]);
    await first.close();
    const second = await startMember({ dataDir: join(folder, "data") });
    assert.deepEqual(await read(second.endpoint, "a"), ["a=1"]);
    const { members } = await asClient(second.endpoint, (client) =>
      client.ok(ClusterService.memberList, newMemberListRequest()),
    );
    assert.deepEqual(
      members.map(({ peerURLs }) => peerURLs),
      [[second.peerUrl]],
    );
    await second.close();
  });

  it("is emptied between two tests", async (t) => {
    const member = await startMember();
    t.after(() => member.close());
    await asClient(member.endpoint, async (client) => {
      const { ID } = await client.ok(LeaseService.leaseGrant, newLeaseGrantRequest({ TTL: 100 }));
      for (let i = 0; i < 20; i++) await client.ok(KVService.put, put(`k/${i}`, "x", { lease: ID }));
      await client.ok(KVService.put, put("other", "x"));
      await member.clear();
      const { kvs, header } = await client.ok(KVService.range, get("\0", { rangeEnd: new Uint8Array(1) }));
      assert.deepEqual(pairs(kvs), []);
      assert.ok(Number(header?.revision) > 22, "revisions go on");
      assert.deepEqual((await client.ok(LeaseService.leaseLeases, newLeaseLeasesRequest())).leases, []);
    });
  });

  it("makes a cluster of three, whose members stop and come back", async () => {
    const cluster = await startCluster();
    try {
      const [one = "", two = "", three = ""] = cluster.endpoints;
      await write(one, "a", "1");
      assert.deepEqual(await read(three, "a"), ["a=1"]);
      await cluster.members[0]?.stop();
      await write(two, "a", "2");
      await cluster.members[0]?.start();
      assert.deepEqual(await read(one, "a"), ["a=2"]);
    } finally {
      await cluster.close();
    }
    for (const { dataDir } of cluster.members) assert.equal(existsSync(dataDir), false);
  });

  it("accepts flags, and reports invalid options", async (t) => {
    await assert.rejects(
      startMember({ flags: { "data-dir": "x" } }),
      /the flag data-dir is given by the option dataDir/,
    );
    await assert.rejects(startMember({ flags: { nope: 1 } }), /there is no flag "nope"/);
    await assert.rejects(startMember({ flags: { "heartbeat-interval": 0 } }), /--heartbeat-interval must be >0/);
    const member = await startMember({ flags: { "max-request-bytes": 1000 } });
    t.after(() => member.close());
    await assert.rejects(write(member.endpoint, "a", "x".repeat(2000)), /request is too large/);
  });

  it("takes undefined for the default, and refuses a bad value or an unknown option", async () => {
    for (const bad of [
      { dataDir: "" },
      { clientPort: 70_000 },
      { peerPort: 1.5 },
      { log: true },
      { flags: "x" },
      { name: 1 },
    ]) {
      const message = new RegExp(`^${Object.keys(bad)[0]} must be `);
      await assert.rejects(startMember(bad as never), { code: "BadOption", message });
    }
    await assert.rejects(startCluster({ size: 0 }), { code: "BadOption", message: /^size must be / });
    await assert.rejects(async () => (await startMember({ datadir: "x" })).close(), {
      code: "BadOption",
      message: 'startMember: unknown option "datadir"; did you mean "dataDir"?',
    });
    const options = { name: undefined, clientPort: undefined, flags: { "heartbeat-interval": undefined } };
    await (await startMember(options)).close();
  });

  it("fails if a given port is in use", async () => {
    const other = createServer();
    const port = await listenOnLoopback(other);
    await assert.rejects(startMember({ clientPort: port, peerPort: port }), { code: "ListenFailed" });
    await new Promise((done) => other.close(done));
  });

  it("logs to the callback, prints nothing, and lets the process exit with its directory removed", () => {
    const program = `
      import { startMember } from ${JSON.stringify(new URL("../embed.ts", import.meta.url).href)};
      const lines = [];
      const member = await startMember({ log: (line) => lines.push(JSON.parse(line).msg) });
      if (!lines.includes("ready to serve client requests")) throw new Error(lines.join());
      process.send?.(member.dataDir);
      console.log(member.dataDir);
      process.exit(7);`;
    const { status, stdout, stderr } = spawnSync(process.execPath, ["--input-type=module", "-e", program], {
      encoding: "utf8",
    });
    assert.deepEqual([status, stderr], [7, ""]);
    assert.match(stdout, /^\S+\n$/);
    assert.equal(existsSync(stdout.trim()), false);
  });
});
