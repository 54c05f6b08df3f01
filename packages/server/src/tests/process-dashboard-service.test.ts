/** The Dashboard service of real members, called as a page calls it: through the JSON gateway of one member. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { idToHex } from "@quorate/base";
import { type Client, connectWithFetch } from "@quorate/client";
import { diagnose, observationsOf } from "@quorate/diagnosis";
import { LabCluster, type LabMember, MixedCluster, suiteCluster, urlOf } from "@quorate/harness";
import {
  type ClusterReport,
  Contact,
  DashboardService as Dashboard,
  type MemberTrace,
  ProgressMode,
  RaftRole,
  type ReportRequest,
  TracePoint,
  type WriteTrace,
} from "@quorate/proto";
import { createCertificateAuthority, skipWithoutEtcd, tempFolder } from "@quorate/testkit";
import { LONG_TIMEOUTS, statusAt } from "../testing/node-status.ts";

const PATIENT = { timeoutMs: 60_000, connectTimeoutMs: 60_000 };
const ROOT = { user: "root", password: "the password of root" };
type Login = { readonly user?: string; readonly password?: string };

async function pageOf(t: TestContext, { clientUrl }: LabMember, login: Login = {}): Promise<Client> {
  const db = await connectWithFetch({ endpoints: clientUrl, sync: false, ...PATIENT, ...login });
  t.after(() => db.close({ force: true }));
  return db;
}

/** Waits for a report in which the members have these contacts, in the order of their names. */
function reportWith(lab: Pick<LabCluster, "wait">, db: Client, contacts: readonly Contact[]): Promise<ClusterReport> {
  return lab.wait(`the contacts ${contacts}`, async () => {
    const report = await db.call(Dashboard.report, {});
    const isNamed = report.members.every(({ name }) => name !== "");
    return isNamed && `${report.members.map(({ contact }) => contact)}` === `${contacts}` ? report : undefined;
  });
}

function timeOf({ events }: MemberTrace, point: TracePoint, peer = 0n): number {
  return events.find((event) => event.point === point && event.peer === peer)?.atUs ?? Number.NaN;
}

function assertRising(times: readonly number[], trace: WriteTrace): void {
  const shown = JSON.stringify(trace, (_, value) => (typeof value === "bigint" ? idToHex(value) : value));
  for (let i = 1; i < times.length; i++) assert.ok(times[i - 1]! <= times[i]!, `${times} in ${shown}`);
}

const ALL = [Contact.REPORTING, Contact.REPORTING, Contact.REPORTING];

