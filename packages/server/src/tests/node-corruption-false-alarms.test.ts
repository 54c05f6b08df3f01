/**
 * A healthy mixed cluster never gets a CORRUPT alarm. Members compare without a pause while clients write and members
 * compact, defragment, restart, fall behind, get snapshots, join, leave, and switch between etcd and Quorate in place.
 */
import assert from "node:assert/strict";
import { it } from "node:test";
import { Prng } from "@quorate/base";
import { CorruptionChecker } from "@quorate/control";
import { deleteOp, MixedCluster, put, putOp } from "@quorate/harness";
import * as proto from "@quorate/proto";
import { createLogger } from "@quorate/telemetry";
import { drawSeed, rerun, skipWithoutEtcd } from "@quorate/testkit";
import { PeerClient } from "../peers/node-peer-client.ts";

const { ClusterService, KVService, LeaseService, MaintenanceService } = proto;
const WRITERS = 4;
const KEYS = 50;
/** Writes between two faults. */
const WRITES = 50;
const CALL_OPTIONS = { timeoutMs: 1_000 };
/** So few entries are kept that a member that was down needs a snapshot. */
const FLAGS = ["--snapshot-count=50", "--experimental-snapshot-catchup-entries=10", "--strict-reconfig-check=false"];
/** Only the check of mixed clusters, with just enough of a pause for the members to do other work. */
const NO_PAUSE = { intervalMs: 0, compactionIntervalMs: 0, mixedPace: { pollMs: 10, pauseMs: 0, pauseFactor: 0 } };

/** Compares without a pause for as long as a member of ours runs, and records the results. */
class Checkers {
  readonly #running = new Map();
  readonly #logs = new Set();
  /** When a comparison of three members found the same data. */
  readonly sameAtMs = [];
  same = 0;
  readonly warnings = [];

  began({ kind, ours }) {
    if (kind !== "quorate") return;
    this.#logs.add(ours);
    const write = (line) => {
      if (/members have the same data.*"members":3/.test(line)) this.sameAtMs.push(performance.now());
      if (line.includes("members have the same data")) this.same++;
      else if (/"level":"(warn|error)"/.test(line)) this.warnings.push(line);
    };
    const client = new PeerClient(undefined);
    const logger = createLogger({ level: "debug", format: "json" }, { sink: { write }, wallMs: Date.now });
    const checker = new CorruptionChecker(NO_PAUSE, { server: ours.running.server.member, get: client.get, logger });
    this.#running.set(ours, { checker, client });
  }

  /** By members of ours. */
  get snapshotsInstalled() {
    return [...this.#logs].reduce((sum, { log }) => sum + log.split("applied snapshot").length - 1, 0);
  }

  ends({ ours }) {
    const { checker, client } = this.#running.get(ours) ?? {};
    checker?.stop();
    client?.close();
    this.#running.delete(ours);
  }
}

class Load {
  writes = 0;
  #isOver = false;
  #writers;

  constructor(cluster, prng) {
    this.#writers = Array.from({ length: WRITERS }, (_, i) => this.#run(cluster, prng.fork(`writer ${i}`)));
  }

