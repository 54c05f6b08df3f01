/** `quorate top` against real members. The tests of a cluster build on each other. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, describe, it } from "node:test";
import { idToHex } from "@quorate/base";
import type { Client } from "@quorate/client";
import {
  ETCD_RELEASES,
  get,
  LabCluster,
  type LabMember,
  MixedCluster,
  metricSum,
  put,
  putOp,
  suiteCluster,
  tlsFlags,
  urlOf,
} from "@quorate/harness";
import { KVService, LoadService, newPutRequest, newRangeRequest, newTxnRequest } from "@quorate/proto";
import { createCertificateAuthority, rounds, tempFolder } from "@quorate/testkit";
import { Ctl, type Ended, skipWithoutTerminal } from "../testing/node-ctl.ts";

const KEYS = rounds(10_000, 1_000_000);
const BATCH = 125;
const HOT = "/app/items/hot";
const HOSTILE = ['/x/\x1b[2J\x07"quoted"\n\u202eevil\x9b', `/x/${"\u5bbd".repeat(60)}`].map((key) => Buffer.from(key));
const BINARY = Buffer.from("/x/\xff\x1b]0;", "latin1");
const HIDDEN = /(?!\n)[\p{Cc}\p{Cf}\ufffd]/u;

type Rates = Readonly<Record<"calls" | "rowsScanned" | "bytesWritten", number>>;
type Row = { readonly name: unknown; readonly perSecond: Rates };
type Top = Readonly<Record<"users" | "addresses" | "prefixes" | "keys", readonly Row[]>> & {
  readonly members: readonly { readonly isReporting: boolean; readonly error?: string; readonly perSecond?: Rates }[];
};

const ctl = new Ctl({ ETCDCTL_COMMAND_TIMEOUT: "60s" });
const keyOf = (i: number): string => `/app/items/k${i}`;

function outputOf({ code, out, err }: Ended): string {
  assert.equal(code, 0, out + err);
  return out;
}

async function inParallel(count: number, width: number, work: (i: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < count) await work(next++);
  };
  await Promise.all(Array.from({ length: width }, worker));
}

/** The status and the body with which a peer port responds to a request for the load. */
async function askPeerPort({ place }: LabMember, clusterId: bigint): Promise<string> {
  const headers = { "x-etcd-cluster-id": idToHex(clusterId) };
  const url = `${urlOf(place.peerPort)}/quorate/inspect${LoadService.report.path}`;
  const response = await fetch(url, { method: "POST", headers });
  return `${response.status} ${await response.text()}`;
}

