/** Walks the table of methods on every front of a real member: each leaves one record, and none escapes a limit. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { METHODS } from "@quorate/api/testing";
import { idToHex } from "@quorate/base";
import { bytesMethod } from "@quorate/grpc";
import { LabCluster, type LabMember, put } from "@quorate/harness";
import * as proto from "@quorate/proto";
import { JSON_PATHS, messagesOf, wireOf } from "@quorate/protojson";
import { tempFolder } from "@quorate/testkit";

const RULE = "the-only-rule";
const KEY = btoa("key");

/** Operators and leases depend on these when a limit is reached. Any other method must be limited. */
const NEVER_LIMITED = [
  "Lease.LeaseKeepAlive",
  "Lease.LeaseRevoke",
  "KV.DeleteRange",
  "Lock.Unlock",
  "Election.Resign",
  "KV.Compact",
  "Health.Check",
  "Health.List",
  "Health.Watch",
  "Cluster.MemberList",
  "Maintenance.Status",
  "Maintenance.Alarm",
  "Dashboard.Report",
  "Load.Report",
  "Warnings.Report",
  // Only failed logins are limited.
  "Auth.Authenticate",
  "Dashboard.ReportByPassword",
];

/** One request on one front. It resolves with the first response, or the error, as text. */
type Visit = { readonly front: string; readonly methods: readonly string[]; readonly send: () => Promise<string> };
type Method = proto.Method<unknown, unknown>;

function nameOf(path: string): string {
  return path.slice(path.lastIndexOf(".") + 1).replace("/", ".");
}

function tableMethods(): Method[] {
  const services = proto as unknown as Record<string, Record<string, Method>>;
  return Object.entries(METHODS).flatMap(([service, rows]) => {
    const name = service === "kv" ? "KV" : service[0]!.toUpperCase() + service.slice(1);
    return Object.keys(rows).map((row) => services[`${name}Service`]![row]!);
  });
}

/** Most requests are empty: whether they succeed does not matter, as long as they get a response. */
function requestOf(method: string, front: string): object | undefined {
  if (method === "Watch.Watch") return { create_request: { key: KEY } };
  if (method === "Lock.Lock") return { name: btoa(`lock-${front}`) };
  if (method === "Election.Resign") return { leader: { key: KEY } };
  if (method.startsWith("Election.")) return { name: btoa(`election-${front}`) };
  return method.startsWith("KV.") ? { key: KEY } : undefined;
}

/** The dashboard passes this action on to the leader, through the gates again. */
function withPassedOn(method: string): string[] {
  return method === "Dashboard.MoveLeader" ? [method, "Maintenance.MoveLeader"] : [method];
}

function grpcVisit({ client }: LabMember, method: Method): Visit {
  const name = nameOf(method.path);
  const json = requestOf(name, "grpc");
  const request = json ? wireOf(Buffer.from(JSON.stringify(json)), messagesOf(method.path).request) : new Uint8Array();
  const send = (): Promise<string> =>
    new Promise((resolve) => {
      const call = client.listen(bytesMethod(method.path, method), {
        onMessage: (bytes) => {
          resolve(Buffer.from(bytes).toString("latin1"));
          if (method.isServerStreaming) call.cancel();
        },
        onStatus: ({ message }) => resolve(message),
      });
      call.write(request);
      if (!method.isClientStreaming) call.end();
    });
  return { front: "grpc", methods: withPassedOn(name), send };
}

async function firstChunk(url: string, init: RequestInit): Promise<string> {
  const reader = (await fetch(url, init)).body?.getReader();
  const chunk = await reader?.read();
  await reader?.cancel();
  return Buffer.from(chunk?.value ?? []).toString("latin1");
}