describe("server/dashboard-service: three members", () => {
  // With this timeout no election happens unless a test causes it.
  const lab = suiteCluster({ mode: "spawned", size: 3, flags: ["--election-timeout=3000", "--bcrypt-cost=4"] });

  it("reports every member through a follower", async (t) => {
    const db = await pageOf(t, (await lab.followers())[0]!);
    await db.put("secret key", "secret value");
    await db.get("secret key");
    const applied = await lab.settled();
    const report = await reportWith(lab, db, ALL);
    const leader = report.members.find((member) => member.report?.raft?.role === RaftRole.LEADER)!;
    assert.equal(leader.name, (await lab.leader()).place.name);
    for (const { ID, report: own } of report.members) {
      assert.ok(own!.raft!.appliedIndex >= applied);
      assert.equal(own!.raft!.changes.at(-1)!.leader, leader.ID);
      assert.equal(own!.store!.keys, 1);
      assert.ok(own!.load!.walFsyncs!.sumUs > 0);
      const served = ID === report.header!.memberId ? 1 : 0;
      const counts = [own!.load!.reads!, own!.load!.writes!].map(({ counts }) => counts.reduce((a, b) => a + b));
      assert.deepEqual(counts, [served, served]);
    }
    const { entries, progress } = leader.report!.raft!;
    assert.deepEqual(entries.filter(({ kind }) => kind === "put").length, 1);
    assert.deepEqual([entries[0]!.kind, entries[3]!.kind], ["membership", "empty"]);
    assert.deepEqual(
      progress.map(({ state }) => state),
      [ProgressMode.REPLICATE, ProgressMode.REPLICATE],
    );
    assert.doesNotMatch(Buffer.from(Dashboard.report.encodeResponse(report)).toString("latin1"), /secret/);
    assert.deepEqual(diagnose(observationsOf(report)), []);
  });

  for (const through of ["leader", "follower"] as const) {
    it(`traces a write through the ${through}, in causal order, and leaves nothing behind`, async (t) => {
      const db = await pageOf(t, through === "leader" ? await lab.leader() : (await lab.followers())[0]!);
      const trace = await db.call(Dashboard.traceWrite, {});
      const { leader: leaderId } = await db.maintenance.status();
      const origin = trace.members.find(({ ID }) => ID === trace.header!.memberId)!;
      const leader = trace.members.find(({ ID }) => ID === leaderId)!;
      const P = TracePoint;
      assert.equal(timeOf(origin, P.PROPOSED), 0);
      const forwarding = [timeOf(origin, P.FORWARD_SENT, leader.ID), timeOf(leader, P.FORWARD_RECEIVED, origin.ID)];
      const own = [P.STORING, P.STORED, P.APPLIED].map((point) => timeOf(leader, point));
      assertRising([0, ...(origin === leader ? [] : forwarding), ...own], trace);
      assertRising([timeOf(origin, P.COMMITTED), timeOf(origin, P.APPLIED), timeOf(origin, P.RESPONDED)], trace);
      for (const follower of trace.members.filter((member) => member !== leader)) {
        const there = (point: TracePoint): number => timeOf(follower, point, leader.ID);
        const here = (point: TracePoint): number => timeOf(leader, point, follower.ID);
        const stored = [timeOf(follower, P.STORING), timeOf(follower, P.STORED)];
        assertRising(
          [here(P.APPEND_SENT), there(P.APPEND_RECEIVED), ...stored, there(P.ACK_SENT), here(P.ACK_RECEIVED)],
          trace,
        );
        assertRising(
          [timeOf(leader, P.COMMITTED), here(P.COMMIT_SENT), there(P.COMMIT_RECEIVED), timeOf(follower, P.APPLIED)],
          trace,
        );
        assert.equal(follower.uncertaintyUs > 0, follower !== origin);
      }
      assert.match(trace.key, /^\/quorate\/trace\/[0-9a-f]+$/);
      assert.equal((await db.get(trace.key, { revision: trace.header!.revision }))?.text(), "Trace a write");
      assert.deepEqual([trace.isDeleted, await db.get(trace.key), await db.leases.list()], [true, undefined, []]);
    });
  }

  it("refuses peer requests of another cluster, and traces of other keys", async (t) => {
    const member = lab.members[0]!;
    const { clusterId } = await (await pageOf(t, member)).maintenance.status();
    const post = async (path: string, id: bigint, body = ""): Promise<number> => {
      const init = { method: "POST", headers: { "x-etcd-cluster-id": idToHex(id) }, body };
      return (await fetch(`${member.peerUrl}/quorate/inspect${path}`, init)).status;
    };
    assert.equal(await post("/report", clusterId + 1n), 412);
    assert.equal(await post("/trace/begin", clusterId, "secret key"), 400);
    assert.equal(await post("/trace/end", clusterId, "/quorate/trace/1"), 409);
    assert.equal(await post("/etcdserverpb.KV/Put", clusterId), 404);
  });

  it("with auth, serves only root, and tells nothing about users", async (t) => {
    const admin = await pageOf(t, lab.members[0]!);
    await admin.auth.users.add("root", ROOT.password);
    await admin.auth.roles.add("root");
    await admin.auth.users.grantRole("root", "root");
    await admin.auth.users.add("annabel", "hers");
    await admin.auth.enable();
    const member = lab.members[0]!;
    const [ann, root] = [await pageOf(t, member, { user: "annabel", password: "hers" }), await pageOf(t, member, ROOT)];
    await assert.rejects(admin.call(Dashboard.report, {}), { code: "Unauthenticated" });
    await assert.rejects(ann.call(Dashboard.report, {}), { code: "PermissionDenied" });
    await assert.rejects(ann.call(Dashboard.traceWrite, {}), { code: "PermissionDenied" });
    await assert.rejects(admin.call(Dashboard.reportByPassword, { name: "root", password: ROOT.password }), /log in/);
    const report = await reportWith(lab, root, ALL);
    const { entries } = report.members[0]!.report!.raft!;
    assert.deepEqual([...new Set(entries.flatMap(({ kind, size }) => (kind === "auth" ? [size] : [])))], [0]);
    assert.doesNotMatch(Buffer.from(Dashboard.report.encodeResponse(report)).toString("latin1"), /annabel|root|\$2/);
    assert.equal((await root.call(Dashboard.traceWrite, {})).isDeleted, true);
    const { clusterId } = report.header!;
    const path = "/quorate/inspect/etcdserverpb.Maintenance/Defragment";
    const anonymous = await fetch(member.peerUrl + path, {
      method: "POST",
      headers: { "x-etcd-cluster-id": idToHex(clusterId) },
    });
    assert.equal(await anonymous.text(), "etcdserver: user name is empty");
  });

  it("passes a leadership transfer and a defragmentation on to other members", async (t) => {
    const db = await pageOf(t, lab.members[0]!, ROOT);
    const { members } = await reportWith(lab, db, ALL);
    // The last transfer at the latest starts at another member.
    for (const { ID: targetID } of [members[1]!, members[2]!]) {
      await db.call(Dashboard.moveLeader, { targetID });
      await lab.wait("the new leader", async () => (await db.maintenance.status()).leader === targetID || undefined);
    }
    await assert.rejects(db.call(Dashboard.moveLeader, { targetID: 1n }), /bad leader transferee/);
    await db.call(Dashboard.defragment, { memberID: members[1]!.ID });
    const counts = lab.members.map(async ({ place }) => {
      const metrics = await (await fetch(`${urlOf(place.clientPort)}/metrics`)).text();
      return /^etcd_disk_backend_defrag_duration_seconds_count (\d+)/m.exec(metrics)?.[1];
    });
    assert.deepEqual(await Promise.all(counts), ["0", "1", "0"]);
    await assert.rejects(db.call(Dashboard.defragment, { memberID: 1n }), /member not found/);
  });

  it("traces without a member that is down, and reports without a quorum", async (t) => {
    const [db, anonymous] = [await pageOf(t, lab.members[0]!, ROOT), await pageOf(t, lab.members[0]!)];
    await lab.members[1]!.kill();
    const { members } = await reportWith(lab, db, [Contact.REPORTING, Contact.UNREACHABLE, Contact.REPORTING]);
    const trace = await db.call(Dashboard.traceWrite, {});
    assert.deepEqual(
      trace.members.map(({ events, error }) => [events.length > 0, error === ""]),
      [
        [true, true],
        [false, false],
        [true, true],
      ],
    );
    await assert.rejects(
      db.call(Dashboard.defragment, { memberID: members[1]!.ID }),
      /cannot pass the request on to m2/,
    );
    await lab.members[2]!.kill();
    await lab.wait("no leader", async () => (await db.maintenance.status()).leader === undefined || undefined);
    const report = await reportWith(lab, db, [Contact.REPORTING, Contact.UNREACHABLE, Contact.UNREACHABLE]);
    const codes = diagnose(observationsOf(report)).map(({ code }) => code);
    assert.deepEqual(codes, ["NoLeader", "MemberUnreachable", "MemberUnreachable"]);
    const own = (await statusAt([lab.members[0]!.clientUrl], ...LONG_TIMEOUTS)).problems[0]!.advice;
    const shown = diagnose(observationsOf(report))[0]!.advice;
    for (const advice of [own, shown]) {
      assert.match(JSON.stringify(advice), /split the cluster in two.*best survivor is .*--join-user=root/);
    }
    assert.deepEqual(...[own, shown].map((advice) => /its log ends.*?\./.exec(JSON.stringify(advice))![0]));
    const [check] = diagnose(observationsOf(report))[1]!.advice;
    assert.ok(check!.text.endsWith(` ${lab.members[1]!.peerUrl}`), check!.text);
    const byPassword = (name: string, password: string) =>
      anonymous.call(Dashboard.reportByPassword, { name, password });
    assert.equal((await byPassword("root", ROOT.password)).members.length, 3);
    await assert.rejects(byPassword("root", "wrong"), { code: "AuthFailed" });
    await assert.rejects(byPassword("nobody", ""), { code: "AuthFailed" });
    await assert.rejects(byPassword("annabel", "hers"), { code: "PermissionDenied" });
  });
});

