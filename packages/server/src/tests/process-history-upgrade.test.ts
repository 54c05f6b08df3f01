/** A cluster of etcd or an earlier release is upgraded one member at a time, and gets or keeps its history ID. */
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { ETCD_RELEASES, haveEqualHashes, LabCluster, LabMember, startFailoverLoad } from "@quorate/harness";
import { release } from "../testing/node-release.ts";

const PROGRAMS = [
  { ...release("c39030b"), name: "0.3.0", hasId: true },
  { ...release("f6a19aa"), name: "0.2.1", hasId: true },
  { ...release("44280a5"), name: "0.2.0", hasId: true },
  { ...release("a8dc89d"), name: "a release without history IDs", hasId: false },
  { ...ETCD_RELEASES[0], name: "etcd", hasId: false },
];

function idOf({ place }) {
  const path = join(place.dataDir, "member/history.json");
  return existsSync(path) ? JSON.parse(readFileSync(path, "utf8")).id : undefined;
}

describe("server/process-history-upgrade", () => {
  for (const { name, program, skip, hasId } of PROGRAMS) {
    it(`rolls three members of ${name} forward, one back and forward again, under writes`, { skip }, async (t) => {
      const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 3, program });
      const { members } = cluster;
      const ports = members.map(({ place }) => place.clientPort);
      const load = startFailoverLoad(ports, 3, 60);
      t.after(() => load.stop());
      const progress = () => {
        const goal = load.acknowledged + 100;
        return cluster.wait("writes are acknowledged", () => load.acknowledged >= goal || undefined);
      };
      const roll = async (i, to) => {
        await progress();
        await members[i].stop();
        members[i] = new LabMember(members[i].place, "spawned", to);
        await cluster.boot(members[i]);
        await members[i].ready();
      };

      if (hasId) await cluster.wait("all have an ID", () => members.every(idOf) || undefined);
      const oldId = hasId ? idOf(members[0]) : undefined;
      await roll(0);
      await roll(1);
      await progress();
      assert.deepEqual(members.map(idOf), [oldId, oldId, oldId]);
      await roll(2);
      await cluster.wait("all have an ID", () => members.every(idOf) || undefined);
      const id = oldId ?? idOf(members[0]);
      await roll(1, program);
      await roll(0);
      await roll(1);
      await progress();
      await load.stop();

      assert.deepEqual(members.map(idOf), [id, id, id]);
      assert.deepEqual(load.problems, []);
      for (const member of members) {
        assert.deepEqual(await load.lostWrites(member.client), []);
        assert.doesNotMatch(member.log, /another history|history mismatch/);
      }
      assert.equal(await haveEqualHashes(members), true);
    });
  }
});