describe("cli/process-top", () => {
  const flags = ["--dashboard=off", "--bcrypt-cost=4", "--election-timeout=3000"];
  const cluster = suiteCluster({ mode: "spawned", size: 3, flags });
  let top: Ctl;
  let clients: Client[];
  const json = async (...flags: string[]): Promise<Top> =>
    JSON.parse(outputOf(await top.run("top", "--json", ...flags)));

  before(async () => {
    clients = await Promise.all(cluster.clientUrls.map((endpoints) => cluster.connect({ endpoints, sync: false })));
    top = ctl.with({ ETCDCTL_ENDPOINTS: cluster.members[0]!.clientUrl });
  });

  it("keeps any key text, in a pipe and in JSON, and counts a write only where it was received", async () => {
    for (const key of [...HOSTILE, BINARY]) await clients[1]!.call(KVService.put, newPutRequest({ key }));
    const [text, line] = [outputOf(await top.run("top")), outputOf(await top.run("top", "--json"))];
    assert.doesNotMatch(text + line, HIDDEN);
    assert.match(text, /^Load on 3 of 3 members/);
    assert.ok(text.includes(String.raw`  /x/\u001b[2J\u0007"quoted"\n\u202eevil\u009b`), text);
    assert.ok(text.includes(String.raw`  /x/\xff\x1b]0;`), text);
    const { keys, members }: Top = JSON.parse(line);
    const names = [...HOSTILE.map(String), { base64: BINARY.toString("base64") }];
    assert.deepEqual(new Set(keys.map(({ name }) => name)), new Set(names));
    assert.deepEqual(
      members.map(({ perSecond }) => perSecond!.bytesWritten > 0),
      [false, true, false],
    );
  });

  it("refreshes within a terminal's size, and restores it", { skip: skipWithoutTerminal() }, async () => {
    const running = top.onTerminal("top", "--interval=50ms");
    await running.shows(/Sorted by largest share/);
    await clients[2]!.put("/live/key", "v".repeat(1_000));
    await running.shows(/\/live\/key/);
    running.child.stdin.write("s");
    const out = outputOf(await running.answer(/Sorted by calls/, "q"));
    const [enter, leave] = ["\x1b[?1049h\x1b[?25l\x1b[?7l", "\x1b[?7h\x1b[?25h\x1b[?1049l"];
    assert.ok(out.startsWith(enter) && out.endsWith(leave));
    for (const frame of out.slice(enter.length, -leave.length).split("\x1b[H").slice(1)) {
      const lines = frame.replace("\x1b[K\x1b[J", "").split("\x1b[K\r\n");
      assert.ok(lines.length <= 24, frame);
      for (const line of lines) assert.ok(!HIDDEN.test(line) && line.replaceAll("\u5bbd", "xx").length < 80, line);
    }
  });

  it(`finds a hot key and an expensive reader among ${KEYS} keys`, async () => {
    const [first, second, third] = clients as [Client, Client, Client];
    await inParallel(KEYS / BATCH, 8, (batch) => {
      const success = Array.from({ length: BATCH }, (_, i) => putOp(keyOf(batch * BATCH + i), "v"));
      return first.call(KVService.txn, newTxnRequest({ success }));
    });
    // It returns nothing, so only its rows give it away.
    const scan = newRangeRequest({
      key: Buffer.from("/app/"),
      rangeEnd: Buffer.from("/app0"),
      minModRevision: 2 ** 40,
    });
    await inParallel(KEYS / 4, 64, (i) =>
      (i % 2 === 0 ? second : third).call(
        KVService.range,
        i % (KEYS / 20) === 1 ? scan : get(i % 25 === 0 ? HOT : keyOf(4 * i)),
      ),
    );
    const { keys } = await json("--by=key");
    const [reader] = (await json("--by=key", "--sort=rows")).keys;
    const [hot] = (await json("--by=key", "--sort=calls")).keys;
    assert.deepEqual([reader?.name, hot?.name], ["/app/", HOT]);
    assert.ok(
      [HOT, "/app/"].every((planted) => keys.some(({ name }) => name === planted)),
      JSON.stringify(keys),
    );
  });

  it("needs root, on the peer port too, and names a member that is down", async () => {
    const leader = await cluster.leader();
    const { auth, maintenance } = clients[0]!;
    const { clusterId } = await maintenance.status();
    for (const name of ["root", "ann"]) await auth.users.add(name, "secret");
    await auth.users.grantRole("root", "root");
    await auth.enable();
    for (const client of clients) await assert.rejects(client.get("any"), /user name is empty/);
    assert.match((await top.run("top", "--user=ann:secret")).err, /permission denied/);
    assert.equal(await askPeerPort(cluster.members[1]!, clusterId), "200 etcdserver: user name is empty");
    const down = cluster.members.findLast((member) => member !== leader)!;
    await down.dispose();
    const text = outputOf(await top.run("top", "--user=root:secret"));
    assert.match(text, new RegExp(`^Load on 2 of 3 .*\n${down.place.name} is not reporting: `));
  });

  it("refuses a limit that members do not serve", async () => {
    const { code, err } = await top.run("top", "--limit=0");
    assert.deepEqual([code, err], [2, "Error: --limit must be from 1 to 100, not 0\n"]);
  });
});

