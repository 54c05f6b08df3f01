import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { ClusterService, newMember } from "@quorate/proto";
import { type JoinDeps, join } from "./join.ts";

const JOINER = { name: "m4", peerUrls: ["http://m4"], replaces: false, maxLearners: 1, learnerTimeoutMs: 120_000 };

describe("control/join", () => {
  it("rarely repeats an addition that a learner blocks, which would make its removal time out", () => {
    const members = [1n, 2n].map((ID) => newMember({ ID, name: `m${ID}`, isLearner: ID === 2n }));
    const additions: number[] = [];
    let [nowMs, next] = [0, () => {}];
    const respond = (method: unknown): unknown => {
      if (method === ClusterService.memberList) return { value: { members } };
      if (method !== ClusterService.memberAdd) return { value: { TTL: -1, grantedTTL: 0 } };
      additions.push(nowMs);
      return { error: { reason: "FailedPrecondition", message: "etcdserver: too many learner members in cluster" } };
    };
    const after = (ms: number, run: () => void): void => {
      [nowMs, next] = [nowMs + ms, run];
    };
    const deps = {
      now: () => nowMs,
      timers: { after },
      logger: { warn() {} },
      call: (method: unknown, _: unknown, done: (result: unknown) => void) => done(respond(method)),
      askVersion: (_: unknown, done: (response: unknown) => void) => done({ server: "3.5.30", cluster: "3.5.0" }),
    } as unknown as JoinDeps;
    join({ ...JOINER, advertiseVersion: undefined }, deps, () => assert.fail("it was added"), assert.ifError);
    while (nowMs < 70_000) next();
    members.pop();
    next();
    assert.deepEqual(additions, [0, 60_000, 70_000]);
  });

  it("does not count the time without a member list as a predecessor's silence", () => {
    const members = [1n, 2n, 4n].map((ID) => newMember({ ID, name: `m${ID}`, peerURLs: [`http://old${ID}`] }));
    let [nowMs, next, removedMs] = [0, () => {}, 0];
    const deps = {
      now: () => nowMs,
      timers: {
        after(ms, run) {
          [nowMs, next] = [nowMs + ms, run];
        },
      },
      logger: { warn() {} },
      call(method, _, done) {
        if (method === ClusterService.memberRemove) removedMs = nowMs;
        else if (nowMs > 0 && nowMs < 20_000) done({ error: { reason: "Unavailable", message: "no leader" } });
        else done({ value: { members } });
      },
      askVersion: ({ id }, done) => done(id === 4n ? undefined : { server: "3.5.30", cluster: "3.5.0" }),
    };
    join({ ...JOINER, replaces: true }, deps, () => assert.fail("it was added"), assert.ifError);
    while (removedMs === 0 && nowMs < 60_000) next();
    assert.ok(removedMs >= 24_000, `it was removed after ${removedMs} ms`);
  });
});
