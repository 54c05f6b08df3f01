import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MemoryBackend, silentLogger } from "@quorate/base";
import { Alarms, newMember } from "@quorate/machine";
import { AlarmAction, AlarmType, encodeUtf8, type InternalRaftRequestBody, newAlarmRequest } from "@quorate/proto";
import type { PeerResponse } from "../ports.ts";
import { type NoSpaceDeps, NoSpaceDisarmer } from "./disarmer.ts";

function reporting(isWellBelowQuota: boolean): PeerResponse {
  return { status: 200, body: encodeUtf8(JSON.stringify({ isWellBelowQuota, allowsDisarming: true })) };
}

/** Member 1 leads, with a quota of 100 bytes. Member 3 has never started, and member 4 is a learner. */
class Leader {
  readonly alarms = new Alarms(new MemoryBackend());
  readonly size = { sizeBytes: 0, sizeInUseBytes: 0 };
  readonly #disarmer: NoSpaceDisarmer;
  peer: PeerResponse | undefined = reporting(true);
  learner: PeerResponse | undefined = undefined;
  requests = 0;
  #nowMs = 0;
  #tick = (): void => {};

  constructor() {
    const members = [newMember({ id: 1n, name: "a" }), newMember({ id: 2n, name: "b" }), newMember({ id: 3n })];
    members.push(newMember({ id: 4n, name: "d", isLearner: true }));
    const server = {
      memberId: 1n,
      machine: { parts: { alarms: this.alarms, cluster: { list: () => members }, auth: {} } },
      raft: { isLeader: true },
      limits: { quotaBytes: 100, maxRequestBytes: 5 },
      backendSize: this.size,
      now: () => this.#nowMs,
      propose: (_caller: unknown, body: InternalRaftRequestBody) => {
        if (body.kind === "alarm") this.alarms.apply(body.value);
        this.#disarmer.afterStep();
      },
    } as unknown as NoSpaceDeps["server"];
    const every = (_ms: number, wake: () => void): (() => void) => {
      this.#tick = wake;
      return () => {};
    };
    const requestSpace: NoSpaceDeps["requestSpace"] = (id, done) => {
      this.requests++;
      done(id === 2n ? this.peer : id === 4n ? this.learner : undefined);
    };
    this.#disarmer = new NoSpaceDisarmer(true, { server, timers: { every }, requestSpace, logger: silentLogger });
    this.#disarmer.start();
  }

  /** The file has `atBytes` when the alarm is applied, and then `thenBytes`. */
  raise(atBytes: number, thenBytes: number, memberID = 1n): this {
    this.size.sizeBytes = atBytes;
    this.alarms.apply(newAlarmRequest({ action: AlarmAction.ACTIVATE, memberID, alarm: AlarmType.NOSPACE }));
    this.#disarmer.afterStep();
    this.size.sizeBytes = thenBytes;
    return this;
  }

  /** Returns the seconds until no alarm is left, or undefined if that takes more than `limit`. */
  run(limit = 1_000): number | undefined {
    let clearAt: number | undefined;
    for (let second = 0; second < limit && (clearAt === undefined || limit > 1_000); second++) {
      this.#nowMs += 1_000;
      this.#tick();
      if (!this.alarms.isAnyRaised) clearAt ??= second;
    }
    return clearAt;
  }
}

describe("control/nospace/disarmer", () => {
  it("waits longer each time that the alarm returns, and asks nobody without one", () => {
    const leader = new Leader();
    const seconds = Array.from({ length: 7 }, () => leader.raise(100, 70).run());
    assert.deepEqual(seconds, [10, 20, 40, 80, 160, 320, 320]);
    leader.requests = 0;
    leader.run(3_600);
    assert.equal(leader.requests, 0);
    assert.equal(leader.raise(100, 70).run(), 10);
  });

  it("needs the word of every voter that has started, without interruption", () => {
    assert.equal(new Leader().raise(100, 71).run(), undefined);
    for (const peer of [reporting(false), undefined, { status: 404, body: encodeUtf8("") }]) {
      const leader = new Leader().raise(100, 3);
      assert.equal(leader.run(9), undefined);
      leader.peer = peer;
      assert.equal(leader.run(), undefined);
      leader.peer = reporting(true);
      assert.equal(leader.run(), 10);
    }
  });

  it("waits for a full learner only while it responds and an alarm names it", () => {
    const leader = new Leader();
    leader.learner = reporting(false);
    assert.equal(leader.raise(100, 3).run(), 10);
    assert.equal(leader.raise(3, 3, 4n).run(), undefined);
    leader.learner = undefined;
    assert.equal(leader.run(), 20);
  });

  it("leaves an alarm that no quota has caused, also beside one that it disarms", () => {
    assert.equal(new Leader().raise(3, 3).run(), undefined);
    const leader = new Leader().raise(100, 3).raise(3, 3, 0n);
    assert.equal(leader.run(), undefined);
    assert.deepEqual(leader.alarms.list(), [{ memberID: 0n, alarm: AlarmType.NOSPACE }]);
  });
});
