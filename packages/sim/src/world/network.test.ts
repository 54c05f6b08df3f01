import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MessageType, newEntry, newMessage } from "@quorate/proto";
import { withSeed } from "@quorate/testkit";
import type { NetworkOptions } from "../plan/plan.ts";
import { heartbeat, MessageSource, NetworkLab, snapshotMessage, textsOf } from "./testing/network-lab.ts";

const FILE = "sim/src/world/network.test";
const LEVELS = ["messages", "bytes"] as const;
const ROUGH: Partial<NetworkOptions> = { loss: 0.05, duplicate: 0.1, replay: 0.05 };

/** Sends `count` numbered messages, one every `everyMs`. */
function sendSeries(lab: NetworkLab, from: bigint, to: bigint, count: number, everyMs = 1): void {
  for (let i = 1; i <= count; i++) {
    if (lab.isUp(from)) lab.network.send(from, [heartbeat(from, to, i)]);
    lab.run(everyMs);
  }
}

function checkCounts(lab: NetworkLab): void {
  assert.ok(lab.inFlight >= 0);
  assert.equal(lab.network.counts.delivered, lab.received);
}

describe("sim/world/network", () => {
  for (const level of LEVELS) {
    describe(`on level ${level}`, () => {
      it("delivers everything once when nothing is wrong, and shares no object", () => {
        const lab = new NetworkLab({ level });
        const entries = [newEntry({ index: 8, term: 3, data: new Uint8Array([1, 2]) })];
        const append = newMessage({
          type: MessageType.MsgApp,
          from: 1n,
          to: 2n,
          term: 3,
          index: 7,
          logTerm: 3,
          entries,
        });
        lab.network.send(1n, [append, heartbeat(1n, 2n, 9), heartbeat(1n, 3n, 10), heartbeat(1n, 0n, 11)]);
        const texts = textsOf([append]);
        entries[0]!.data![0] = 99;
        append.index = 1;
        assert.equal(lab.arrivals.length, 0, "nothing is handed over inside a send");
        lab.run(1_000);
        const got = lab.arrivals.filter(({ to }) => to === 2n).map(({ message }) => message);
        assert.deepEqual(textsOf(got.filter((m) => m.type === MessageType.MsgApp)), texts);
        assert.deepEqual(lab.indexesAt(3n), [10]);
        assert.equal(lab.arrivals.length, 3);
        checkCounts(lab);
      });

      it("is deterministic for one seed, and differs for another", () => {
        const play = (seed: number): NetworkLab => {
          const lab = new NetworkLab({ level, ...ROUGH }, seed);
          for (let i = 0; i < 300; i++) {
            lab.network.send(1n, [heartbeat(1n, 2n, i), heartbeat(1n, 3n, i)]);
            if (i % 3 === 0) lab.network.send(2n, [heartbeat(2n, 1n, i)]);
            if (i === 100) lab.network.clog(1n, 2n, 50);
            if (i === 150) lab.network.reset(2n, 1n);
            lab.run(2);
          }
          lab.run(60_000);
          return lab;
        };
        const [a, b, other] = [play(7), play(7), play(8)];
        assert.deepEqual(a.trace, b.trace);
        assert.deepEqual(a.unreachables, b.unreachables);
        assert.notDeepEqual(a.trace, other.trace);
      });

      it("keeps the random draws of one direction independent of other traffic", () => {
        const play = (isBusy: boolean): unknown => {
          const lab = new NetworkLab({ level, ...ROUGH }, 5);
          for (let i = 0; i < 100; i++) {
            if (isBusy) lab.network.send(3n, [heartbeat(3n, 2n, i)]);
            lab.network.send(1n, [heartbeat(1n, 2n, i)]);
            lab.run(3);
          }
          lab.run(60_000);
          return lab.arrivals
            .filter(({ message }) => message.from === 1n)
            .map(({ ms, message }) => [ms, message.index]);
        };
        assert.deepEqual(play(true), play(false));
      });

      it("keeps its counters consistent through every fault, and delivers only to the addressee", () => {
        withSeed(FILE, ({ prng }) => {
          const lab = new NetworkLab({ level, ...ROUGH }, prng.uint32());
          const ids = [1n, 2n, 3n];
          const undos: (() => void)[] = [];
          for (let i = 0; i < 2_000; i++) {
            const from = prng.pick(ids);
            const to = prng.pick(ids.filter((id) => id !== from));
            if (lab.isUp(from)) lab.network.send(from, [heartbeat(from, to, i)]);
            if (lab.isUp(from) && prng.chance(0.02))
              lab.network.sendSnapshot(from, snapshotMessage(from, to, i), `${i}`);
            if (prng.chance(0.004)) undos.push(lab.network.cut(from, to));
            if (prng.chance(0.02)) undos.pop()?.();
            if (prng.chance(0.01)) lab.network.clog(from, to, prng.below(200));
            if (prng.chance(0.01)) lab.network.reset(from, to);
            if (prng.chance(0.005) && lab.isUp(from)) lab.end(from);
            if (prng.chance(0.02)) lab.start(from);
            lab.run(prng.below(5));
            checkCounts(lab);
          }
          lab.network.heal();
          lab.run(60_000);
          checkCounts(lab);
          assert.equal(lab.inFlight, 0);
          const { delivered, lost } = lab.network.counts;
          assert.ok(delivered > 200 && lost > 50, `${delivered} delivered, ${lost} lost`);
          for (const { to, message } of lab.arrivals) assert.equal(to, message.to);
        });
      });

      it("loses messages in the cut direction only, until the cut is undone", () => {
        const lab = new NetworkLab({ level });
        sendSeries(lab, 1n, 2n, 20);
        // At level "bytes", establish the reverse streams first: they cannot be dialled during the cut.
        sendSeries(lab, 2n, 1n, 20);
        lab.run(1_000);
        const undo = lab.network.cut(1n, 2n);
        const before = lab.indexesAt(2n).length;
        assert.equal(before, 20);
        sendSeries(lab, 1n, 2n, 20);
        sendSeries(lab, 2n, 1n, 20);
        lab.run(20_000);
        assert.equal(lab.indexesAt(2n).length, before);
        assert.equal(lab.indexesAt(1n).length, 40);
        assert.ok(lab.unreachables.includes("1>2"));
        assert.ok(!lab.unreachables.includes("2>1"));
        undo();
        sendSeries(lab, 1n, 2n, 20);
        lab.run(1_000);
        assert.equal(lab.indexesAt(2n).length, 40);
      });

      it("loses messages sent during a cut even if it ends before they arrive, and those in flight when it starts", () => {
        const lab = new NetworkLab({ level, minDelayMs: 20 });
        const undo = lab.network.cut(1n, 2n);
        lab.network.send(1n, [heartbeat(1n, 2n, 1)]);
        lab.network.sendSnapshot(1n, snapshotMessage(1n, 2n, 1), "image");
        undo();
        lab.network.send(1n, [heartbeat(1n, 2n, 2)]);
        lab.run(10);
        const again = lab.network.cut(1n, 2n);
        lab.run(10_000);
        again();
        assert.equal(lab.arrivals.length + lab.snapshots.length, 0);
        assert.equal(lab.network.counts.lost, 3);
        const third = lab.network.cut(1n, 2n);
        lab.network.send(1n, [heartbeat(1n, 2n, 3)]);
        lab.network.sendSnapshot(1n, snapshotMessage(1n, 2n, 3), "image");
        third();
        lab.run(10_000);
        assert.equal(lab.arrivals.length + lab.snapshots.length, 0);
        assert.equal(lab.network.counts.lost, 5);
      });

      it("reports some losses, but not all", () => {
        const lab = new NetworkLab({ level, loss: 0.3 });
        sendSeries(lab, 1n, 2n, 2_000);
        lab.run(20_000);
        const { lost } = lab.network.counts;
        assert.ok(lost > 300, `${lost} lost`);
        const reports = lab.unreachables.length;
        assert.ok(reports > 20 && reports < lost, `${reports} of ${lost} reported`);
      });

      it("reopens a direction only when all cuts are undone", () => {
        const lab = new NetworkLab({ level });
        const arrives = (): boolean => {
          lab.arrivals.length = 0;
          sendSeries(lab, 1n, 2n, 5, 200);
          lab.run(20_000);
          return lab.arrivals.length > 0;
        };
        const partition = lab.network.partition(new Set([1n, 3n]), [1n, 2n, 3n], false);
        const cut = lab.network.cut(1n, 2n);
        assert.ok(!arrives());
        partition();
        partition();
        assert.ok(!arrives(), "one of two faults is left");
        cut();
        assert.ok(arrives());
        const again = lab.network.cut(1n, 2n);
        cut();
        assert.ok(!arrives(), "an old fault cannot be undone twice");
        lab.network.heal();
        again();
        assert.ok(arrives());
      });

      it("partitions in both directions, or in one", () => {
        const lab = new NetworkLab({ level });
        const ids = [1n, 2n, 3n];
        const deliveredLinks = (): string[] => {
          lab.arrivals.length = 0;
          for (let i = 0; i < 3; i++) {
            for (const from of ids)
              lab.network.send(
                from,
                ids.filter((to) => to !== from).map((to) => heartbeat(from, to, i)),
              );
            lab.run(300);
          }
          lab.run(20_000);
          return [...new Set(lab.arrivals.map(({ to, message }) => `${message.from}>${to}`))].sort();
        };
        const undo = lab.network.partition(new Set([3n]), ids, false);
        assert.deepEqual(deliveredLinks(), ["1>2", "2>1"]);
        undo();
        lab.network.partition(new Set([3n]), ids, true);
        assert.deepEqual(deliveredLinks(), ["1>2", "1>3", "2>1", "2>3"]);
      });

      it("holds messages during a clog and delivers them in one burst", () => {
        const lab = new NetworkLab({ level });
        sendSeries(lab, 1n, 2n, 10);
        lab.run(500);
        lab.arrivals.length = 0;
        lab.network.clog(1n, 2n, 400);
        const endMs = lab.world.nowMs + 400;
        sendSeries(lab, 1n, 2n, 50);
        sendSeries(lab, 2n, 1n, 1);
        lab.run(200);
        assert.deepEqual(lab.indexesAt(2n), []);
        assert.deepEqual(lab.indexesAt(1n), [1], "the other direction is unaffected");
        lab.run(1_000);
        const burst = lab.arrivals.filter(({ to, ms }) => to === 2n && ms === endMs);
        assert.equal(burst.length, 50);
        checkCounts(lab);
      });

      it("drops messages above the in-flight limit, and reports it", () => {
        const lab = new NetworkLab({ level });
        sendSeries(lab, 1n, 2n, 10);
        lab.run(500);
        lab.network.clog(1n, 2n, 1_000);
        for (let i = 0; i < 50; i++)
          lab.network.send(
            1n,
            Array.from({ length: 100 }, (_, k) => heartbeat(1n, 2n, i * 100 + k)),
          );
        assert.equal(lab.inFlight, 4_096);
        assert.equal(lab.network.counts.lost, 5_000 - 4_096);
        lab.run(1);
        assert.ok(lab.unreachables.length > 0);
        lab.run(3_000);
        assert.equal(lab.indexesAt(2n).length, 10 + 4_096);
      });

      it("reports a member that is down as unreachable", () => {
        const lab = new NetworkLab({ level });
        lab.end(2n);
        sendSeries(lab, 1n, 2n, 5, 50);
        lab.run(1_000);
        assert.deepEqual(lab.arrivals, []);
        assert.equal(lab.unreachables.length, 5);
        assert.equal(lab.network.counts.lost, 5);
      });

      it("still delivers what a process sent before it ended, but reports nothing to the next one", () => {
        const lab = new NetworkLab({ level, minDelayMs: 20, meanDelayMs: 1 });
        sendSeries(lab, 1n, 2n, 10, 100);
        lab.run(1_000);
        lab.arrivals.length = 0;
        lab.network.send(1n, [heartbeat(1n, 2n, 77)]);
        lab.network.send(1n, [heartbeat(1n, 3n, 78)]);
        lab.end(1n);
        lab.end(3n);
        lab.start(1n);
        lab.run(20_000);
        assert.deepEqual(lab.indexesAt(2n), [77]);
        assert.deepEqual(lab.unreachables, []);
      });

      it("loses messages in flight on a reset, notifies the sender, and recovers", () => {
        const lab = new NetworkLab({ level, minDelayMs: 10 });
        sendSeries(lab, 1n, 2n, 10, 50);
        lab.run(1_000);
        lab.arrivals.length = 0;
        let reports = 0;
        for (let round = 0; round < 20; round++) {
          lab.unreachables.length = 0;
          lab.network.send(1n, [heartbeat(1n, 2n, 1), heartbeat(1n, 2n, 2)]);
          lab.network.reset(1n, 2n);
          lab.run(500);
          reports += lab.unreachables.length;
          assert.deepEqual(lab.arrivals, []);
          lab.network.send(1n, [heartbeat(1n, 2n, 3)]);
          lab.run(500);
          assert.deepEqual(lab.indexesAt(2n), [3]);
          lab.arrivals.length = 0;
        }
        assert.ok(reports >= 10, `${reports} of 20 reported`);
        checkCounts(lab);
      });

      it("rejects the messages of a removed member, and notifies it", () => {
        const lab = new NetworkLab({ level });
        sendSeries(lab, 1n, 2n, 10, 20);
        lab.run(1_000);
        assert.equal(lab.arrivals.length, 10);
        lab.removedIds.add(1n);
        sendSeries(lab, 1n, 2n, 10, 50);
        lab.run(10_000);
        assert.equal(lab.arrivals.length, 10);
        assert.ok(lab.removalReports.includes(1n));
        assert.ok(!lab.removalReports.includes(2n));
      });

      it("has no loss, duplicates, cuts or clogs after heal", () => {
        const lab = new NetworkLab({ level, loss: 0.5, duplicate: 0.5, replay: 0.5 });
        lab.network.partition(new Set([1n]), [2n], false);
        sendSeries(lab, 1n, 2n, 20);
        lab.run(30_000);
        lab.network.clog(1n, 2n, 1_000_000);
        lab.network.heal();
        lab.arrivals.length = 0;
        sendSeries(lab, 1n, 2n, 500);
        lab.run(60_000);
        const indexes = lab.indexesAt(2n).sort((a, b) => a - b);
        assert.deepEqual(
          indexes,
          Array.from({ length: 500 }, (_, i) => i + 1),
        );
      });

      it("keeps permanently isolated members cut off after heal", () => {
        const lab = new NetworkLab({ level });
        lab.network.send(1n, [heartbeat(1n, 3n, 0)]);
        lab.run(500);
        assert.equal(lab.arrivals.length, 1);
        lab.arrivals.length = 0;
        lab.network.isolateForGood([3n]);
        lab.network.heal();
        for (let i = 0; i < 10; i++) {
          lab.network.send(1n, [heartbeat(1n, 2n, i), heartbeat(1n, 3n, i)]);
          lab.network.send(3n, [heartbeat(3n, 2n, i), heartbeat(3n, 1n, i)]);
          lab.run(100);
        }
        lab.network.sendSnapshot(1n, snapshotMessage(1n, 3n, 5), "image");
        lab.run(30_000);
        assert.equal(lab.arrivals.length, 10);
        assert.ok(lab.arrivals.every(({ to }) => to === 2n));
        assert.deepEqual(lab.outcomes, ["1>3 failure"]);
      });

      it("ties sending, arrival and loss together in the trace", () => {
        const lab = new NetworkLab({ level, loss: 0.2 });
        sendSeries(lab, 1n, 2n, 100, 20);
        lab.run(60_000);
        const byId = new Map<number, string[]>();
        for (const { id, kind } of lab.trace) if (id !== undefined) byId.set(id, [...(byId.get(id) ?? []), kind]);
        assert.equal(byId.size, 100);
        for (const kinds of byId.values()) assert.match(kinds.join(), /^send,(arrive|lose)$/);
        const send = lab.trace.find(({ kind }) => kind === "send");
        assert.deepEqual(send, {
          ms: 0,
          lane: "m1",
          kind: "send",
          text: "MsgHeartbeat",
          to: "m2",
          id: 1,
          what: "MsgHeartbeat",
          term: 3,
          index: 1,
        });
        assert.ok(lab.trace.some(({ kind, lane, to }) => kind === "arrive" && lane === "m2" && to === "m1"));
      });
    });
  }

  it("refuses to send for a process that is down, and snapshots without an image", () => {
    const lab = new NetworkLab();
    assert.throws(() => lab.network.send(1n, [snapshotMessage(1n, 2n, 5)]), /with its image/);
    assert.throws(() => lab.network.send(1n, [heartbeat(1n, 1n, 5)]), /to itself/);
    lab.end(1n);
    assert.throws(() => lab.network.send(1n, [heartbeat(1n, 2n, 1)]), /running process/);
    assert.throws(() => lab.network.sendSnapshot(1n, snapshotMessage(1n, 2n, 5), "image"), /running process/);
  });

  it("delivers the same messages at both levels when nothing is lost", () => {
    withSeed(FILE, ({ prng }) => {
      for (let round = 0; round < 10; round++) {
        const seed = prng.uint32();
        const source = new MessageSource(prng.fork(`${round}`), { from: 1n, to: 2n });
        const messages = Array.from({ length: 300 }, () => source.draw());
        const pauses = messages.map(() => (prng.chance(0.01) ? 3_000 : prng.below(3)));
        const delivered = LEVELS.map((level) => {
          const lab = new NetworkLab({ level }, seed);
          messages.forEach((m, i) => {
            lab.network.send(1n, [m]);
            lab.run(pauses[i]!);
          });
          lab.run(60_000);
          assert.equal(lab.network.counts.lost, 0);
          return textsOf(lab.arrivals.map(({ message }) => message));
        });
        assert.deepEqual(delivered[0]!.toSorted(), textsOf(messages).toSorted());
        assert.deepEqual(delivered[1]!.toSorted(), textsOf(messages).toSorted());
      }
    });
  });
});
