/** Everything in a client that holds revisions, leases or tokens, across a restore with the same flags. */
import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import { ETCD_RELEASES, LabProxy, urlOf } from "@quorate/harness";
import { newWatchCreateRequest, WatchService } from "@quorate/proto";
import { waitUntil } from "@quorate/testkit";
import type { Client, ClientOptions } from "../api.ts";
import { readHistory } from "../history.ts";
import { PATIENT, Restorable } from "../testing/node-restorable.ts";
import { collect, failsWith, fired, isSelected, LONG, PATIENT_MS, pairs } from "../testing/node-suite.ts";
import { connect as connectWithFetch } from "../transport/fetch-connect.ts";
import { connect } from "../transport/node-connect.ts";

type Setting = {
  readonly name: string;
  readonly minor?: string;
  /** This command starts etcd. A restore of etcd, or of copied files, shows only in a revision that goes back. */
  readonly program?: readonly string[];
  readonly skip?: string | false;
  readonly copiesFiles?: boolean;
  readonly raises?: boolean;
  readonly via?: "fetch" | "proxy";
};

const SETTINGS: readonly Setting[] = [
  { name: "Quorate" },
  { name: "Quorate, raised revision", raises: true },
  { name: "Quorate, fetch", via: "fetch" },
  { name: "Quorate, gRPC proxy", via: "proxy" },
  { name: "Quorate, copied files", copiesFiles: true },
  ...ETCD_RELEASES.filter(({ minor }) => minor !== "3.6").map((etcd) => ({ name: `etcd ${etcd.minor}`, ...etcd })),
];
const LOST_WRITES = 30;
const USER: ClientOptions = { user: "ann", password: "secret", namespace: "app/" };

async function addUsers({ auth }: Client): Promise<void> {
  await auth.roles.add("app");
  await auth.roles.grant("app", "readwrite", { prefix: "app/" });
  for (const [user, role] of [
    ["root", "root"],
    ["ann", "app"],
  ] as const) {
    await auth.users.add(user, "secret");
    await auth.users.grantRole(user, role);
  }
  await auth.enable();
}

/** Starts work whose failure is examined later. */
function later<T>(work: Promise<T>): Promise<T> {
  work.catch(() => {});
  return work;
}

/** What a client holds from before the backup. */
async function beforeBackup(db: Client) {
  for (const key of ["a", "b", "c"]) await db.put(`view/${key}`, "saved");
  await db.put("counter", "saved");
  // Its lease is in the backup, but the process that it stands for is gone.
  await db.put("replaced", "earlier process", LONG);
  await db.queue("queue").push("saved");
  const kept = await db.lock("kept", LONG);
  const first = await db.lock("passed", LONG);
  const second = db.lock("passed", LONG);
  while ((await db.count({ prefix: "passed/" })) < 2);
  return { kept, first, second };
}

/** What it holds from the part of the history that the restore loses. */
async function afterBackup(db: Client, { first, second }: Awaited<ReturnType<typeof beforeBackup>>) {
  // The first write of the new history gets the same revision.
  await db.put("counter", "lost");
  // Without an ID only a lower revision shows the restore, so the client's own later writes must not make up for it.
  for (let i = 0; i < LOST_WRITES; i++) await db.put("padding", "");
  await first.release();
  await db.put("view/a", "lost");
  await db.put("view/lost", "lost");
  const locks = { overtaken: await second, forgotten: await db.lock("forgotten", LONG) };
  const waiter = later(db.lock("forgotten", LONG));
  while ((await db.count({ prefix: "forgotten/" })) < 2);
  const leaders = db.election("forgotten").observe();
  await leaders.next();
  const lists = [false, true].map((serializable) => db.list({ prefix: "view/", pageSize: 1, serializable }));
  for (const list of lists) await list.next();
  const watch = db.watch({ prefix: "view/" });
  const revision = await watch.ready;
  let hasBegun = false;
  const onEvents = (): void => {
    hasBegun = true;
  };
  const range = {
    range: { key: "counter" },
    from: 1,
    to: revision + 1_000,
    timeoutMs: PATIENT_MS,
    silenceMs: PATIENT_MS,
  };
  const history = later(readHistory(db, { ...range, onCompacted: async () => {}, onEvents }));
  await waitUntil("the past changes arrive", PATIENT_MS, () => hasBegun || undefined);
  await Promise.all(["registered", "replaced"].map((key) => db.register(key, "here", LONG)));
  await (await db.queue("queue").take(LONG)).ack();
  const consumer = later(db.queue("queue").take(LONG));
  const [session, view] = [await db.session(LONG), await db.view({ prefix: "view/" })];
  return { ...locks, waiter, leaders, lists, watch, history, consumer, session, view };
}