function visitsOf(member: LabMember, clusterId: bigint): Visit[] {
  const url = `http://127.0.0.1:${member.place.clientPort}`;
  const json = [...JSON_PATHS].map(([path, method]): Visit => {
    const body = JSON.stringify(requestOf(nameOf(method.path), "json") ?? {});
    const send = (): Promise<string> => firstChunk(url + path, { method: "POST", body });
    return { front: "json", methods: withPassedOn(nameOf(method.path)), send };
  });
  const rest = (target: string, init: RequestInit, ...methods: string[]): Visit => ({
    front: "rest",
    methods,
    send: () => firstChunk(`${url}/kv/${target}`, init),
  });
  const peer = (name: string): Visit => ({
    front: "peer",
    methods: [`Maintenance.${name}`],
    send: () =>
      firstChunk(`${member.peerUrl}/quorate/inspect/etcdserverpb.Maintenance/${name}`, {
        method: "POST",
        headers: { "x-etcd-cluster-id": idToHex(clusterId) },
      }),
  });
  return [
    ...tableMethods().map((method) => grpcVisit(member, method)),
    grpcVisit(member, proto.REFLECTION_METHODS[1] as Method),
    ...json,
    rest("key", { method: "PUT", body: "1" }, "KV.Put"),
    rest("key", { method: "PUT", body: "1", headers: { "if-match": "*" } }, "KV.Txn"),
    rest("key?ttl=60", { method: "PUT", body: "1" }, "Lease.LeaseGrant", "KV.Put"),
    rest("key", {}, "KV.Range"),
    rest("k?prefix", {}, "KV.Range"),
    rest("key?watch", {}, "Watch.Watch"),
    rest("key", { method: "DELETE" }, "KV.DeleteRange"),
    rest("k?prefix", { method: "DELETE" }, "KV.DeleteRange"),
    peer("MoveLeader"),
    peer("Defragment"),
  ];
}

/** Sends every visit. Returns them with their responses, and the records of clients' calls, both in order. */
async function walk(t: TestContext, limits: string) {
  const folder = tempFolder();
  writeFileSync(join(folder, "audit-policy"), "rules:\n  - action: record\n");
  writeFileSync(join(folder, "limits"), limits);
  const flags = ["audit-log", "audit-policy", "limits"].map((flag) => `--${flag}=${join(folder, flag)}`);
  const member = await (await LabCluster.startFor(t, { mode: "inside", size: 1, flags })).leader();
  // This uses up a limit's burst, and marks the start in the log.
  const { header } = await member.client.ok(proto.KVService.put, put("start", ""));
  const visits = [];
  for (const visit of visitsOf(member, header!.clusterId)) visits.push({ ...visit, response: await visit.send() });
  await member.stop();
  const lines = readFileSync(join(folder, "audit-log"), "utf8").trimEnd().split("\n");
  const records = lines.map((line) => JSON.parse(line)).filter(({ front }) => front !== "member");
  return { visits, records: records.slice(records.findIndex(({ keys }) => keys?.[0].key === "start") + 1) };
}

describe("server/every method on every front", () => {
  it("leaves exactly one record", async (t) => {
    const { visits, records } = await walk(t, "");
    const expected = visits.flatMap(({ front, methods }) => methods.map((method) => `${front} ${method}`));
    assert.deepEqual(records.map(({ front, method }) => `${front} ${method}`).sort(), expected.sort());
    for (const { address } of records) assert.match(address, /^127\.0\.0\.1:[1-9]\d*$/);
  });

  it("is refused by a limit that names its rule, unless it is never limited", async (t) => {
    const rule = `name: ${RULE}, address: 127.0.0.1, calls-per-second: 0.001, max-queued-calls: 0`;
    const { visits, records } = await walk(t, `rules:\n  - { ${rule} }\n`);
    const namesOf = (list: readonly Visit[]): string[] => list.map(({ front, methods }) => `${front} ${methods[0]}`);
    const limited = namesOf(visits.filter(({ methods }) => !NEVER_LIMITED.includes(methods[0]!)));
    // A load report also names the rules.
    const isRefusal = ({ response }): boolean => response.includes("rate limit exceeded") && response.includes(RULE);
    assert.deepEqual(namesOf(visits.filter(isRefusal)), limited);
    const refused = records.filter(({ outcome }) => outcome === "refused");
    assert.deepEqual(
      refused.map(({ front, method }) => `${front} ${method}`),
      limited,
    );
  });
});
