import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { MaintenanceService as Maintenance, newSnapshotRequest } from "@quorate/proto";
import type { CallRecord } from "../call-record/account.ts";
import { OK } from "../call-record/accounted-call.ts";
import { type Action, prefixRange } from "../call-record/action.ts";
import { MaintenanceService } from "../maintenance/maintenance-service.ts";
import { newLimitRule } from "../testing/limit-rule.ts";
import { getOf, LimitsLab, putOf, reading, type Sender, type Sent, txnOf, writing } from "../testing/limits-lab.ts";
import { ServiceLab } from "../testing/service-lab.ts";
import { LabImage } from "../testing/single-member.ts";
import { parseNetwork } from "./networks.ts";
import { MAX_BUCKETS } from "./rule-buckets.ts";
import { type LimitRule, newRate } from "./rules.ts";

const PUT = writing(putOf("k"));
const FULL = 'quorate: rate limit exceeded: the queue of rule "r" is full';

function rule(rate: Parameters<typeof newRate>[0], fields: Partial<LimitRule> = {}): LimitRule {
  return newLimitRule({ name: "r", rate: newRate(rate), ...fields });
}

function sendMany(lab: LimitsLab, count: number, action: Action = PUT, sender: Sender = {}): Sent[] {
  return Array.from({ length: count }, () => lab.send(action, sender));
}

function fates(calls: readonly Sent[]): string[] {
  return calls.map(({ fate }) => fate);
}

function isMatched(fields: Partial<LimitRule>, action: Action, sender: Sender = {}): boolean {
  return sendMany(new LimitsLab(rule({ callsPerSecond: 1 }, fields)), 2, action, sender)[1]!.fate === "waits";
}

