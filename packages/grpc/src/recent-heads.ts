/**
 * Reuses the parsed headers of a connection's recent calls. A Go client with a deadline sends another grpc-timeout with
 * each call, so its header blocks never repeat, and the decoder's cache of blocks cannot help. All other fields do
 * repeat. They are usually the same objects from the HPACK table, which makes comparing them cheap.
 *
 * Invariant: a head is reused only if every field except the timeout is equal, and a shared head's metadata has no
 * timeout. So no call can see anything of another call.
 */
import type { HeaderList } from "./hpack/decoder.ts";
import { type HeaderField, Kind } from "./hpack/header-field.ts";
import type { RequestHead } from "./request-head.ts";
import { parseTimeout } from "./timeout.ts";

/** A client uses few methods at a time. */
const MAX_HEADS = 6;
/** Larger lists are not kept, because they would use memory on every connection. A JWT fits. */
const MAX_LIST_BYTES = 2_048;

type Recent<M> = {
  /** The fields of the call that was parsed, or equal ones. */
  readonly fields: HeaderField[];
  /** The position of the grpc-timeout that counts, which is the last. */
  readonly timeoutAt: number;
  readonly head: RequestHead<M>;
};

export class RecentHeads<M> {
  /** The newest is first. */
  readonly #recent: Recent<M>[] = [];

  /** Returns what parsing `list` would return, or undefined if it must be parsed. */
  find({ fields, isTooLarge }: HeaderList<unknown>): RequestHead<M> | undefined {
    if (isTooLarge) return undefined;
    for (let i = 0; i < this.#recent.length; i++) {
      const recent = this.#recent[i]!;
      if (!matches(recent, fields)) continue;
      const timeoutMs = parseTimeout(fields[recent.timeoutAt]!.value);
      return timeoutMs === undefined ? undefined : { ...recent.head, timeoutMs };
    }
    return undefined;
  }

  /** Keeps the head of a valid gRPC call that has a timeout. */
  add({ fields }: HeaderList<unknown>, head: RequestHead<M>): void {
    if (head.isMalformed || head.refusal !== undefined || !Number.isFinite(head.timeoutMs)) return;
    if (fields.reduce((sum, { size }) => sum + size, 0) > MAX_LIST_BYTES) return;
    const timeoutAt = fields.findLastIndex(({ kind }) => kind === Kind.GrpcTimeout);
    if (this.#recent.unshift({ fields: [...fields], timeoutAt, head }) > MAX_HEADS) this.#recent.pop();
  }
}

function matches({ fields: known, timeoutAt }: Recent<unknown>, fields: readonly HeaderField[]): boolean {
  if (fields.length !== known.length || fields[timeoutAt]!.kind !== Kind.GrpcTimeout) return false;
  for (let i = 0; i < fields.length; i++) {
    const field = fields[i]!;
    const old = known[i]!;
    if (field === old || i === timeoutAt) continue;
    if (field.value !== old.value || field.name !== old.name || field.isSecret !== old.isSecret) return false;
    // The client has sent the field again after its eviction from the table. Later calls will refer to the new object.
    known[i] = field;
  }
  return true;
}
