/** Workers keep making progress beside suspect jobs, after a restore, on a thin link and in a full cluster. */
import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import { pathToFileURL } from "node:url";
import { urlOf } from "@quorate/harness";
import { AlarmAction, AlarmType, MaintenanceService } from "@quorate/proto";
import { findInstalled, notInstalled, runCommand, SlowLink, waitUntil } from "@quorate/testkit";
import { PATIENT, Restorable } from "../testing/node-restorable.ts";
import { collect, fired, LONG, PATIENT_MS, times } from "../testing/node-suite.ts";
import { connect } from "../transport/node-connect.ts";

const RELEASES = ["1466ccf", "bb4a519"].map((commit) => findInstalled(`quorate-${commit}/dist/client.js`));
const withReleases = { skip: RELEASES.includes(undefined) && notInstalled("earlier release", "releases") };
const SHARED = { ...LONG, sharedLease: true };
const HOUR_MS = 3_600_000;

const eventually = (what, check) => waitUntil(what, PATIENT_MS, async () => (await check()) || undefined);
const counted = (queue, state, n) => eventually(`${n} are ${state}`, async () => (await queue.counts())[state] === n);
const pushAll = (queue, values) => Promise.all(values.map((value) => queue.push(value)));
const never = () => new Promise(() => {});

