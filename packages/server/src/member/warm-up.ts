/**
 * The first request of each kind finds its code uncompiled, which takes longer than the request. So a member that has started, and waits
 * for its peers anyway, serves a few to itself: of a state machine in memory that nobody else sees and that is gone afterwards.
 */
import { MemoryBackend } from "@quorate/base";
import { openMachine } from "@quorate/machine";
import {
  encodeInternalRaftRequest,
  encodeUtf8,
  type InternalRaftRequestBody,
  newCompactionRequest,
  newCompare,
  newDeleteRangeRequest,
  newInternalRaftRequest,
  newPutRequest,
  newRangeRequest,
  newRequestHeader,
  newTxnRequest,
} from "@quorate/proto";

/** Once for the code, and again for what the runtime learns from the first time. */
const ROUNDS = 2;
const KEY = encodeUtf8("key");
const OPTIONS = { isWanted: () => true, sizeBytes: 0, quotaBytes: Number.POSITIVE_INFINITY };

/** One request a step, so that each may have a turn of its own. Returns the revision that they came to. */
export function* warmUp(): Generator<void, number, void> {
  const machine = openMachine(new MemoryBackend());
  const { store } = machine.parts;
  for (let round = 0; round < ROUNDS; round++) {
    for (const body of requests(store.currentRev)) {
      const request = newInternalRaftRequest({ header: newRequestHeader({ ID: 1n }), body });
      machine.apply({ index: machine.appliedIndex + 1, data: encodeInternalRaftRequest(request) }, OPTIONS);
      yield;
    }
  }
  return store.currentRev;
}

function requests(revision: number): InternalRaftRequestBody[] {
  const put = newPutRequest({ key: KEY, value: KEY });
  const range = newRangeRequest({ key: KEY });
  const deleteRange = newDeleteRangeRequest({ key: KEY });
  const txn = newTxnRequest({
    compare: [newCompare({ key: KEY })],
    success: [{ request: { kind: "requestPut", value: put } }, { request: { kind: "requestRange", value: range } }],
    failure: [{ request: { kind: "requestPut", value: put } }, { request: { kind: "requestRange", value: range } }],
  });
  return [
    { kind: "put", value: put },
    { kind: "txn", value: txn },
    { kind: "deleteRange", value: deleteRange },
    { kind: "compaction", value: newCompactionRequest({ revision }) },
  ];
}
