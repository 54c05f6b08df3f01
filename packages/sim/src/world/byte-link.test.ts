import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MessageType, newEntry, newMessage } from "@quorate/proto";
import { withSeed } from "@quorate/testkit";
import { heartbeat, MessageSource, NetworkLab, textsOf } from "./testing/network-lab.ts";

const FILE = "sim/src/world/byte-link";

/** A lab with established streams from 1 to 2. */
function connected(options: ConstructorParameters<typeof NetworkLab>[0] = {}, seed?: number): NetworkLab {
  const lab = new NetworkLab({ level: "bytes", ...options }, seed);
  lab.network.send(1n, [heartbeat(1n, 2n, 0)]);
  lab.run(1_000);
  assert.deepEqual(lab.indexesAt(2n), [0]);
  lab.arrivals.length = 0;
  return lab;
}

describe("sim/world/byte-link", () => {
  it("keeps the order on each stream, for any messages and any chunking", () => {
    withSeed(FILE, ({ prng }) => {
      const lab = connected({}, prng.uint32());
      const source = new MessageSource(prng, { from: 1n, to: 2n });
      const messages = Array.from({ length: 1_000 }, () => source.draw());
      for (let at = 0; at < messages.length;) {
        const count = 1 + prng.below(8);
        lab.network.send(1n, messages.slice(at, at + count));
        at += count;
        lab.run(prng.chance(0.01) ? 2_000 : prng.below(3));
      }
      lab.run(10_000);
      const got = lab.arrivals.map(({ message }) => message);
      for (const isMsgApp of [true, false]) {
        const of = ({ type }: { type: number }): boolean =>
          (type === MessageType.MsgApp || type === MessageType.MsgProp) === isMsgApp;
        assert.deepEqual(textsOf(got.filter(of)), textsOf(messages.filter(of)));
      }
    });
  });

  it("lets the two streams overtake each other", () => {
    const lab = connected({ meanDelayMs: 20 });
    for (let i = 1; i <= 100; i++) {
      const append = newMessage({ type: MessageType.MsgApp, from: 1n, to: 2n, term: 1, index: i, logTerm: 1 });
      lab.network.send(1n, [append, heartbeat(1n, 2n, i)]);
      lab.run(1);
    }
    lab.run(5_000);
    const indexes = lab.indexesAt(2n);
    assert.equal(indexes.length, 200);
    assert.notDeepEqual(
      indexes,
      indexes.toSorted((a, b) => a - b),
    );
  });

  it("uses new codecs after each break, and delivers only what was sent, at most once", () => {
    withSeed(FILE, ({ prng }) => {
      const lab = new NetworkLab({ level: "bytes", loss: 0.03 }, prng.uint32());
      const source = new MessageSource(prng, { from: 1n, to: 2n });
      const sent: string[] = [];
      for (let i = 0; i < 2_000; i++) {
        const m = source.draw();
        sent.push(...textsOf([m]));
        lab.network.send(1n, [m]);
        if (prng.chance(0.01)) lab.network.reset(1n, 2n);
        lab.run(prng.below(40));
      }
      lab.run(10_000);
      const left = new Map<string, number>();
      for (const text of sent) left.set(text, (left.get(text) ?? 0) + 1);
      for (const text of textsOf(lab.arrivals.map(({ message }) => message))) {
        const times = left.get(text) ?? 0;
        assert.ok(times > 0, "something arrived that was not sent, or twice");
        left.set(text, times - 1);
      }
      const { lost } = lab.network.counts;
      assert.ok(lost > 20 && lab.arrivals.length > 1_000, `${lost} lost, ${lab.arrivals.length} arrived`);
      assert.equal(lab.arrivals.length + lost, 2_000);
    });
  });

  it("loses everything after a lost chunk on the same connection, then dials again", () => {
    const lab = connected({ minDelayMs: 10, meanDelayMs: 0 });
    const undo = lab.network.cut(1n, 2n);
    lab.network.send(1n, [heartbeat(1n, 2n, 1)]);
    undo();
    lab.network.send(1n, [heartbeat(1n, 2n, 2)]);
    lab.run(15);
    lab.network.send(1n, [heartbeat(1n, 2n, 3)]);
    lab.run(1_000);
    assert.deepEqual(lab.indexesAt(2n), [], "the writer had not noticed the break yet");
    lab.network.send(1n, [heartbeat(1n, 2n, 4)]);
    lab.run(1_000);
    assert.deepEqual(lab.indexesAt(2n), [4]);
  });

  it("never delivers a message for one process to the next one", () => {
    const lab = connected({ minDelayMs: 50 });
    const append = newMessage({ type: MessageType.MsgApp, from: 1n, to: 2n, term: 1, index: 1, logTerm: 1 });
    lab.network.send(1n, [append, heartbeat(1n, 2n, 2)]);
    lab.network.send(3n, [heartbeat(3n, 2n, 3)]);
    lab.run(10);
    lab.end(2n);
    lab.start(2n);
    lab.run(2_000);
    assert.deepEqual(lab.indexesAt(2n), []);
    lab.network.send(1n, [heartbeat(1n, 2n, 4)]);
    lab.run(1_000);
    assert.deepEqual(lab.indexesAt(2n), [4]);
    assert.ok(lab.unreachables.includes("3>2"));
  });

  it("opens new streams for a restarted sender once the old ones are drained", () => {
    const lab = connected();
    lab.end(1n);
    lab.start(1n);
    lab.network.send(1n, [heartbeat(1n, 2n, 1)]);
    lab.run(1_000);
    lab.network.send(1n, [heartbeat(1n, 2n, 2)]);
    lab.run(1_000);
    lab.network.send(
      1n,
      Array.from({ length: 500 }, (_, i) => heartbeat(1n, 2n, i)),
    );
    lab.run(1_000);
    assert.equal(lab.indexesAt(2n).length, 502, "the pipeline could not hold as many");
  });

  it("drops the rest of a batch if the receiver exits on one of its messages", () => {
    const lab = connected();
    lab.onReceive = (m) => {
      if (m.index === 1) lab.end(2n);
    };
    lab.network.send(
      1n,
      [1, 2, 3].map((i) => heartbeat(1n, 2n, i)),
    );
    lab.run(1_000);
    assert.deepEqual(lab.indexesAt(2n), [1]);
    assert.equal(lab.network.counts.lost, 2);
  });

  it("falls back to a few concurrent requests without a stream, and drops the overflow", () => {
    const lab = new NetworkLab({ level: "bytes", minDelayMs: 10 });
    lab.network.cut(2n, 1n);
    lab.network.send(
      1n,
      Array.from({ length: 100 }, (_, i) => heartbeat(1n, 2n, i)),
    );
    assert.equal(lab.network.counts.lost, 100 - 64 - 4);
    lab.run(200);
    assert.deepEqual(lab.indexesAt(2n).toSorted(), [0, 1, 2, 3]);
    lab.unreachables.length = 0;
    lab.run(5_200);
    assert.equal(lab.indexesAt(2n).length, 8);
    assert.equal(lab.unreachables.length, 4, "without a response, raft is notified although the messages arrived");
  });

  it("carries large appends in chunks", () => {
    const lab = connected();
    const data = Uint8Array.from({ length: 20_000 }, (_, i) => i % 251);
    const entries = [1, 2, 3].map((i) => newEntry({ term: 1, index: 10 + i, data }));
    const append = newMessage({ type: MessageType.MsgApp, from: 1n, to: 2n, term: 1, index: 10, logTerm: 1, entries });
    for (let i = 0; i < 5; i++) lab.network.send(1n, [append]);
    lab.run(5_000);
    assert.deepEqual(textsOf(lab.arrivals.map(({ message }) => message)), Array(5).fill(textsOf([append])[0]));
  });

  it("schedules no events while idle", () => {
    const lab = connected();
    lab.end(2n);
    lab.network.send(1n, [heartbeat(1n, 2n, 1)]);
    lab.run(20_000);
    const { eventCount } = lab.world;
    lab.run(100_000);
    assert.equal(lab.world.eventCount, eventCount);
  });
});
