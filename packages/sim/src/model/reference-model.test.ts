import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1, latin1FromBytes } from "@quorate/base";
import { type InternalRaftRequestBody, newDeleteRangeRequest, newPutRequest, newTxnRequest } from "@quorate/proto";
import { ReferenceModel } from "./reference-model.ts";

const MOMENT = { ms: 0, order: 0 };
const b = bytesFromLatin1;

/** A model that has applied these at log indexes 10, 20, ... */
function modelOf(...bodies: readonly (InternalRaftRequestBody | undefined)[]): ReferenceModel {
  const model = new ReferenceModel();
  bodies.forEach((body, i) => {
    model.apply({ index: 10 * (i + 1), term: 1, requestId: 1n, body, committed: MOMENT, proposed: MOMENT });
  });
  return model;
}

function put(key: string, value: string, lease = 0n): InternalRaftRequestBody {
  return { kind: "put", value: newPutRequest({ key: b(key), value: b(value), lease }) };
}

const REVOKE = { kind: "leaseRevoke", value: { ID: 7n } } as const;
const GRANT = { kind: "leaseGrant", value: { ID: 7n, TTL: 60 } } as const;

describe("sim/model/reference-model", () => {
  it("lists the changes of a revision in sub-revision order", () => {
    const deleteAll = {
      kind: "requestDeleteRange",
      value: newDeleteRangeRequest({ key: b("a"), rangeEnd: b("\0") }),
    } as const;
    const putAgain = { kind: "requestPut", value: newPutRequest({ key: b("b"), value: b("2") }) } as const;
    const txn = newTxnRequest({ success: [{ request: deleteAll }, { request: putAgain }] });
    const model = modelOf(put("b", "1"), put("a", "1"), { kind: "txn", value: txn });
    const changes = model.changesOf(4).map(({ key, kv }) => [key, kv && latin1FromBytes(kv.value), kv?.version]);
    assert.deepEqual(changes, [
      ["a", undefined, undefined],
      ["b", undefined, undefined],
      ["b", "2", 1],
    ]);
    assert.deepEqual(model.changesOf(9), []);
  });

  it("deletes the keys of a lease in one revision, in key order, except detached ones", () => {
    const model = modelOf(GRANT, put("b", "1", 7n), put("a", "1", 7n), put("c", "1", 7n), put("c", "2"), REVOKE);
    assert.equal(model.revision, 6);
    assert.deepEqual(
      model.changesOf(6).map(({ key }) => key),
      ["a", "b"],
    );
    assert.equal(model.valueAt("c", 6)?.version, 2);
    assert.equal(model.valueAt("a", 5)?.version, 1);
    assert.equal(model.leases.size, 0);
  });

  it("keeps what was compacted", () => {
    const compaction = { kind: "compaction", value: { revision: 3, physical: false } } as const;
    const model = modelOf(put("a", "1"), put("a", "2"), compaction);
    assert.equal(model.compactRevision, 3);
    assert.equal(model.valueAt("a", 2)?.modRevision, 2);
  });
});
