import assert from "node:assert/strict";
import { after, before, it, type TestContext } from "node:test";
import { LabCluster, type LabMember } from "@quorate/harness";
import { freePort, skipWithoutLinux, until } from "@quorate/testkit";
import { type Client, ClientError, type ClientOptions, type EndpointStatus, type Watch } from "../api.ts";
import { Relay } from "../testing/node-relay.ts";
import { collect, failsWith, forEachTarget, LONG, times } from "../testing/node-suite.ts";

/** Without the strict check, a change of members need not wait until all have been connected for five seconds. */
const FLAGS = ["--strict-reconfig-check=false"];

/** Rethrows all but an unknown outcome, which any write may have while the leader changes. */
function unknown(error: unknown): undefined {
  if (error instanceof ClientError && error.code === "OutcomeUnknown") return undefined;
  throw error;
}

/** Puts until one put is acknowledged. Returns its revision. */
async function write(db: Client, key: string): Promise<number> {
  for (;;) {
    const result = await db.put(key, "").catch(unknown);
    if (result !== undefined) return result.revision;
  }
}

/** Asserts that the watch of one key reports each of its versions once, up to a revision. */
async function assertComplete(watch: Watch, revision: number): Promise<void> {
  let version = 0;
  for await (const event of watch) {
    assert.equal(event.version, ++version);
    if (event.modRevision === revision) return;
  }
  assert.fail("the watch has ended");
}

function statusOf(db: Client, member: LabMember): EndpointStatus | undefined {
  return db.endpoints.find(({ url }) => url === member.clientUrl);
}