describe("api/limits/rates", () => {
  it("passes a burst, delays the rest in order, refuses only with a full queue, and has no timer at rest", () => {
    const lab = new LimitsLab(rule({ callsPerSecond: 10, burstMs: 200, maxQueuedCalls: 3 }));
    assert.equal(lab.pendingTimers.size, 0);
    const calls = sendMany(lab, 6);
    lab.pass(1_000);
    assert.deepEqual(fates(calls), ["now", "now", "at 100", "at 200", "at 300", FULL]);
    assert.equal(lab.pendingTimers.size, 0);
    assert.deepEqual(lab.limiter.stats()[0]?.counts, { delayed: 3, queue_full: 1, over_quota: 0 });
  });

  it("gives the place of a cancelled call to the next", () => {
    const lab = new LimitsLab(rule({ callsPerSecond: 1 }));
    const calls = sendMany(lab, 3);
    calls[1]!.cancel();
    lab.pass(5_000);
    assert.deepEqual(fates(calls), ["now", "waits", "at 1000"]);
  });

  it("passes a request above the burst and the queue's size, and makes later ones pay for it", () => {
    const lab = new LimitsLab(rule({ bytesPerSecond: 1_000, maxQueuedBytes: 500 }));
    const calls = [499, 4_999, 0].map((bytes) => lab.send(writing(putOf("k", bytes))));
    lab.pass(500);
    calls.push(lab.send(writing(putOf("k", 99))));
    lab.pass(10_000);
    assert.deepEqual(fates(calls), ["now", "at 500", FULL, "at 4600"]);
  });

  it("releases large reads one at a time, although their size is known only afterwards", () => {
    const lab = new LimitsLab(rule({ bytesPerSecond: 1_000 }));
    const respond = (account: CallRecord): void =>
      void lab.timers.after(10, () => lab.limiter.sent(account, 5_000, undefined));
    const list = (): Sent => lab.send(reading(getOf("k*")), {}, respond);
    list();
    lab.pass(10);
    const calls = [list(), list(), list()];
    lab.pass(20_000);
    assert.deepEqual(fates(calls), ["at 4000", "at 9000", "at 14000"]);
  });

  it("refunds the advance of a read without a response", () => {
    const lab = new LimitsLab(rule({ bytesPerSecond: 1_000 }));
    const calls = sendMany(lab, 20, reading(getOf("k*")));
    assert.equal(calls[5]?.fate, "waits");
    for (const { account } of calls.slice(0, 5)) lab.limiter.ended(account, OK);
    lab.pass(0);
    assert.deepEqual(new Set(fates(calls.slice(5))), new Set(["at 0"]));
  });

  it("does not let a client that its own rule holds back delay others through a shared rule", () => {
    const lab = new LimitsLab(
      rule({ callsPerSecond: 10 }, { name: "shared" }),
      rule({ callsPerSecond: 1 }, { users: ["noisy"] }),
    );
    const noisy = sendMany(lab, 500, PUT, { user: "noisy" });
    for (let i = 0; i < 20; i++) {
      assert.equal(lab.send(PUT, { user: "quiet" }).fate, "now");
      lab.pass(200);
    }
    assert.deepEqual(fates(noisy.slice(3, 6)), ["at 3000", "at 4000", "waits"]);
  });

  it("makes a call wait for every rule that it matches", () => {
    const lab = new LimitsLab(
      rule({ callsPerSecond: 1 }, { users: ["a"] }),
      rule({ bytesPerSecond: 100 }, { name: "b" }),
    );
    const calls = sendMany(lab, 2, PUT, { user: "a" });
    lab.pass(900);
    lab.send(writing(putOf("k", 399)));
    lab.pass(10_000);
    assert.deepEqual(fates(calls), ["now", "at 3910"]);
  });

  it("keeps a bucket for each user, and for each address without one, and charges a login to neither", () => {
    const lab = new LimitsLab(rule({ callsPerSecond: 1, per: "user" }));
    const login = lab.send({ kind: "login" }, { user: "a", address: "10.0.0.1" });
    const senders = [
      { user: "a" },
      { user: "b" },
      { address: "10.0.0.2" },
      { user: "a" },
      { address: "10.0.0.2" },
      { address: "10.0.0.1" },
    ];
    const calls = senders.map((sender) => lab.send(PUT, sender));
    assert.deepEqual(fates([login, ...calls]), ["now", "now", "now", "now", "waits", "waits", "now"]);
  });

  it("limits the clients beyond its table together, until some are idle", () => {
    const lab = new LimitsLab(rule({ callsPerSecond: 1, per: "address" }));
    for (let i = 0; i < MAX_BUCKETS; i++) lab.send(PUT, { address: `${i}` });
    assert.deepEqual(fates(["a", "b"].map((address) => lab.send(PUT, { address }))), ["now", "waits"]);
    lab.pass(1_000);
    assert.deepEqual(fates(["c", "d"].map((address) => lab.send(PUT, { address }))), ["now", "now"]);
  });

  it("matches a prefix by any overlap, in any part of a transaction", () => {
    const prefixes = [prefixRange("/a/")];
    const inside = [
      getOf("/a/1"),
      getOf("*"),
      getOf("/a/b*"),
      txnOf([], [], "/a/1"),
      txnOf([], [txnOf([getOf("/*")])]),
    ];
    for (const op of inside) assert.ok(isMatched({ prefixes }, reading(op)), JSON.stringify(op));
    for (const op of [getOf("/a"), getOf("/a0*"), txnOf([getOf("/b/")])])
      assert.ok(!isMatched({ prefixes }, reading(op)));
    assert.ok(!isMatched({ prefixes }, { kind: "write" }));
  });

  it("separates reads from writes, and counts a list inside a write as both", () => {
    const update = writing(txnOf([putOf("k")], [getOf("k")]));
    const actions: Action[] = [
      reading(getOf("k")),
      update,
      writing(txnOf([putOf("k"), getOf("k*")])),
      { kind: "admin" },
    ];
    assert.deepEqual(
      actions.map((action) => isMatched({ only: "reads" }, action)),
      [true, false, true, false],
    );
    assert.deepEqual(
      actions.map((action) => isMatched({ only: "writes" }, action)),
      [false, true, true, false],
    );
  });

  it("matches addresses and blocks of both families", () => {
    for (const [network, inside, outside] of [
      ["10.1.2.3", "10.1.2.3", "10.1.2.30"],
      ["10.0.0.0/9", "10.127.0.1", "10.128.0.1"],
      ["0.0.0.0/0", "1.2.3.4", "::1"],
      ["::/0", "::1", ""],
      ["2001:DB8::/33", "2001:db8:7fff::1", "2001:db8:8000::1"],
      ["fe80::1", "fe80:0:0:0:0:0:0:1%eth0", "fe80::1:0"],
      ["::ffff:10.0.0.0/104", "10.9.9.9", "11.0.0.0"],
    ] as const) {
      const networks = [parseNetwork(network)!];
      assert.deepEqual(
        [inside, outside].map((address) => isMatched({ networks }, PUT, { address })),
        [true, false],
        network,
      );
    }
    for (const text of ["", "localhost", "10.0.0.0/33", "::/129", "10.0.0/8", "10.0.0.0/", "1.1.1.1/8/8"])
      assert.equal(parseNetwork(text), undefined, text);
  });

  it("charges a watch's events by its own keys, also after an exempt request, and no exempt response", () => {
    const lab = new LimitsLab(rule({ bytesPerSecond: 1_000 }, { prefixes: [prefixRange("a")] }));
    const { account } = lab.send({ kind: "read", op: getOf("a") });
    account.action = { ...account.action, isExempt: true };
    const waits = [undefined, prefixRange("b"), prefixRange("a")].map((watched) =>
      lab.limiter.sent(account, 3_000, watched),
    );
    assert.deepEqual(waits, [0, 0, 2_000]);
  });

  it("serves a waiting call although streams keep its bucket in debt", () => {
    const lab = new LimitsLab(rule({ bytesPerSecond: 1_000 }));
    const { account } = lab.send({ kind: "read" });
    lab.limiter.sent(account, 2_000, undefined);
    const call = lab.send(PUT);
    for (let i = 0; i < 10; i++) {
      lab.limiter.sent(account, 500, undefined);
      lab.pass(500);
    }
    assert.equal(call.fate, "at 1001");
  });

  it("paces a snapshot, and stops doing so soon after the limit is lifted", async (t) => {
    const lab = new LimitsLab(rule({ bytesPerSecond: 1_000 }));
    lab.image = new LabImage(new Uint8Array(100_000), 50_000);
    const newSha256 = () => ({ update() {}, digest: () => new Uint8Array(32) });
    const maintenance = new MaintenanceService(lab, { newSha256, health: undefined });
    const services = new ServiceLab(t, lab, [maintenance], { limiter: lab.limiter });
    const call = services.send(Maintenance.snapshot, newSnapshotRequest());
    await call.until(1);
    lab.pass(20_000);
    await nextTurn();
    assert.equal(call.messages.length, 1);
    lab.limiter.setRules([]);
    lab.pass(1_000);
    assert.equal((await call.ended).code, 0);
  });

  it("keeps waiting calls in order through a reload, at the new rate, and releases them with their rule", () => {
    const lab = new LimitsLab(rule({ callsPerSecond: 1 }));
    const calls = sendMany(lab, 5);
    lab.limiter.setRules([rule({ callsPerSecond: 10, maxQueuedCalls: 1 })]);
    lab.pass(250);
    lab.limiter.setRules([]);
    lab.pass(0);
    assert.deepEqual(fates(calls), ["now", "at 100", "at 200", "at 250", "at 250"]);
    assert.equal(lab.pendingTimers.size, 0);
  });

  it("ends waiting calls when the member stops", () => {
    const lab = new LimitsLab(rule({ callsPerSecond: 1 }));
    const calls = sendMany(lab, 3);
    lab.limiter.stop();
    assert.deepEqual(fates(calls), ["now", "etcdserver: server stopped", "etcdserver: server stopped"]);
    assert.equal(lab.pendingTimers.size, 0);
  });

  it("only counts in report mode, and reports no more once the client slows down", () => {
    const lab = new LimitsLab(rule({ callsPerSecond: 2, maxQueuedCalls: 0 }, { isEnforced: false }));
    assert.deepEqual(new Set(fates(sendMany(lab, 100))), new Set(["now"]));
    lab.pass(500);
    lab.send(PUT);
    assert.equal(lab.limiter.stats()[0]?.counts.delayed, 98);
  });
});
