/** Upgrades a cluster of etcd or an earlier release one member at a time. It must get or keep its history ID. */
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { it } from "node:test";
import { haveEqualHashes, LabCluster, LabMember, startFailoverLoad } from "@quorate/harness";
import { LONG_TIMEOUTS, statusAt, untilStatus } from "./node-status.ts";

type Origin = {
  readonly name: string;
  readonly program: readonly string[];
  readonly skip: string | false;
  /** Whether that program gives its cluster a history ID. */
  readonly hasId: boolean;
};

export function testUpgradeFrom({ name, program, skip, hasId }: Origin): void {
  it(`rolls three members of ${name} forward, one back and forward again, under writes`, { skip }, async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 3, program });
    const { members } = cluster;
    const ports = members.map(({ place }) => place.clientPort);
    const load = startFailoverLoad(ports, 3, 60);
    t.after(() => load.stop());
    const progress = (): Promise<true> => {
      const goal = load.acknowledged + 100;
      return cluster.wait("writes are acknowledged", () => load.acknowledged >= goal || undefined);
    };
    const roll = async (i: number, to?: readonly string[]): Promise<void> => {
      await progress();
      await members[i]!.stop();
      members[i] = new LabMember(members[i]!.place, "spawned", to);
      await cluster.boot(members[i]!);
      await members[i]!.ready();
    };

    if (hasId) await cluster.wait("all have an ID", () => members.every(idOf) || undefined);
    const oldId = hasId ? idOf(members[0]!) : undefined;
    await roll(0);
    await roll(1);
    await progress();
    assert.deepEqual(members.map(idOf), [oldId, oldId, oldId]);
    const mixed = await statusAt(cluster.clientUrls, ...LONG_TIMEOUTS);
    assert.equal(mixed.exitCode, 0, mixed.text);
    assert.doesNotMatch(mixed.text, /MemberProblem|SettingsDiffer/);
    await roll(2);
    await cluster.wait("all have an ID", () => members.every(idOf) || undefined);
    const id = oldId ?? idOf(members[0]!);
    await roll(1, program);
    await roll(0);
    await roll(1);
    await progress();
    await load.stop();

    assert.deepEqual(members.map(idOf), [id, id, id]);
    assert.deepEqual(load.problems, []);
    for (const member of members) {
      assert.deepEqual(await load.lostWrites(member.client), []);
      assert.equal(member.log.match(/^.*(another history|history mismatch|runs twice).*$/gm), null);
    }
    assert.equal(await haveEqualHashes(members), true);
    await untilStatus(cluster, []);
  });
}

function idOf({ place }: LabMember): string | undefined {
  const path = join(place.dataDir, "member/history.json");
  return existsSync(path) ? JSON.parse(readFileSync(path, "utf8")).id : undefined;
}
