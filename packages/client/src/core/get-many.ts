/** Reads any number of keys at one revision, in as few transactions as a member accepts. */
import { type KeyValue, KVService, type RangeRequest } from "@quorate/proto";
import { firstKey, rangeOp, together } from "./requests.ts";
import { type Rpc, refreshHistory } from "./rpc.ts";
import { attempt, type Task } from "./task.ts";

type GetManyOptions = Pick<RangeRequest, "revision" | "serializable"> & { readonly timeoutMs: number | undefined };

/** The default of `--max-txn-ops`. */
const MAX_KEYS = 128;

/** Returns the rows in the order of `keys`. `timeoutMs` applies to each request separately. */
export function* getMany(
  rpc: Rpc,
  keys: readonly Uint8Array[],
  options: GetManyOptions,
): Task<(KeyValue | undefined)[]> {
  for (;;) {
    const rows = yield* readInParts(rpc, keys, options);
    if (rows !== undefined) return rows;
  }
}

/**
 * Reads the keys in one or more transactions. Returns undefined if the caller must start over, because the cluster may
 * have been compacted or restored between two of the transactions.
 */
function* readInParts(
  rpc: Rpc,
  keys: readonly Uint8Array[],
  { timeoutMs, ...first }: GetManyOptions,
): Task<(KeyValue | undefined)[] | undefined> {
  const rows: (KeyValue | undefined)[] = [];
  const { history, host } = rpc;
  let begun: { readonly revision: number; readonly doubts: number; readonly atMs: number } | undefined;
  let { serializable } = first;
  for (let size = MAX_KEYS; rows.length < keys.length;) {
    const part = keys.slice(rows.length, rows.length + size);
    const at = { revision: (begun ?? first).revision, serializable };
    const result = yield* attempt(
      rpc.call(KVService.txn, together(part.map((key) => rangeOp({ key, ...at }))), { timeoutMs }),
    );
    const { error } = result;
    if (error === undefined) {
      begun ??= {
        revision: first.revision || (result.value.header?.revision ?? 0),
        doubts: history.doubts,
        atMs: host.now(),
      };
      rows.push(...part.map((_, i) => firstKey(result.value, i)));
    } else if (error.code === "InvalidArgument" && part.length > 1) size = part.length >> 1;
    // A lagging member may not have the first response's revision yet.
    else if (error.code === "FutureRevision" && begun !== undefined && serializable) serializable = false;
    else if (first.revision === 0 && (error.code === "Compacted" || error.code === "FutureRevision")) return undefined;
    else throw error;
  }
  if (begun === undefined) return rows;
  yield* refreshHistory(rpc, { timeoutMs, sinceMs: begun.atMs, serializable });
  return history.doubts === begun.doubts ? rows : undefined;
}
