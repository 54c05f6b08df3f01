import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1 as ascii, MemoryBackend } from "@quorate/base";
import {
  type ConfChangeType,
  encodeV2Request,
  type InternalRaftRequestBody,
  newAuthDisableRequest,
  newAuthRoleGetRequest,
  newAuthRoleListRequest,
  newAuthStatusRequest,
  newAuthUserGetRequest,
  newAuthUserListRequest,
  newConfChange,
  newDowngradeVersionTestRequest,
  newPutRequest,
  newRangeRequest,
  newV2Request,
} from "@quorate/proto";
import { rowsOf } from "@quorate/testkit";
import type { Outcome } from "./applied.ts";
import { openMachine } from "./open-machine.ts";
import { encode, OPTIONS } from "./testing/requests.ts";

const put = { kind: "put", value: newPutRequest({ key: ascii("k") }) } as const;
/** Field 9999 of a later version, with nothing in it. */
const FIELD_9999 = [0xfa, 0xf0, 0x04, 0];

/** A machine that has applied one entry. */
function newLab() {
  const backend = new MemoryBackend();
  const machine = openMachine(backend);
  const raw = (data: Uint8Array): Outcome => machine.apply({ index: machine.appliedIndex + 1, data }, OPTIONS).outcome;
  raw(encode(put));
  /** Applying stops at entry 2 with an error that names it and says what to do; the entry has changed nothing. */
  const stopsAt = (what: () => unknown, kind: string): void => {
    const before = [rowsOf(backend), backend.bufferedChanges];
    assert.throws(what, (error: Error) => {
      assert.equal(error.name, "UnknownEntryError");
      assert.ok(
        error.message.startsWith(`entry 2 of the log holds ${kind}, which this version does not know`),
        error.message,
      );
      assert.match(error.message, /run this member with that version, or remove it from the cluster$/);
      return true;
    });
    assert.deepEqual([rowsOf(backend), backend.bufferedChanges], before);
    assert.equal(machine.appliedIndex, 1);
    assert.ok(!machine.isMidEntry);
  };
  return { machine, raw, stopsAt, bufferedChanges: () => backend.bufferedChanges };
}

describe("machine/unknown-entry", () => {
  it("stops at a request of a later version, and names its field", () => {
    const { raw, stopsAt } = newLab();
    stopsAt(() => raw(Uint8Array.from(FIELD_9999)), "a request in field 9999");
  });

  it("stops at a request without a body", () => {
    const { raw, stopsAt } = newLab();
    stopsAt(() => raw(encode(undefined)), "a request without a body");
  });

  it("stops at a change of membership of a later version", () => {
    const { machine, stopsAt } = newLab();
    const change = newConfChange({ type: 9 as ConfChangeType, nodeId: 4n });
    stopsAt(() => machine.applyConfChange(2, change), "a ConfChange of type 9");
  });

  it("passes over requests that change nothing on any member", () => {
    const requests: readonly InternalRaftRequestBody[] = [
      { kind: "range", value: newRangeRequest({ key: ascii("k") }) },
      { kind: "authDisable", value: newAuthDisableRequest() },
      { kind: "authStatus", value: newAuthStatusRequest() },
      { kind: "authUserGet", value: newAuthUserGetRequest() },
      { kind: "authUserList", value: newAuthUserListRequest() },
      { kind: "authRoleGet", value: newAuthRoleGetRequest() },
      { kind: "authRoleList", value: newAuthRoleListRequest() },
      { kind: "downgradeVersionTest", value: newDowngradeVersionTestRequest({ ver: "3.5.0" }) },
    ];
    const { raw, bufferedChanges } = newLab();
    const before = bufferedChanges();
    for (const body of requests) assert.deepEqual(raw(encode(body)), { kind: "done", revision: 2 }, body.kind);
    assert.equal(bufferedChanges(), before);
  });

  it("carries out a request that it knows although a field beside it is unknown, as every version of etcd does", () => {
    const { raw } = newLab();
    assert.equal(raw(Uint8Array.from([...encode(put), ...FIELD_9999])).kind, "put");
  });

  it("passes over keys of etcd's v2 API in an imported log: no member keeps them beside the v3 keys", () => {
    const { raw, bufferedChanges } = newLab();
    const before = bufferedChanges();
    for (const method of ["PUT", "POST", "DELETE", "QGET", "SYNC"])
      assert.equal(raw(encodeV2Request(newV2Request({ ID: 9n, method, path: "/1/key" }))).kind, "done", method);
    assert.equal(bufferedChanges(), before);
  });
});
