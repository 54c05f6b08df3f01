/** Replicas with a backlog of slow commands. Each has its own event loop, so its ticks continue while it applies. */
import assert from "node:assert/strict";
import { setMaxListeners } from "node:events";
import { describe, it } from "node:test";
import { Prng } from "@quorate/base";
import { LIMITS } from "../limits.ts";
import { memoryNetwork, memoryStorage } from "../memory.ts";
import { openReplica } from "../running/open-replica.ts";
import { MEMBERS, text } from "../testing/cluster.ts";
import { Clock, EventLoop } from "../testing/schedules/clock.ts";

/** Runs `test` with three replicas, of which the first leads. */
async function withReplicas(applyMs: readonly number[], test): Promise<void> {
  const [clock, network, prng] = [new Clock(), memoryNetwork(), new Prng("busy-machines")];
  const storages = applyMs.map(() => memoryStorage());
  const start = (id: number, restoreMs = 0) => {
    const loop = new EventLoop(clock);
    const apply = () => loop.block(applyMs[id - 1]);
    const machine = { apply, snapshot: () => text("a"), restore: () => loop.sleep(restoreMs) };
    const newRandomId = () => Uint8Array.from({ length: 8 }, () => prng.below(256));
    const options = { id, members: MEMBERS, machine, storage: storages[id - 1], transport: network.transport };
    return openReplica(options, { ...loop, limits: LIMITS, newRandomId });
  };
  let isDone = false;
  const running = (async () => {
    const replicas = await Promise.all([1, 2, 3].map((id) => start(id)));
    await replicas[0].transferLeadership(1);
    await Promise.all(replicas.map((replica) => replica.read()));
    await test(replicas, clock, start);
  })().finally(() => (isDone = true));
  await Promise.all([running, clock.run(() => isDone)]);
}

const codeOf = (call: Promise<unknown>): Promise<string> => call.then(() => "ok").catch((error) => error.code);

async function burst(replica, count: number, options = {}): Promise<Set<string>> {
  return new Set(await Promise.all(Array.from({ length: count }, () => codeOf(replica.propose(text("a"), options)))));
}

describe("replicate/busy-machines", () => {
  for (const kind of ["a signal", "timeoutMs"])
    it(`refuses no batch with a shutdown signal because other callers give up through ${kind}`, () =>
      withReplicas([10, 10, 10], async ([replica], clock) => {
        const call = () => {
          const controller = new AbortController();
          clock.at(clock.nowMs + 300, () => controller.abort());
          void burst(replica, 1, kind === "a signal" ? { signal: controller.signal } : { timeoutMs: 300 });
          clock.at(clock.nowMs + 17, call);
        };
        call();
        const { signal } = new AbortController();
        setMaxListeners(0, signal);
        for (const count of [200, 200, 200, 100, 500]) {
          assert.deepEqual(await burst(replica, count, { signal }), new Set(["ok"]), `${count}`);
          await clock.sleep(2_000);
        }
      }));

  for (const caller of [1, 2, 3])
    it(`keeps the leadership where replica ${caller} has asked for it during a burst`, () =>
      withReplicas([0, 20, 0], async (replicas, clock) => {
        void burst(replicas[0], 200);
        await replicas[caller - 1].transferLeadership(2);
        const { term } = replicas[caller - 1].status();
        await clock.sleep(11_000);
        assert.deepEqual([replicas[0].status().leader, replicas[0].status().term], [2, term]);
      }));

  it("lets a leader that is still behind hand over once that time has passed", () =>
    withReplicas([0, 100, 0], async ([one, two], clock) => {
      await burst(one, 200);
      await two.transferLeadership(2);
      await clock.sleep(9_500);
      assert.equal(one.status().leader, 2);
      await clock.sleep(1_500);
      assert.notEqual(one.status().leader, 2);
    }));

  it("lets a leader that applies nothing hand over sooner", () =>
    withReplicas([0, 0, 0], async ([one, two], clock, start) => {
      await two.snapshot();
      await two.stop();
      void start(2, 60_000);
      await one.transferLeadership(2);
      await clock.sleep(1_500);
      assert.notEqual(one.status().leader, 2);
    }));
});
