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
import type { SingleMember, SingleMemberOptions } from "../testing/single-member.ts";
import { UsersLab } from "../testing/users-lab.ts";

const KEY = bytesFromLatin1("a");
const VALUE = bytesFromLatin1("x".repeat(100));
/** Goes into the log as it comes. */
const PLAIN = newPutRequest({ key: KEY, value: VALUE });
const FULL = newPutRequest({ key: KEY, value: VALUE, prevKv: true });

describe("api/gates/method-registry", () => {
  it("serves every method that the table has", (t) => {
    const lab = new UsersLab(t);
    const rows = Object.values(METHODS).flatMap((service) => Object.keys(service));
    const served = lab.registry.methods.map(({ name }) => `${name[0]!.toLowerCase()}${name.slice(1)}`);
    // Reflection is served under two paths.
    assert.deepEqual(served.sort(), [...rows, "serverReflectionInfo"].sort());
  });

  it("serves reflection on a learner, and no other client stream", async (t) => {
    const lab = new UsersLab(t, { isLearner: true });
    const reflection = lab.stream(ServerReflectionService.serverReflectionInfo);
    reflection.write({ host: "", messageRequest: { kind: "listServices", value: "" } });
    assert.equal((await reflection.until(1))[0]?.messageResponse?.kind, "listServicesResponse");
    assert.equal((await lab.stream(WatchService.watch).ended).message, "etcdserver: rpc not supported for learner");
  });

  it("checks a put on the fast path like any other", async (t) => {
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
        const lab = new UsersLab(t, options);
        prepare(lab.server);
        for (let i = 0; i < 3; i++) lab.registry.pollLeader();
        assert.equal(await lab.failure(KVService.put, request, { wantsLeader: true }), expected);
        assert.ok(!lab.server.proposed.includes("put"));
      }
    }
  });

  it("rejects a client whose API version is not valid UTF-8", async (t) => {
    const lab = new UsersLab(t);
    const { status } = await lab.call(KVService.put, PLAIN, { apiVersion: undefined });
    const message = "etcdserver: invalid client api version";
    assert.deepEqual(status, { code: StatusCode.InvalidArgument, message });
    assert.deepEqual(lab.server.proposed, []);
  });

  it("proposes as the caller", async (t) => {
    const lab = new UsersLab(t);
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
    assert.equal(lab.server.callers.length, calls.length);
    for (const one of lab.server.callers) assert.equal(one, caller);
  });
});