  async stop() {
    this.#isOver = true;
    await Promise.all(this.#writers);
  }

  async #run(cluster, prng) {
    const key = () => `k${prng.below(KEYS)}`;
    const txn = () =>
      proto.newTxnRequest({
        success: [
          putOp(`a${prng.below(KEYS)}`, "1"),
          deleteOp(`b${prng.below(KEYS)}`),
          putOp(`c${prng.below(KEYS)}`, "2"),
        ],
      });
    while (!this.#isOver) {
      const { client } = prng.pick(cluster.members.filter(({ isRunning }) => isRunning));
      const value = "v".repeat(prng.below(200));
      const [method, request] = prng.pick([
        [KVService.put, put(key(), value)],
        [KVService.put, put(key(), value)],
        [KVService.deleteRange, proto.newDeleteRangeRequest({ key: proto.encodeUtf8(key()) })],
        [KVService.txn, txn()],
        [LeaseService.leaseGrant, proto.newLeaseGrantRequest({ TTL: 1 })],
      ]);
      const { response } = await client.call(method, request, CALL_OPTIONS);
      if (response === undefined) continue;
      this.writes++;
      if (method === LeaseService.leaseGrant)
        await client.call(KVService.put, put(key(), value, { lease: response.ID }), CALL_OPTIONS);
    }
  }
}

/** What happens to a cluster, by name. Each ends when all members serve again. */
const FAULTS = {
  async compact({ cluster, prng }) {
    const { client } = prng.pick(cluster.members);
    const { header } = await client.ok(KVService.range, proto.newRangeRequest({ key: proto.encodeUtf8("k") }));
    const revision = header.revision - prng.pick([0, 1, prng.below(100)]);
    await client.call(KVService.compact, proto.newCompactionRequest({ revision, physical: prng.chance(0.5) }));
  },
  async defragment({ cluster, prng }) {
    await prng.pick(cluster.members).client.call(MaintenanceService.defragment, proto.newDefragmentRequest());
  },
  async restart({ prng, cluster, checkers, load, untilWrites }) {
    const member = prng.pick(cluster.members);
    checkers.ends(member);
    await member.stop();
    // Until the entries that it missed are compacted.
    await untilWrites(load.writes + 2 * WRITES);
    await cluster.boot(member);
    checkers.began(member);
  },
  async replaceInPlace({ prng, cluster, checkers }) {
    const member = prng.pick(cluster.members);
    checkers.ends(member);
    await member.stop();
    member.kind = member.kind === "etcd" ? "quorate" : "etcd";
    await cluster.boot(member);
    checkers.began(member);
  },
  async comeAndGo({ prng, cluster, checkers, load, untilWrites }) {
    const through = prng.pick(cluster.members);
    const member = await cluster.join(prng.pick(["etcd", "quorate"]), through);
    checkers.began(member);
    await untilWrites(load.writes + WRITES);
    const ID = await cluster.idOf(member);
    cluster.members.splice(cluster.members.indexOf(member), 1);
    await through.client.ok(ClusterService.memberRemove, proto.newMemberRemoveRequest({ ID }));
    checkers.ends(member);
    await member.stop();
  },
};

it("server/corruption-false-alarms: a healthy mixed cluster never gets an alarm", {
  skip: skipWithoutEtcd(),
}, async (t) => {
  const seed = drawSeed();
  const prng = new Prng(seed);
  const ours = ["--compact-hash-check-time=50ms"];
  const cluster = await MixedCluster.start(["quorate", "etcd", "quorate"], { all: FLAGS, ours });
  const checkers = new Checkers();
  for (const member of cluster.members) checkers.began(member);
  const load = new Load(cluster, prng);
  t.after(async () => {
    await load.stop();
    for (const member of cluster.members) checkers.ends(member);
    await cluster.stop();
  });
  const untilWrites = async (wanted) => {
    while (load.writes < wanted) {
      const before = load.writes;
      await cluster.wait("writes continue", () => (load.writes > before ? true : undefined));
    }
  };
  const done = [];
  try {
    for (const left = Object.keys(FAULTS); left.length > 0;) {
      await untilWrites(load.writes + WRITES);
      const [name] = left.splice(prng.below(left.length), 1);
      done.push(name);
      await FAULTS[name]({ cluster, prng, checkers, load, untilWrites });
      assert.deepEqual(await cluster.alarms(), []);
    }
    await load.stop();
    assert.deepEqual(checkers.warnings, []);
    assert.ok(checkers.same > 0, "members were compared");
    const { same, snapshotsInstalled } = checkers;
    t.diagnostic(`${done.join(" ")}: ${load.writes} writes, ${same} comparisons, ${snapshotsInstalled} snapshots`);
  } catch (error) {
    throw new Error(`${done.join(" ")}: ${rerun("corruption-false-alarms", seed)}`, { cause: error });
  }
});

it("server/corruption-false-alarms: unchanged data is compared ever more rarely", {
  skip: skipWithoutEtcd(),
}, async (t) => {
  const cluster = await MixedCluster.start(["quorate", "etcd", "etcd"], { all: FLAGS, ours: [] });
  const [member] = cluster.members;
  await member.client.ok(KVService.put, put("a", "1"));
  const checkers = new Checkers();
  checkers.began(member);
  t.after(async () => {
    checkers.ends(member);
    await cluster.stop();
  });
  await cluster.wait("seven comparisons", () => checkers.sameAtMs.length >= 7 || undefined);
  const [fifth, sixth, seventh] = checkers.sameAtMs.slice(4).map((ms) => ms - checkers.sameAtMs[0]);
  assert.ok(sixth >= 1.9 * fifth && seventh >= 1.9 * sixth, `compared after ${fifth}, ${sixth} and ${seventh} ms`);
});
