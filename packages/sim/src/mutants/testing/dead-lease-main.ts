/** Prints a result that a mutant changes: that of a put with a lease that was never granted. */
import { MemoryBackend } from "@quorate/base";
import { openMachine } from "@quorate/machine";
import {
  encodeInternalRaftRequest,
  encodeUtf8,
  newInternalRaftRequest,
  newPutRequest,
  newRequestHeader,
} from "@quorate/proto";

/** Returns "put", or the error code. */
function outcomeOfDeadLease(): string {
  const value = newPutRequest({ key: encodeUtf8("k"), value: encodeUtf8("v"), lease: 7n });
  const request = newInternalRaftRequest({ header: newRequestHeader({ ID: 1n }), body: { kind: "put", value } });
  const options = { isWanted: () => true, quotaBytes: Number.POSITIVE_INFINITY, sizeBytes: 0 };
  const machine = openMachine(new MemoryBackend());
  const { outcome } = machine.apply({ index: 1, data: encodeInternalRaftRequest(request) }, options);
  return outcome.kind === "failed" ? outcome.code : outcome.kind;
}

process.stdout.write(`${outcomeOfDeadLease()}\n`);