describe("client/queue-stalls", () => {
  let cluster: Restorable;
  before(async () => {
    cluster = await Restorable.start({ mode: "spawned" }, ["--auto-disarm-nospace=false"]);
  });
  after(() => cluster.stop());

  const optionsOf = (t) => ({ ...PATIENT, endpoints: [cluster.endpoint], sync: false, namespace: `${t.name}/` });
  const alarm = (action) =>
    cluster.member.client.ok(MaintenanceService.alarm, { action, memberID: 1n, alarm: AlarmType.NOSPACE });

  async function open(t, options = {}, connectWith = connect) {
    const db = await connectWith({ ...optionsOf(t), ...options });
    t.after(() => db.close({ force: true }));
    return { db, queue: db.queue("q") };
  }

  async function openBehind(t, link, options) {
    return open(t, { endpoints: [urlOf(await link.open(cluster.member.place.clientPort))], ...options });
  }

  /** Two deploys interrupt these jobs. */
  async function pushSuspects(t, name, values) {
    await pushAll((await open(t)).db.queue(name), values);
    for (let i = 0; i < 2; i++) {
      const [{ db }, jobs] = [await open(t), []];
      db.queue(name).work((job) => jobs.push(job) && never(), { ...SHARED, concurrency: values.length });
      await eventually("all run", () => jobs.length === values.length);
      await db.close();
    }
  }

  it("reports a suspect that waits for the suspect of another queue", async (t) => {
    for (const name of ["q", "other"]) await pushSuspects(t, name, [name]);
    const [{ db, queue }, seen] = [await open(t), []];
    const finish = await new Promise((started) => db.queue("other").work(() => new Promise(started), LONG));
    const onError = ({ code, message }, job) => /suspect/.test(message) && seen.push(`${code} ${job}`);
    queue.work((job) => seen.push(job.text()), { ttl: 1, onError });
    await eventually("the wait is reported", () => seen.length > 0);
    finish();
    await eventually("the job runs", () => seen.length > 1);
    assert.deepEqual(seen.slice(0, 2), ["Timeout undefined", "q"]);
  });

  it("withdraws no claims of a concurrent worker when jobs return at once", async (t) => {
    const { db, queue } = await open(t);
    await pushAll(queue, times(500, String));
    const { revision } = await db.put("start", "");
    let runs = 0;
    const handler = (job) => assert.ok(++runs && (job.attempt > 1 || job.text() % 10 > 0));
    const worker = queue.work(handler, { ...SHARED, concurrency: 32, backoff: 0 });
    await eventually("all have run", () => runs === 550);
    await worker.close();
    await db.put("q/claims/end", "");
    let claims = 0;
    for await (const event of db.watch({ prefix: "q/claims/", fromRevision: revision })) {
      if (event.key === "q/claims/end") break;
      if (event.type === "put") claims++;
    }
    assert.equal(claims, 550);
  });

  for (const mode of [LONG, SHARED]) {
    const lease = mode === SHARED ? "a shared lease" : "separate leases";

    it(`runs new jobs beside one suspect, with ${lease}`, async (t) => {
      // They are more than a consumer reads at first.
      await pushSuspects(t, "q", times(300, String));
      const [{ queue }, runs] = [await open(t), []];
      const handler = (job) => new Promise((finish) => runs.push({ finish, text: `${job.text()} ${job.attempt}` }));
      await queue.push("new");
      queue.work(handler, { ...mode, concurrency: 100 });
      await eventually("the new job runs", () => runs.length >= 2);
      runs[0].finish();
      await eventually("the next suspect runs", () => runs.length >= 3);
      assert.equal(runs.map(({ text }) => text).join(), "0 3,new 1,1 3");
      assert.equal((await queue.take(LONG)).text(), "2");
    });

    it(`uses no attempt of other suspects if one kills the process at once, with ${lease}`, async (t) => {
      const { db } = await open(t);
      for (const name of ["q", "other"]) await pushSuspects(t, name, ["a", "b"]);
      const program = `
        const { connect } = await import("${new URL("../../../../dist/client.js", import.meta.url)}");
        const db = await connect(${JSON.stringify(optionsOf(t))});
        const kill = () => process.kill(process.pid, "SIGKILL");
        for (const name of ["q", "other"]) db.queue(name).work(kill, ${JSON.stringify({ ...mode, concurrency: 4 })});`;
      await runCommand(process.execPath, ["--input-type=module", "-e", program]);
      await db.put("after", "");
      const lists = await Promise.all(["q", "other"].map((name) => collect(db.queue(name).list("waiting"))));
      assert.equal(lists.flatMap((jobs) => jobs.map(({ attempts }) => attempts)).join(), "2,2,2");
    });

    it(`stores its decisions after NOSPACE, and can be closed meanwhile, with ${lease}`, async (t) => {
      const { db, queue } = await open(t);
      t.after(() => alarm(AlarmAction.DEACTIVATE));
      const ends = { postpone: (job) => job.postpone(HOUR_MS), fail: (job) => job.fail("no"), throw: assert.fail };
      const [full, refused] = [new AbortController(), new Set()];
      const queues = [...Object.keys(ends).map((name) => [db.queue(name), ends[name]]), [queue, assert.fail]];
      const workers = [];
      for (const [one, end] of queues) {
        await one.push("", { id: "a" });
        const onError = ({ reason }) => reason === "NoSpace" && refused.add(one);
        const handler = (job) => fired(full.signal).then(() => end(job));
        workers.push(one.work(handler, { ...mode, backoff: HOUR_MS, onError }));
        await counted(one, "running", 1);
      }
      await alarm(AlarmAction.ACTIVATE);
      full.abort();
      await eventually("all are refused", () => refused.size === 4);
      await workers[3].close();
      await alarm(AlarmAction.DEACTIVATE);
      const results = [];
      for (const [one] of queues.slice(0, 3)) {
        await counted(one, "running", 0);
        results.push(await one.get("a").then(({ state, attempts }) => `${state} ${attempts}`));
      }
      assert.deepEqual(results, ["delayed 0", "failed 1", "delayed 1"]);
    });
  }

  it("stores a backoff after NOSPACE although it no longer renews the lease, as after an outage", async (t) => {
    const { queue } = await open(t);
    t.after(() => alarm(AlarmAction.DEACTIVATE));
    await queue.push("a");
    const handler = async (job) => {
      await alarm(AlarmAction.ACTIVATE);
      job.detach();
      throw new Error("no");
    };
    const refusals = [];
    const onError = ({ reason }, job) => reason === "NoSpace" && refusals.push(job ? "gives up" : "keeps trying");
    queue.work(handler, { ...LONG, backoff: HOUR_MS, onError });
    await eventually("it is refused", () => refusals.length > 0);
    assert.equal(refusals[0], "keeps trying");
    await alarm(AlarmAction.DEACTIVATE);
    await counted(queue, "delayed", 1);
  });

  it("keeps the last error when a delay ends", async (t) => {
    const { queue } = await open(t);
    const id = await queue.push("a");
    const errors = [];
    const handler = async (job) => {
      if (job.attempt === 1) throw new Error("first");
      errors.push((await queue.get(id)).error);
      void worker.close();
      await job.postpone(0);
    };
    const worker = queue.work(handler, { ...SHARED, backoff: 1 });
    await worker.closed;
    errors.push((await collect(queue.list("waiting")))[0].error);
    await (await queue.take(LONG)).postpone(HOUR_MS);
    assert.deepEqual([...errors, (await queue.get(id)).error], Array(3).fill("Error: first"));
  });

  it("reports a claim that times out, and then asks for fewer values", async (t) => {
    // The first job makes the worker ask for all the others at once, which takes over 3 s.
    await pushAll((await open(t)).queue, [...times(6, String), ...times(27, () => "x".repeat(240_000))]);
    const { queue } = await openBehind(t, new SlowLink({ bytesPerSecond: 2_000_000 }, t), { timeoutMs: 2_000 });
    const [attempts, errors] = [[], []];
    const onError = (error, job) => errors.push(`${error.code} ${job}`);
    queue.work((job) => attempts.push(job.attempt) && never(), { ...SHARED, concurrency: 33, onError });
    await eventually("all run", () => attempts.length === 33);
    assert.deepEqual(attempts, Array(33).fill(1));
    assert.ok(errors.includes("Timeout undefined"), errors.join());
    assert.ok(errors.length < 6, `each small job has led to another timeout: ${errors}`);
  });

  it("reports a timeout of the request that acknowledges one job and claims the next", async (t) => {
    await pushAll((await open(t)).queue, ["small", "x".repeat(1_000_000)]);
    const { queue } = await openBehind(t, new SlowLink({ bytesPerSecond: 400_000 }, t), { timeoutMs: 2_000 });
    const [jobs, errors] = [[], []];
    const onError = ({ code }) => jobs.length > 0 && errors.push({ code, isOver: jobs[0].signal.aborted });
    queue.work((job) => void jobs.push(job), { ...SHARED, onError });
    await eventually("it says so", () => errors.length > 0);
    assert.deepEqual(errors[0], { code: "Timeout", isOver: false });
  });

  it("reports that it cannot reach the cluster", async (t) => {
    const link = new SlowLink({}, t);
    const { queue } = await openBehind(t, link, { timeoutMs: 200 });
    link.close();
    const errors = [];
    queue.work(assert.fail, { onError: ({ code }) => errors.push(code) });
    await eventually("it says so", () => errors.includes("Unavailable"));
  });

  it("shares retried jobs with workers of 0.6.0 and 0.7.0", withReleases, async (t) => {
    const libraries = await Promise.all(RELEASES.map((path) => import(pathToFileURL(path).href)));
    const clients = await Promise.all([{ connect }, ...libraries].map((one) => open(t, {}, one.connect)));
    const [{ queue }, runs] = [clients[0], []];
    const id = await queue.push("a");
    for (const i of [0, 2, 0, 1, 0]) {
      const handler = (job) => {
        runs.push(job.attempt);
        void worker.close();
        throw new Error("no");
      };
      const worker = clients[i].queue.work(handler, { ...LONG, backoff: 0 });
      await worker.closed;
    }
    assert.deepEqual([runs, (await queue.get(id)).state], [[1, 2, 3, 4, 5], "failed"]);
  });

  it("deletes a claim that a restore has brought back on a lease that the next job has", async (t) => {
    const { queue } = await open(t);
    const [id, next] = await pushAll(queue, ["finished", "endless"]);
    const saved = new AbortController();
    queue.work((job) => fired(job.id === id ? saved.signal : job.signal), LONG);
    await counted(queue, "running", 1);
    await cluster.save();
    saved.abort();
    await eventually("the next job runs", async () => (await queue.get(next)).state === "running");
    await cluster.restore();
    await eventually("it is done again", async () => !(await queue.get(id)));
  });

  it("deletes a claim that a restore has brought back on its shared lease", async (t) => {
    const { queue } = await open(t);
    const [id] = await pushAll(queue, ["finished", "endless"]);
    const saved = new AbortController();
    const handler = (job) => fired(job.id === id ? saved.signal : job.signal);
    queue.work(handler, { sharedLease: true, ttl: 15, concurrency: 2 });
    await counted(queue, "running", 2);
    await cluster.save();
    saved.abort();
    await eventually("it is done", async () => !(await queue.get(id)));
    await cluster.restore();
    await eventually("it is done again", async () => !(await queue.get(id)));
  });
});
