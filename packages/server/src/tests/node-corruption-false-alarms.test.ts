// @ts-nocheck: a test needs no annotations.
/**
 * A mixed cluster that is well is never taken for corrupt: members compare without a pause, while clients write and members compact, defragment, restart,
 * fall behind, get snapshots, come, go, and change their kind in place.
 */
import assert from "node:assert/strict";
import { it } from "node:test";
import { Prng } from "@quorate/base";
import { deleteOp, MixedCluster, put, putOp } from "@quorate/harness";
import * as proto from "@quorate/proto";
import { createLogger } from "@quorate/telemetry";
import { drawSeed, rerun, skipWithoutEtcd } from "@quorate/testkit";
import { PeerClient } from "../peers/node-peer-client.ts";
import { MixedWatch } from "../corruption/node-corruption-watch-mixed.ts";

const { ClusterService, KVService, LeaseService, MaintenanceService } = proto;
const WRITERS = 4;
const KEYS = 50;
/** Writes between two troubles. */
const WRITES = 50;
const PATIENCE = { timeoutMs: 1_000 };
/** So few entries are kept that who was away needs a snapshot. */
const FLAGS = ["--snapshot-count=50", "--experimental-snapshot-catchup-entries=10", "--strict-reconfig-check=false"];
/** The members have a little time for something else. */
const NO_PAUSE = { lookMs: 10, restMs: 0, restFactor: 0 };

/** Compares without a pause for as long as a member of ours runs, and remembers what was found. */
class Watchers {
  readonly #running = new Map();
  readonly #logs = new Set();
  same = 0;
  readonly warnings = [];

  began({ kind, ours }) {
    if (kind !== "quorate") return;
    this.#logs.add(ours);
    const write = (line) => {
      if (line.includes("members have the same data")) this.same++;
      else if (/"level":"(warn|error)"/.test(line)) this.warnings.push(line);
    };
    const client = new PeerClient(undefined);
    const logger = createLogger({ level: "debug", format: "json" }, { sink: { write }, wallMs: Date.now });
    const watch = new MixedWatch(ours.running.server.member, { client, logger, pace: NO_PAUSE });
    this.#running.set(ours, { watch, client });
  }

  /** By members of ours. */
  get snapshotsInstalled() {
    return [...this.#logs].reduce((sum, { log }) => sum + log.split("applied snapshot").length - 1, 0);
  }

  ends({ ours }) {
    const { watch, client } = this.#running.get(ours) ?? {};
    watch?.stop();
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
      const { response } = await client.call(method, request, PATIENCE);
      if (response === undefined) continue;
      this.writes++;
      if (method === LeaseService.leaseGrant)
        await client.call(KVService.put, put(key(), value, { lease: response.ID }), PATIENCE);
    }
  }
}

/** What happens to a cluster, by name. Each ends when all members serve again. */
const TROUBLES = {
  async compact({ cluster, prng }) {
    const { client } = prng.pick(cluster.members);
    const { header } = await client.ok(KVService.range, proto.newRangeRequest({ key: proto.encodeUtf8("k") }));
    const revision = header.revision - prng.pick([0, 1, prng.below(100)]);
    await client.call(KVService.compact, proto.newCompactionRequest({ revision, physical: prng.chance(0.5) }));
  },
  async defragment({ cluster, prng }) {
    await prng.pick(cluster.members).client.call(MaintenanceService.defragment, proto.newDefragmentRequest());
  },
  async restart({ prng, cluster, watchers, load, untilWrites }) {
    const member = prng.pick(cluster.members);
    watchers.ends(member);
    await member.stop();
    // So long that its entries are gone.
    await untilWrites(load.writes + 2 * WRITES);
    await cluster.boot(member);
    watchers.began(member);
  },
  async replaceInPlace({ prng, cluster, watchers }) {
    const member = prng.pick(cluster.members);
    watchers.ends(member);
    await member.stop();
    member.kind = member.kind === "etcd" ? "quorate" : "etcd";
    await cluster.boot(member);
    watchers.began(member);
  },
  async comeAndGo({ prng, cluster, watchers, load, untilWrites }) {
    const through = prng.pick(cluster.members);
    const member = await cluster.join(prng.pick(["etcd", "quorate"]), through);
    watchers.began(member);
    await untilWrites(load.writes + WRITES);
    const ID = await cluster.idOf(member);
    cluster.members.splice(cluster.members.indexOf(member), 1);
    await through.client.ok(ClusterService.memberRemove, proto.newMemberRemoveRequest({ ID }));
    watchers.ends(member);
    await member.stop();
  },
};

it("server/node-corruption-watch: a mixed cluster that is well is never taken for corrupt", {
  skip: skipWithoutEtcd(),
}, async (t) => {
  const seed = drawSeed();
  const prng = new Prng(seed);
  const ours = ["--compact-hash-check-time=50ms"];
  const cluster = await MixedCluster.start(["quorate", "etcd", "quorate"], { all: FLAGS, ours });
  const watchers = new Watchers();
  for (const member of cluster.members) watchers.began(member);
  const load = new Load(cluster, prng);
  t.after(async () => {
    await load.stop();
    for (const member of cluster.members) watchers.ends(member);
    await cluster.stop();
  });
  const untilWrites = async (wanted) => {
    while (load.writes < wanted) {
      const before = load.writes;
      await cluster.wait("writes go on", () => (load.writes > before ? true : undefined));
    }
  };
  const done = [];
  try {
    for (const left = Object.keys(TROUBLES); left.length > 0; ) {
      await untilWrites(load.writes + WRITES);
      const [name] = left.splice(prng.below(left.length), 1);
      done.push(name);
      await TROUBLES[name]({ cluster, prng, watchers, load, untilWrites });
      assert.deepEqual(await cluster.alarms(), []);
    }
    await load.stop();
    assert.deepEqual(watchers.warnings, []);
    assert.ok(watchers.same > 0, "members were compared");
    const { same, snapshotsInstalled } = watchers;
    t.diagnostic(`${done.join(" ")}: ${load.writes} writes, ${same} comparisons, ${snapshotsInstalled} snapshots`);
  } catch (error) {
    throw new Error(`${done.join(" ")}: ${rerun("corruption-watch-peace", seed)}`, { cause: error });
  }
});
