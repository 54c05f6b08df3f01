/** The initial corruption check on real members: one whose data differs is refused, and all others start. */
import assert from "node:assert/strict";
import { before, describe, it } from "node:test";
import { type LabMember, put, suiteCluster } from "@quorate/harness";
import { KVService, newCompactionRequest } from "@quorate/proto";
import { alterNewestRow } from "../testing/node-altered-row.ts";
import { storedIndex } from "../testing/node-stored.ts";

const PASSED = "initial corruption checking passed; no corruption";

describe("server/corruption-initial", () => {
  const cluster = suiteCluster({ mode: "inside", size: 3 });
  before(async () => {
    const leader = await cluster.leader();
    for (let i = 0; i < 20; i++) await leader.client.ok(KVService.put, put(`k${i % 5}`, `${i}`));
    await leader.client.ok(KVService.compact, newCompactionRequest({ revision: 9, physical: true }));
    // A member compares what it finds on its disk, and the backend commits a moment later.
    const applied = await cluster.settled();
    await cluster.wait("all members have stored everything", () =>
      cluster.running.every(({ running }) => running.kind === "inside" && storedIndex(running.server) >= applied)
        ? true
        : undefined,
    );
  });

  const passes = ({ log }: LabMember): number => log.split(PASSED).length - 1;

  it("starts a member whose data equals its peers'", async () => {
    const [member] = await cluster.followers();
    assert.ok(member !== undefined);
    const before = passes(member);
    await member.stop();
    await cluster.boot(member);
    assert.equal(passes(member), before + 1);
    assert.doesNotMatch(member.log, /found different|failed hash kv request/);
    await cluster.leader();
  });

  it("starts members that start together, or have no running peer", async () => {
    await Promise.all(cluster.members.map((member) => member.stop()));
    const [first, ...others] = cluster.members;
    assert.ok(first !== undefined);
    await cluster.boot(first);
    assert.match(first.log, /failed hash kv request.*"error":"no answer"/);
    await Promise.all(others.map((member) => cluster.boot(member)));
    await cluster.leader();
    await cluster.settled();
  });

  it("refuses a member whose data was changed on its disk, without repairs and in the full check", async () => {
    const [member] = await cluster.followers();
    assert.ok(member !== undefined);
    await member.stop();
    await alterNewestRow(member);
    const id = /"local-member-id":"([0-9a-f]+)"/.exec(member.log)?.[1];
    for (const flags of [["--auto-repair=false"], ["--experimental-initial-corrupt-check=true"]]) {
      await assert.rejects(cluster.boot(member, flags), {
        code: "BadData",
        message: new RegExp(`^${id} found data inconsistency with peers: at revision 21 `),
      });
    }
    assert.match(member.log, /found different hash values from remote peer.*"remote-peer-revision":21/);
    // The others continue without it.
    const leader = await cluster.leader();
    await leader.client.ok(KVService.put, put("after", "1"));
  });
});
