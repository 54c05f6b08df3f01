/**
 * A member whose disk lost acknowledged entries is refused, and every intact one is accepted. The tests share one
 * cluster.
 */
import assert from "node:assert/strict";
import { cpSync, existsSync, rmSync } from "node:fs";
import { before, describe, it } from "node:test";
import { get, type LabMember, pairs, put, suiteCluster } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import type { Exit } from "@quorate/testkit";

const FAILED = 1;
const BOOTSTRAPPED = /member [0-9a-f]+ has already been bootstrapped/;

describe("server/process-forgetful", () => {
  const cluster = suiteCluster({ mode: "spawned", size: 3, later: 1 });
  let others: LabMember[];
  let member: LabMember;
  before(() => {
    others = cluster.members.slice(0, 2);
    member = cluster.members[2]!;
  });

  const write = async (value: string): Promise<void> => {
    await (await cluster.leader()).client.ok(KVService.put, put("a", value));
    await cluster.settled();
  };

  it("accepts a member that starts for the first time when the others have a leader", async () => {
    await write("1");
    await cluster.boot(member);
    await member.logged("published local member");
    assert.deepEqual(pairs((await member.client.ok(KVService.range, get("a"))).kvs), ["a=1"]);
  });

  it("refuses an old copy of a directory, and accepts the newest state", async () => {
    const { dataDir } = member.place;
    const [copy, newest] = [`${dataDir}.copy`, `${dataDir}.newest`];
    await member.stop();
    cpSync(dataDir, copy, { recursive: true });
    await cluster.boot(member);
    await member.ready();
    await write("2");
    await member.kill();
    cpSync(dataDir, newest, { recursive: true });
    putBack(copy, dataDir);
    await cluster.boot(member);
    await refused(member, /is older than this member's last state: member [0-9a-f]+ /);
    putBack(newest, dataDir);
    await cluster.boot(member);
    await member.ready();
  });

  it("refuses a member that lost its disk, however it is started, and writes nothing", async () => {
    await member.kill();
    rmSync(member.place.dataDir, { recursive: true });
    await cluster.boot(member);
    await refused(member, BOOTSTRAPPED);
    await cluster.join(member, others);
    await refused(member, BOOTSTRAPPED);
    assert.ok(!existsSync(member.place.dataDir));
  });

  it("refuses it too if all members start at once, so that no peer can be asked first", async () => {
    await write("3");
    await Promise.all(others.map((other) => other.kill()));
    // Also the second time: the data of the refused start does not count as history.
    for (let time = 1; time <= 2; time++) {
      if (member.isRunning) await member.kill();
      const { length } = member.log;
      await cluster.boot(member);
      await member.wait("it runs alone", () => member.log.includes("starting a new election", length) || undefined);
    }
    await Promise.all(others.map((other) => cluster.boot(other)));
    await refused(member, /the member failed and stops.*has already been bootstrapped/);
    await cluster.boot(member);
    await refused(member, BOOTSTRAPPED);
    const leader = await cluster.leader();
    assert.deepEqual(pairs((await leader.client.ok(KVService.range, get("a"))).kvs), ["a=3"]);
  });
});

function putBack(copy: string, dataDir: string): void {
  rmSync(dataDir, { recursive: true });
  cpSync(copy, dataDir, { recursive: true });
}

/** The member exits, and its last log line gives the reason. */
async function refused(member: LabMember, pattern: RegExp): Promise<void> {
  const { code } = (await member.ended()) as Exit;
  assert.equal(code, FAILED, member.lastLines());
  assert.match(member.log.trimEnd().split("\n").at(-1) ?? "", pattern);
}
