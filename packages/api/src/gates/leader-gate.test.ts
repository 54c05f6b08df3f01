import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { bytesFromLatin1, StatusCode } from "@quorate/base";
import { KVService, LeaseService as LeaseMethods, newPutRequest } from "@quorate/proto";
import { KvService } from "../kv/kv-service.ts";
import { LeaseKeeper } from "../lease/keeper.ts";
import { LeaseService } from "../lease/lease-service.ts";
import { ServiceLab, SingleMember } from "../testing/index.ts";
import { MAX_HELD_CALLS } from "./leader-gate.ts";

const PUT = newPutRequest({ key: bytesFromLatin1("a") });
const OK = { code: StatusCode.OK, message: "" };
const NO_LEADER = { code: StatusCode.Unavailable, message: "etcdserver: no leader" };
const STOPPED = { code: StatusCode.Unavailable, message: "etcdserver: server stopped" };

/** A member that has just lost its leader, or has just started. */
class Leaderless {
  readonly server = new SingleMember();
  readonly lab: ServiceLab;

  constructor(t: TestContext, since: "loss" | "start") {
    const { server } = this;
    if (since === "start") server.follow(0n);
    this.lab = new ServiceLab(t, server, [new KvService(server), new LeaseService(server, new LeaseKeeper(server))]);
    server.follow(0n);
  }

  poll(times: number): void {
    for (let i = 0; i < times; i++) this.lab.registry.pollLeader();
  }

  elect(): void {
    this.server.follow(this.server.memberId);
    this.lab.registry.leaderGate.update();
  }

  put() {
    return this.lab.send(KVService.put, PUT, { wantsLeader: true });
  }

  keepAlive() {
    const call = this.lab.stream(LeaseMethods.leaseKeepAlive, { wantsLeader: true });
    for (const ID of [1n, 2n]) call.write({ ID });
    call.endRequests();
    return call;
  }
}

describe("api/gates/leader-gate", () => {
  for (const [since, polls] of [
    ["loss", 3],
    ["start", 60],
  ] as const) {
    it(`holds calls and streams after a ${since}, and serves them once there is a leader`, async (t) => {
      const member = new Leaderless(t, since);
      const [put, stream] = [member.put(), member.keepAlive()];
      member.poll(polls - 1);
      await nextTurn();
      assert.deepEqual([put.status, stream.status, member.server.proposed], [undefined, undefined, []]);
      member.elect();
      assert.deepEqual([await put.ended, await stream.ended], [OK, OK]);
      assert.deepEqual(
        stream.messages.map(({ ID }) => ID),
        [1n, 2n],
      );
    });

    it(`fails held and new calls ${polls} election timeouts after a ${since}`, async (t) => {
      const member = new Leaderless(t, since);
      const held = [member.put(), member.keepAlive()];
      member.poll(polls);
      for (const call of [...held, member.put(), member.keepAlive()]) assert.deepEqual(await call.ended, NO_LEADER);
      assert.deepEqual(member.server.proposed, []);
    });
  }

  it("keeps a stream open when every poll falls into another election", async (t) => {
    const member = new Leaderless(t, "loss");
    const stream = member.lab.stream(LeaseMethods.leaseKeepAlive, { wantsLeader: true });
    for (let i = 0; i < 5; i++) {
      member.server.follow(0n);
      member.poll(1);
      member.elect();
    }
    stream.endRequests();
    assert.deepEqual(await stream.ended, OK);
  });

  it("does not execute a held call whose client has left", (t) => {
    const member = new Leaderless(t, "loss");
    member.put().cancel();
    member.elect();
    assert.deepEqual(member.server.proposed, []);
  });

  it("holds a bounded number of calls, drops cancelled ones, and releases the rest over several turns", async (t) => {
    const member = new Leaderless(t, "loss");
    const calls = Array.from({ length: MAX_HELD_CALLS }, () => member.put());
    assert.deepEqual(await member.put().ended, NO_LEADER);
    calls.pop()?.cancel();
    member.poll(1);
    calls.push(member.put());
    member.elect();
    assert.ok(member.server.proposed.length < MAX_HELD_CALLS / 10);
    for (const call of calls) assert.deepEqual(await call.ended, OK);
  });

  it("fails held calls when the member stops", async (t) => {
    const member = new Leaderless(t, "start");
    const held = [member.put(), member.keepAlive()];
    member.lab.registry.stop();
    for (const call of [...held, member.put()]) assert.deepEqual(await call.ended, STOPPED);
  });

  it("lets health checks wait for the election after a loss, but not after a start", (t) => {
    const ends: [since: "loss" | "start", end: (member: Leaderless) => void, waits: boolean][] = [
      ["loss", (member) => member.elect(), true],
      ["loss", (member) => member.poll(3), true],
      ["start", (member) => member.elect(), false],
    ];
    for (const [since, end, waits] of ends) {
      const member = new Leaderless(t, since);
      let calls = 0;
      member.lab.registry.leaderGate.afterElection(() => calls++);
      assert.equal(calls, waits ? 0 : 1);
      end(member);
      assert.equal(calls, 1);
    }
  });
});