it("cli/process-top asks each member itself for a user with a certificate", async (t) => {
  const [dir, authority] = [tempFolder(), createCertificateAuthority("test CA")];
  const pems = { ca: authority.ca, ...authority.issue("root") };
  for (const name of ["ca", "cert", "key"] as const) writeFileSync(join(dir, name), pems[name]);
  const flags = [...tlsFlags(pems, pems.ca), "--client-cert-auth"];
  const cluster = await LabCluster.placeFor(t, { mode: "inside", size: 2, flags });
  const { members } = cluster;
  const urls = members.map(({ place }) => `https://127.0.0.1:${place.clientPort}`);
  await Promise.all(
    members.map((member, i) =>
      cluster.boot(member, [`--listen-client-urls=${urls[i]}`, `--advertise-client-urls=${urls[i]}`]),
    ),
  );
  const db = await cluster.connect({ endpoints: urls[0]!, tls: pems });
  await db.auth.users.add("root", "secret");
  assert.match(
    await askPeerPort(members[1]!, (await db.maintenance.status()).clusterId),
    /^403 it requires certificates/,
  );
  await db.auth.users.grantRole("root", "root");
  await db.auth.enable();
  const tls = [`--endpoints=${urls[0]}`, `--cacert=${dir}/ca`, `--cert=${dir}/cert`, `--key=${dir}/key`];
  assert.match(outputOf(await ctl.run("top", ...tls)), /^Load on 2 of 2 members/);
});

it("cli/process-top names a member of etcd, whichever member it connects to", {
  skip: ETCD_RELEASES[0]!.skip,
}, async (t) => {
  const cluster = await MixedCluster.start(["quorate", "etcd"]);
  t.after(() => cluster.stop());
  for (const { ours } of cluster.members) {
    const text = outputOf(await ctl.run("top", `--endpoints=${ours.clientUrl}`));
    assert.match(text, /^Load on 1 of 2 .*\nm2 is not reporting: it runs etcd/);
  }
});

it("cli/process-top shows each rule's matches and warnings, through a reload of the audit policy", async (t) => {
  const dir = tempFolder();
  const [limits, policy, log] = [join(dir, "limits.yaml"), join(dir, "policy.yaml"), join(dir, "audit.log")];
  writeFileSync(limits, "- {name: a, prefix: /a/, max-keys: 1}\n- {name: b, prefix: /b/*, calls-per-second: 9}");
  writeFileSync(policy, "- action: drop");
  const cluster = await LabCluster.placeFor(t, { mode: "inside", size: 2, flags: [`--limits=${limits}`] });
  const [first, second] = cluster.members as [LabMember, LabMember];
  await Promise.all([cluster.boot(first), cluster.boot(second, [`--audit-log=${log}`, `--audit-policy=${policy}`])]);
  await cluster.leader();
  await second.client.ok(KVService.put, put("/a/dropped", ""));
  await first.client.ok(KVService.range, get("sync"));
  assert.match(await first.client.failure(KVService.put, put("/a/2", "")), /quota/);

  writeFileSync(policy, "- {action: record, prefix: /c/}\n- action: drop");
  await second.logged("reloaded the audit policy");
  writeFileSync(policy, "- action: recrod");
  await second.logged("cannot reload the audit policy");
  await second.logged("a rule of the limits may be mistaken");
  assert.equal(await metricSum(second, "quorate_audit_policy_valid"), 0);
  await second.client.ok(KVService.txn, newTxnRequest({ success: [putOp("/c/1", ""), putOp("/c/2", "")] }));
  const methods = await second.wait("the write is recorded", () => {
    const found = readFileSync(log, "utf8").match(/(?<="method":")(KV\.\w+|Audit\.Reload)/g);
    return found?.includes("KV.Txn") ? found : undefined;
  });
  assert.deepEqual(methods, ["Audit.Reload", "KV.Txn"]);

  const text = outputOf(await ctl.run("top", "--by=rule", `--endpoints=${first.clientUrl}`)).replaceAll(/ +/g, " ");
  assert.match(text, /LIMIT\n 2 0 1 enforce all a\n 0 0 0 enforce all b\n/);
  assert.match(text, /AUDIT RULE\n 1 record m2 1\n/);
  assert.match(text, /WARNING\nm2 not reloaded: .*policy.yaml:1:11: action .*\nall .*limits.yaml:2: .*no wildcards/);
});
