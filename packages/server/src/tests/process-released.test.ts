/**
 * What released versions stored opens in this one, whole: the keys, their history, the leases, and the cluster that
 * they belong to.
 */
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { get, getPrefix, LabMember, newPlace, put } from "@quorate/harness";
import {
  type KeyValue,
  KVService,
  LeaseService,
  MaintenanceService,
  newHashKVRequest,
  newLeaseTimeToLiveRequest,
} from "@quorate/proto";
import { canListen, freePort, releasedVersions, tempFolder, unpackReleased, waitUntil } from "@quorate/testkit";

/** A connection of another test may hold a stored port, until a minute after it has closed. */
const PORT_WAIT_MS = 120_000;

describe("server/released data", () => {
  for (const version of releasedVersions("data")) {
    it(`opens a member of ${version}`, async (t) => {
      const folder = unpackReleased("data", version, tempFolder());
      const place = await newPlace(folder, "one");
      const member = new LabMember(place, "spawned");
      await member.serveFor(t, [`--initial-cluster=one=http://127.0.0.1:${place.peerPort}`]);
      await holdsAll(member, folder, "one");
    });

    it(`opens a cluster of three of ${version}, which continues writing`, async (t) => {
      const folder = unpackReleased("data", version, tempFolder());
      // Members find each other where they were: under the addresses that the cluster has stored.
      const cluster = readFileSync(join(folder, "three.cluster"), "utf8").trim();
      const ports = cluster.split(",").map((one) => Number(new URL(one.slice(one.indexOf("=") + 1)).port));
      for (const port of ports)
        await waitUntil(`port ${port} is free`, PORT_WAIT_MS, async () => (await canListen(port)) || undefined);
      const storedId = storedHistoryId(join(folder, "m1"));
      const members: LabMember[] = [];
      t.after(() => Promise.all(members.map((member) => member.kill())));
      for (const [i, peerPort] of ports.entries()) {
        const name = `m${i + 1}`;
        const member = new LabMember(
          { name, dataDir: join(folder, name), clientPort: await freePort(), peerPort },
          "spawned",
        );
        await member.start([`--initial-cluster=${cluster}`]);
        members.push(member);
      }
      for (const member of members) await member.ready();
      for (const member of members) await holdsAll(member, folder, "three");
      await members[0]?.client.ok(KVService.put, put("/after", "the upgrade"));
      for (const { client } of members) {
        const { kvs } = await client.ok(KVService.range, get("/after"));
        assert.equal(kvs.length, 1);
      }
      const ids = new Set<string | undefined>();
      for (const member of members)
        ids.add(await member.wait("it has a history ID", () => /\bhistory ([\da-f]{8,16}) /.exec(member.log)?.[1]));
      assert.equal(ids.size, 1);
      if (storedId !== undefined) assert.deepEqual([...ids], [storedId]);
    });
  }
});

/** Returns the history ID in a data directory. Releases before 0.2.0 stored none, so their clusters get a new one. */
function storedHistoryId(dataDir: string): string | undefined {
  const path = join(dataDir, "member/history.json");
  return existsSync(path) ? String(JSON.parse(readFileSync(path, "utf8")).id) : undefined;
}

/**
 * Compares the member with what etcdctl printed before the sample was taken: NAME.keys.json, NAME.rev100.json,
 * NAME.hash.json and NAME.lease.
 */
async function holdsAll({ client }: LabMember, folder: string, name: string): Promise<void> {
  const read = (file: string): string => readFileSync(join(folder, `${name}.${file}`), "utf8");
  const now = await client.ok(KVService.range, getPrefix("/"));
  assert.deepEqual(now.kvs.map(printed), JSON.parse(read("keys.json")).kvs);
  const then = JSON.parse(read("rev100.json")).kvs;
  const key = Buffer.from(then[0].key, "base64").toString();
  const old = await client.ok(KVService.range, get(key, { revision: 100 }));
  assert.deepEqual(old.kvs.map(printed), then);
  const [{ HashKV: hash }] = JSON.parse(read("hash.json"));
  const own = await client.ok(MaintenanceService.hashKV, newHashKVRequest({ revision: hash.header.revision }));
  assert.deepEqual([own.hash, own.compactRevision], [hash.hash, hash.compact_revision]);
  const lease = BigInt(`0x${read("lease").trim()}`);
  const { TTL: ttl, keys } = await client.ok(
    LeaseService.leaseTimeToLive,
    newLeaseTimeToLiveRequest({ ID: lease, keys: true }),
  );
  assert.ok(ttl > 0, "the lease lives");
  assert.ok(keys.length > 0, "the lease has its keys");
}

/** Returns a key as etcdctl prints it, without the fields that are zero. */
function printed({ key, value, createRevision, modRevision, version, lease }: KeyValue): object {
  const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");
  return {
    key: text(key),
    create_revision: createRevision,
    mod_revision: modRevision,
    version,
    value: text(value),
    ...(lease === 0n ? {} : { lease: Number(lease) }),
  };
}
