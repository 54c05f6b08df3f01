/** What a member says about itself while it starts, and when its rows are wrong although their checksums are right. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { idToHex, messageOf } from "@quorate/base";
import { get, LabCluster, type LabMember, put } from "@quorate/harness";
import { encodeRevision } from "@quorate/mvcc";
import { ClusterService, encodeUtf8, KVService, newMemberAddRequest, newMemberRemoveRequest } from "@quorate/proto";
import { dataDir, findBackend, mapBytes, openLmdbBackend } from "@quorate/storage";
import { request } from "@quorate/testkit";
import { endpointSourceOf } from "../member/node-endpoints.ts";
import { Metrics } from "../observe/metrics/metrics.ts";

const JUNK = Uint8Array.of(0xff, 0xff, 0xff);

function backendOf({ place }: LabMember): string {
  return findBackend(dataDir(place.dataDir)) ?? assert.fail("there is no backend");
}

function assertNamesFileAndRemedy(error: unknown, file: string): true {
  assert.ok(messageOf(error).startsWith(`${file} is damaged: `), messageOf(error));
  assert.match(
    messageOf(error),
    /replace this member.*aside.*--join ENDPOINTS --replace.*keep the old directory.*restore a snapshot/,
  );
  return true;
}

async function knownPeers({ place }: LabMember): Promise<Record<string, string | undefined>> {
  const { body } = await request(place.clientPort, "GET", "/metrics");
  const series = body.matchAll(/^etcd_network_known_peers\{.*Remote="(\w+)"\} (\d)$/gm);
  return Object.fromEntries(Array.from(series, ([, id, value]) => [id, value]));
}

describe("server/start-reports", () => {
  it("is no learner to /readyz before it has applied the first members", async (t) => {
    const cluster = await LabCluster.placeFor(t, { mode: "inside", size: 3 });
    const [first] = cluster.members;
    await cluster.boot(first);
    // Its first entries are not on disk yet. A request would race with that write.
    assert.ok(first.running.kind === "inside");
    const { member } = first.running.server;
    assert.equal(member.machine.parts.cluster.members.size, 0);
    const handled = endpointSourceOf(member, {}, { metrics: new Metrics({ isExtensive: false }), process: {} });
    assert.deepEqual([handled.isLearner(), handled.isJoining?.()], [false, false]);
    assert.equal((await request(first.place.clientPort, "GET", "/readyz/non_learner")).body, "ok\n");
  });

  it("counts itself among the known peers, and a removed member as 0", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "inside", size: 1 });
    const member = await cluster.leader();
    const own = idToHex((await member.ready()).leader);
    assert.deepEqual(await knownPeers(member), { [own]: "1" });
    const learner = newMemberAddRequest({ peerURLs: [(await cluster.place()).peerUrl], isLearner: true });
    const id = (await member.client.ok(ClusterService.memberAdd, learner)).member?.ID ?? 0n;
    assert.deepEqual(await knownPeers(member), { [own]: "1", [idToHex(id)]: "1" });
    await member.client.ok(ClusterService.memberRemove, newMemberRemoveRequest({ ID: id }));
    assert.deepEqual(await knownPeers(member), { [own]: "1", [idToHex(id)]: "0" });
  });

  it("names the file and the remedy if a row is missing", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "inside", size: 1 });
    const member = await cluster.leader();
    await member.client.ok(KVService.put, put("a", "1"));
    assert.ok(member.running.kind === "inside");
    member.running.server.member.host.backend.delete("key", encodeRevision({ main: 2, sub: 0 }));
    await member.client.call(KVService.range, get("a"));
    const end = await member.ended();
    assert.ok("error" in end);
    assert.match(messageOf(end.error), /no row at revision 2\/0/);
    assertNamesFileAndRemedy(end.error, backendOf(member));
  });

  it("names the file and the remedy if a row cannot be loaded", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "inside", size: 1 });
    const member = await cluster.leader();
    await member.stop();
    const file = backendOf(member);
    for (const [bucket, key] of [
      ["key", encodeRevision({ main: 2, sub: 0 })],
      ["lease", new Uint8Array(8)],
      ["meta", encodeUtf8("finishedCompactRev")],
    ] as const) {
      const change = async (isJunk: boolean): Promise<void> => {
        const backend = await openLmdbBackend({ file, mapSizeBytes: mapBytes(1), onFailure: assert.ifError });
        if (isJunk) backend.put(bucket, key, JUNK);
        else backend.delete(bucket, key);
        backend.startCommit(backend.committed);
        await backend.close();
      };
      await change(true);
      await assert.rejects(cluster.boot(member, ["--auto-repair=false"]), (error) =>
        assertNamesFileAndRemedy(error, file),
      );
      await change(false);
    }
  });
});
