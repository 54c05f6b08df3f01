import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1, StatusCode } from "@quorate/base";
import {
  KVService,
  LeaseService as LeaseMethods,
  MaintenanceService as MaintenanceMethods,
  newAlarmRequest,
  newCompactionRequest,
  newDeleteRangeRequest,
  newPutRequest,
  newRequestOp,
  newTxnRequest,
  ServerReflectionService,
  WatchService,
} from "@quorate/proto";
import { METHODS } from "../methods.ts";
import { Services } from "../services.ts";
import { labPasswords } from "../testing/lab-passwords.ts";
import { ServiceLab } from "../testing/service-lab.ts";
import { SingleMember, type SingleMemberOptions } from "../testing/single-member.ts";

const KEY = bytesFromLatin1("a");
const VALUE = bytesFromLatin1("x".repeat(100));
/** Goes into the log as it comes. */
const PLAIN = newPutRequest({ key: KEY, value: VALUE });
const FULL = newPutRequest({ key: KEY, value: VALUE, prevKv: true });

function start(options: SingleMemberOptions = {}): { readonly lab: ServiceLab; readonly server: SingleMember } {
  const server = new SingleMember(options);
  const unused = (): never => assert.fail("no sums are made here");
  const deps = {
    sha1: unused,
    newSha256: unused,
    isServingWhileDefragmenting: true,
    passwords: labPasswords,
    newSecret: unused,
  };
  const lab = new ServiceLab(
    server,
    (registry) => void new Services(registry, server, { ...deps, unixSeconds: () => 0, random: () => 0 }),
  );
  return { lab, server };
}

describe("api/gates/method-registry", () => {
  it("serves every method that the table has", () => {
    const { lab } = start();
    const rows = Object.values(METHODS).flatMap((service) => Object.keys(service));
    const served = lab.registry.methods.map(({ name }) => `${name[0]!.toLowerCase()}${name.slice(1)}`);
    // Reflection is served under two paths.
    assert.deepEqual(served.sort(), [...rows, "serverReflectionInfo"].sort());
  });

  it("serves reflection on a learner, and no other client stream", async () => {
    const { lab } = start({ isLearner: true });
    const reflection = lab.stream(ServerReflectionService.serverReflectionInfo);
    reflection.write({ host: "", messageRequest: { kind: "listServices", value: "" } });
    assert.equal((await reflection.until(1))[0]?.messageResponse?.kind, "listServicesResponse");
    assert.equal((await lab.stream(WatchService.watch).ended).message, "etcdserver: rpc not supported for learner");
    lab.close();
  });

  it("checks a put on the fast path like any other", async () => {
    const cases: [SingleMemberOptions, (server: SingleMember) => void, string][] = [
      [{ isLearner: true }, () => {}, `${StatusCode.Unavailable} etcdserver: rpc not supported for learner`],
      [{}, (server) => server.follow(0n), `${StatusCode.Unavailable} etcdserver: no leader`],
      [
        { limits: { quotaBytes: 20_480 + 300 } },
        () => {},
        `${StatusCode.ResourceExhausted} etcdserver: mvcc: database space exceeded`,
      ],
    ];
    for (const [options, prepare, expected] of cases) {
      for (const request of [PLAIN, FULL]) {
        const { lab, server } = start(options);
        prepare(server);
        for (let i = 0; i < 3; i++) lab.registry.pollLeader();
        const { status } = await lab.call(KVService.put, request, { wantsLeader: true });
        assert.equal(`${status.code} ${status.message}`, expected);
        assert.ok(!server.proposed.includes("put"));
      }
    }
  });

  it("rejects a client whose API version is not valid UTF-8", async () => {
    const { lab, server } = start();
    const { status } = await lab.call(KVService.put, PLAIN, { apiVersion: undefined });
    const message = "etcdserver: invalid client api version";
    assert.deepEqual(status, { code: StatusCode.InvalidArgument, message });
    assert.deepEqual(server.proposed, []);
  });

  it("proposes as the caller", async () => {
    const { lab, server } = start();
    const caller = { user: "alice", authRevision: 7 };
    const calls = [
      lab.call(KVService.put, PLAIN, { caller }),
      lab.call(KVService.put, FULL, { caller }),
      lab.call(KVService.deleteRange, newDeleteRangeRequest({ key: KEY }), { caller }),
      lab.call(
        KVService.txn,
        newTxnRequest({ success: [newRequestOp({ request: { kind: "requestPut", value: PLAIN } })] }),
        { caller },
      ),
      lab.call(KVService.compact, newCompactionRequest({ revision: 1 }), { caller }),
      lab.call(LeaseMethods.leaseGrant, { ID: 5n, TTL: 60 }, { caller }),
      lab.call(LeaseMethods.leaseRevoke, { ID: 5n }, { caller }),
      lab.call(MaintenanceMethods.alarm, newAlarmRequest(), { caller }),
    ];
    for (const { status } of await Promise.all(calls)) assert.equal(status.message, "");
    assert.equal(server.callers.length, calls.length);
    for (const one of server.callers) assert.equal(one, caller);
  });
});