describe("server/dashboard-service", () => {
  it("reports the certificate that is being served, and only its own CA", async (t) => {
    const [authority, other] = [createCertificateAuthority("our CA"), createCertificateAuthority("another CA")];
    const folder = tempFolder();
    const [cert, key, ca] = [join(folder, "cert"), join(folder, "key"), join(folder, "ca")];
    const install = (name: string): void => {
      const pair = authority.issue(name);
      writeFileSync(cert, pair.cert);
      writeFileSync(key, pair.key);
    };
    install("first");
    writeFileSync(ca, `${other.ca}\n${authority.ca}`);
    const lab = await LabCluster.placeFor(t, { mode: "inside", size: 1 });
    const [member] = lab.members;
    const url = `https://127.0.0.1:${member.place.clientPort}`;
    await lab.boot(member, [
      `--listen-client-urls=${url}`,
      `--cert-file=${cert}`,
      `--key-file=${key}`,
      `--trusted-ca-file=${ca}`,
    ]);
    const tls = { ca: authority.ca, ...authority.issue("client") };
    const db = await lab.connect({ endpoints: url, sync: false, tls });
    const subjects = async (): Promise<string[]> => {
      const { members } = await reportWith(lab, db, [Contact.REPORTING]);
      return members[0]!.report!.certificates.map(({ use, subject }) => `${use} ${subject}`);
    };
    assert.deepEqual(await subjects(), ["server CN=first", "ca CN=our CA"]);
    install("second");
    assert.deepEqual(await subjects(), ["server CN=second", "ca CN=our CA"]);
  });

  it("obeys --dashboard, and still reports to its peers with off", async (t) => {
    const lab = await LabCluster.placeFor(t, { mode: "inside", size: 2 });
    const [first, second] = lab.members;
    await Promise.all([lab.boot(first, ["--dashboard=read-only"]), lab.boot(second, ["--dashboard=off"])]);
    const [readOnly, off] = [await pageOf(t, first), await pageOf(t, second)];
    const { ID } = (await reportWith(lab, readOnly, [Contact.REPORTING, Contact.REPORTING])).members[0]!;
    const histories = async (request: ReportRequest): Promise<boolean[]> =>
      (await readOnly.call(Dashboard.report, request)).members.map(({ report }) => report?.history !== undefined);
    assert.deepEqual(await Promise.all([histories({}), histories({ history: {} })]), [
      [false, false],
      [true, false],
    ]);
    await assert.rejects(readOnly.call(Dashboard.traceWrite, {}), /read-only/);
    await assert.rejects(readOnly.call(Dashboard.moveLeader, { targetID: ID }), /read-only/);
    await assert.rejects(readOnly.call(Dashboard.defragment, { memberID: ID }), /read-only/);
    await assert.rejects(off.call(Dashboard.report, {}), /turned off/);
  });

  it("shows a member of etcd as such, and traces a write that it leads", { skip: skipWithoutEtcd() }, async (t) => {
    const lab = await MixedCluster.start(["quorate", "quorate", "etcd"], { all: ["--election-timeout=3000"] });
    t.after(() => lab.stop());
    await lab.letLead(lab.members[2]!);
    const db = await pageOf(t, lab.members[0]!.ours);
    const report = await reportWith(lab, db, [Contact.REPORTING, Contact.REPORTING, Contact.ETCD]);
    const { members: asked } = await db.call(Dashboard.report, { history: {} });
    assert.deepEqual(
      asked.map((member) => member.report?.history !== undefined),
      [true, true, false],
    );
    assert.match(report.members[2]!.version, /^3\.\d+\.\d+$/);
    assert.deepEqual(diagnose(observationsOf(report)), []);
    const { members } = await db.call(Dashboard.traceWrite, {});
    assert.deepEqual(
      members.map(({ error }) => error),
      ["", "", "it runs etcd"],
    );
    await assert.rejects(
      db.call(Dashboard.moveLeader, { targetID: report.header!.memberId }),
      /it runs etcd; use the command line/,
    );
  });
});