for (const { name, minor = "quorate", program, skip = false, copiesFiles = false, raises, via } of SETTINGS) {
  if (!isSelected(minor)) continue;
  describe(`client, across a restore: ${name}`, { skip }, () => {
    const hasNewId = program === undefined && !copiesFiles;
    let cluster: Restorable;
    let proxy: LabProxy | undefined;
    let db: Client;
    let old: Awaited<ReturnType<typeof beforeBackup>> & Awaited<ReturnType<typeof afterBackup>>;
    let oldId: bigint | undefined;
    let updated: Promise<string>;

    async function restore(): Promise<void> {
      if (copiesFiles) return cluster.putFilesBack();
      await cluster.restore(async (root) => {
        await root.put("app/counter", "restored");
        // With an ID, it makes no difference that the revision is higher than ever.
        for (let i = 0; hasNewId && i < LOST_WRITES + 20; i++) await root.put("other", "");
      }, raises);
    }

    before(async () => {
      cluster = await Restorable.start({ mode: "spawned", ...(program === undefined ? {} : { program }) });
      await cluster.asRoot(addUsers);
      const log = `${cluster.member.place.dataDir}.proxy.log`;
      if (via === "proxy") proxy = await LabProxy.start([`--endpoints=${cluster.endpoint}`], log);
      const options = { ...PATIENT, ...USER, endpoints: [proxy === undefined ? cluster.endpoint : urlOf(proxy.port)] };
      db = await (via === "fetch" ? connectWithFetch : connect)(options);
      const saved = await beforeBackup(db);
      await (copiesFiles ? cluster.copyFiles() : cluster.save());
      old = { ...saved, ...(await afterBackup(db, saved)) };
      oldId = await cluster.asRoot(async (root) => (await root.maintenance.status()).historyId);
      let restored: Promise<void> | undefined;
      const change = async (entry: { text(): string } | undefined): Promise<string> => {
        restored ??= restore();
        await restored;
        return `${entry?.text()} and updated`;
      };
      updated = later(db.update("counter", change));
      await cluster.member.wait("the restore has begun", () => restored && true);
      await restored;
    });
    after(async () => {
      await db?.close({ force: true });
      await proxy?.stop();
      await cluster?.stop();
    });

    it("runs a transaction again, although what it read has the same revision", async () => {
      assert.equal(await updated, `${copiesFiles ? "saved" : "restored"} and updated`);
    });

    it("fails a watch", () => failsWith("ClusterChanged", collect(old.watch)).then());

    it("fails a read of past changes", () => failsWith("ClusterChanged", old.history).then());

    it("fails a list between its pages, also a serializable one", async () => {
      for (const list of old.lists) await failsWith("ClusterChanged", collect(list));
    });

    it("lists a view again, and keeps it up to date", async () => {
      await cluster.member.wait("the view is listed again", () => old.view.size === 3 || undefined);
      await db.put("view/b", "new");
      await cluster.member.wait("the view has the put", () => old.view.get("view/b")?.text() === "new" || undefined);
      assert.deepEqual(pairs(old.view), ["view/a=saved", "view/b=new", "view/c=saved"]);
    });

    it("takes the lock from a holder whose key is gone", async () => {
      assert.match(await fired(old.forgotten.signal), /^(LockLost|LeaseLost)$/);
    });

    it("takes the lock from a holder whose predecessor is back", async () => {
      assert.equal(await fired(old.overtaken.signal), "LockLost");
    });

    it("gives the lock to a waiter, and shows it to an observer", async () => {
      const { key } = await old.waiter;
      assert.ok(await db.get(key));
      for await (const leader of old.leaders) if (leader?.key === key) break;
    });

    it("puts registered keys again, also over the value of an earlier process", async () => {
      for (const key of ["registered", "replaced"])
        await cluster.member.wait(`${key} is back`, async () => (await db.get(key))?.text() === "here" || undefined);
    });

    it("gives a waiting consumer a job that is back in the queue", async () => {
      assert.equal((await old.consumer).text(), "saved");
    });

    it("ends a session whose lease is gone", async () => {
      assert.equal(await fired(old.session.signal), "LeaseLost");
    });

    it("leaves the lock with a holder that is in the backup", async () => {
      await db.update("guarded", () => "yes", { guard: [old.kept.guard] });
      assert.equal(old.kept.signal.aborted, false);
    });

    // etcd has no history ID.
    if (program === undefined)
      it("reports the history ID to a user without root", async () => {
        const { historyId } = await db.maintenance.status();
        assert.deepEqual([typeof oldId, typeof historyId, historyId !== oldId], ["bigint", "bigint", hasNewId]);
      });
  });
}

describe("client, across a restore: other clients of the gRPC proxy", () => {
  it("has the proxy cancel the watch of one of etcd's clients, which never sees the ID", async (t) => {
    const cluster = await Restorable.start({ mode: "spawned" });
    t.after(() => cluster.stop());
    const proxy = await LabProxy.start(
      [`--endpoints=${cluster.endpoint}`],
      `${cluster.member.place.dataDir}.proxy.log`,
    );
    t.after(() => proxy.stop());
    const client = proxy.client();
    t.after(() => client.close());
    const stream = client.stream(WatchService.watch);
    stream.call.write({
      requestUnion: { kind: "createRequest", value: newWatchCreateRequest({ key: Uint8Array.of(1) }) },
    });
    const { created, historyId } = await cluster.member.wait("the watch is created", () => stream.messages[0]);
    assert.deepEqual([created, historyId], [true, 0n]);
    await cluster.save();
    await cluster.restore();
    const { canceled, cancelReason } = await cluster.member.wait("the watch ends", () => stream.messages[1]);
    assert.deepEqual([canceled, cancelReason.split(":")[0]], [true, "the cluster was restored or replaced"]);
  });
});

for (const { minor, program, skip } of ETCD_RELEASES.filter((etcd) => etcd.minor !== "3.6" && isSelected(etcd.minor))) {
  describe(`client, across a restore that loses no revision: etcd ${minor}`, { skip }, () => {
    it("fails a watch, because the term went back", async (t) => {
      const cluster = await Restorable.start({ mode: "spawned", program });
      t.after(() => cluster.stop());
      await cluster.save();
      // Every start is an election.
      for (let i = 0; i < 2; i++) await cluster.restart();
      await using db = await connect({ ...PATIENT, endpoints: [cluster.endpoint], sync: false });
      const watch = db.watch({ prefix: "" });
      await watch.ready;
      await cluster.restore();
      await db.put("k", "new");
      await assert.rejects(watch[Symbol.asyncIterator]().next(), { code: "ClusterChanged", message: /term went back/ });
    });
  });
}