forEachTarget("client/failures", (target) => {
  const cluster = new LabCluster({ ...target.lab, size: 3, flags: FLAGS });
  /** Each member is reached by its peers through a relay. */
  const peers = new Map<LabMember, { readonly relay: Relay; readonly flags: readonly string[] }>();
  const boot = async (member: LabMember): Promise<void> => {
    await cluster.boot(member, peers.get(member)!.flags);
    await member.loggedReady();
  };
  before(async () => {
    for (let i = 0; i < 3; i++) {
      const [member, port] = [await cluster.place(), await freePort()];
      const relay = await Relay.start(port, member.place.peerPort);
      peers.set(member, { relay, flags: [`--listen-peer-urls=http://127.0.0.1:${port}`] });
    }
    await Promise.all(cluster.members.map(boot));
  });
  after(async () => {
    await cluster.stop();
    for (const { relay } of peers.values()) relay.close();
  });

  /** Resolves when the client is connected to all three voters. */
  async function connect(t: TestContext, options: ClientOptions = {}): Promise<Client> {
    const db = await target.connect(t, { endpoints: cluster.running.map(({ clientUrl }) => clientUrl), ...options });
    await until(() => db.endpoints.filter(({ state }) => state === "ready").length >= 3, "three ready endpoints");
    return db;
  }
  const idOf = async (member: LabMember): Promise<bigint> => (await member.ready()).header!.memberId;

  it("learns the other members from the leader, and continues when that is killed", async (t) => {
    const leader = await cluster.leader();
    const db = await target.connect(t, { endpoints: [leader.clientUrl] });
    const watch = db.watch({ key: "killed" });
    const [lock] = await Promise.all([db.lock("lock", LONG), watch.ready]);
    await until(() => db.endpoints.length === 3, "the member list");
    await write(db, "killed");
    const outcomes = Promise.all(times(20, (i) => db.put(`once/${i}`, "").catch(unknown)));
    await leader.kill();
    const acknowledged = await outcomes;
    await assertComplete(watch, await write(db, "killed"));
    for (const [i, result] of acknowledged.entries()) {
      const entry = await db.get(`once/${i}`);
      assert.equal(entry?.version ?? 1, 1, "no write is applied twice");
      if (result !== undefined) assert.equal(entry?.modRevision, result.revision);
    }
    assert.deepEqual([lock.signal.aborted, (await db.txn({ compare: [lock.guard] })).succeeded], [false, true]);
    await boot(leader);
    await until(() => statusOf(db, leader)?.state === "ready", "the restarted member is used again");
  });

  it("leaves a frozen member, and returns to it", { skip: skipWithoutLinux("SIGSTOP") }, async (t) => {
    const frozen = (await cluster.followers())[0]!;
    const db = await connect(t);
    // Members take turns, so each has one.
    const watches = times(3, () => db.watch({ key: "frozen" }));
    await Promise.all(watches.map(({ ready }) => ready));
    frozen.process.child.kill("SIGSTOP");
    try {
      await Promise.all(times(6, () => db.get("frozen")));
      await until(() => statusOf(db, frozen)?.state !== "ready", "the member leaves the rotation");
      const revision = await write(db, "frozen");
      await Promise.all(watches.map((watch) => assertComplete(watch, revision)));
    } finally {
      frozen.process.child.kill("SIGCONT");
    }
    await until(() => statusOf(db, frozen)?.state === "ready", "the member is used again");
  });

  it("moves watches and reads away from a member that is cut off from its peers", async (t) => {
    const lonely = (await cluster.followers())[0]!;
    const [db, id] = [await connect(t), await idOf(lonely)];
    const direct = await target.connect(t, { endpoints: [lonely.clientUrl], sync: false });
    let interruption: ClientError | undefined;
    const stuck = direct.watch({ key: "cut", onStatus: (error) => (interruption = error ?? interruption) });
    const watches = times(3, () => db.watch({ key: "cut" }));
    await Promise.all([stuck, ...watches].map(({ ready }) => ready));
    const keys = times(150, (i) => `before/${i}`);
    await Promise.all(keys.map((key) => direct.put(key, "")));
    for (const [member, { relay }] of peers) member === lonely ? relay.lose("everything") : relay.block(id);
    let revision: number;
    try {
      await until(() => interruption?.message === "etcdserver: no leader", "the watch reports the lost leader");
      revision = await write(db, "cut");
      await Promise.all(watches.map((watch) => assertComplete(watch, revision)));
      for (let i = 0; i < 3; i++) assert.equal((await db.get("cut"))?.modRevision, revision);
      assert.equal(await direct.get("cut", { serializable: true }), undefined);
      // Each of these reads takes two requests.
      const listed = await collect(direct.list({ prefix: "before/", serializable: true }));
      assert.deepEqual(new Set(listed.map(({ key }) => key)), new Set(keys));
      const entries = await direct.getMany(keys, { serializable: true });
      assert.deepEqual(new Set(entries.map((entry) => entry?.key)), new Set(keys));
    } finally {
      for (const { relay } of peers.values()) relay.reset();
    }
    await assertComplete(stuck, revision);
  });

  it("moves the leadership through any endpoint", async (t) => {
    const db = await connect(t);
    const follower = (await cluster.followers())[0]!;
    const id = await idOf(follower);
    const direct = await target.connect(t, { endpoints: [follower.clientUrl], sync: false });
    await failsWith("NotLeader", direct.maintenance.moveLeader(id));
    await db.maintenance.moveLeader(id);
    assert.equal((await direct.maintenance.status()).leader, id);
  });

  it("sends nothing to a learner, and follows its promotion and removal", async (t) => {
    const admin = await connect(t, { sync: false });
    const following = await connect(t, { sync: true, syncIntervalMs: 200 });
    const [voters, learner] = [cluster.running, await cluster.place()];
    const { id } = (await admin.cluster.add([learner.peerUrl], { learner: true })).member;
    // Not the learner, which etcd 3.5 would then list as a voter.
    await admin.cluster.update(await idOf(voters[0]!), [voters[0]!.peerUrl]);
    await failsWith("LearnerNotReady", admin.cluster.promote(id));
    await cluster.join(learner, voters);
    await learner.loggedReady();
    const db = await connect(t, { sync: false });
    const watch = db.watch({ key: "learner" });
    for (let i = 0; i < 8; i++) await db.put("learner", "");
    assert.equal((await collect(watch, 8)).at(-1)?.version, 8);
    await until(() => statusOf(db, learner)?.isLearner === true, "the learner is recognized");
    assert.equal((await db.maintenance.status({ endpoint: learner.clientUrl })).isLearner, true);
    assert.equal(statusOf(following, learner), undefined);
    await cluster.wait("the promotion", () =>
      admin.cluster.promote(id).then(
        () => true,
        (error: ClientError) => (error.code === "LearnerNotReady" ? undefined : Promise.reject(error)),
      ),
    );
    await until(() => statusOf(db, learner)?.isLearner === false, "the new voter joins the rotation");
    await until(() => statusOf(following, learner) !== undefined, "the new voter is added");
    await admin.cluster.remove(id);
    await until(() => statusOf(following, learner) === undefined, "the removed member is dropped");
  });
});
