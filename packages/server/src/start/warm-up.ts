/**
 * The first request of each kind spends more time on compiling its code than on running it. So while a new process
 * waits for its peers, it applies a few requests to a throwaway state machine in memory.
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

/** The first round compiles the code, and the second lets V8 use the type feedback from the first. */
const ROUNDS = 2;
const KEY = encodeUtf8("key");
const OPTIONS = { isWanted: () => true, sizeBytes: 0, quotaBytes: Number.POSITIVE_INFINITY };

/** Applies one request per step, so that the caller can yield in between. Returns the final revision. */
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
