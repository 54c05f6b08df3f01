/**
 * What one client has learned about the store from its responses. It may be stale. Random requests are based on it, so
 * that many of them match something.
 */
import { latin1FromBytes } from "@quorate/base";
import type { KeyValue, RangeResponse, ResponseOp } from "@quorate/proto";
import type { Call, Success } from "../history/history.ts";

/** How many keys are remembered. */
const MAX_KEYS = 256;

export class Seen {
  /** The highest revision seen. */
  revision = 1;
  /** The revision of this client's latest compaction. */
  compacted = 0;
  readonly #pairs = new Map<string, KeyValue>();

  /** The last state that this client saw of a key. */
  pair(key: Uint8Array): KeyValue | undefined {
    return this.#pairs.get(latin1FromBytes(key));
  }

  learn(call: Call, answer: Success): void {
    this.revision = Math.max(this.revision, answer.response.header?.revision ?? 0);
    if (call.kind === "compact" && answer.kind === "compact") {
      this.compacted = Math.max(this.compacted, call.request.revision);
    }
    if (answer.kind === "range" && call.kind === "range" && !call.request.keysOnly) this.#learnRange(answer.response);
    if (answer.kind === "txn") this.#learnOps(answer.response.responses);
  }

  #learnOps(responses: readonly ResponseOp[]): void {
    for (const { response } of responses) {
      if (response?.kind === "responseRange") this.#learnRange(response.value);
      else if (response?.kind === "responseTxn") this.#learnOps(response.value.responses);
    }
  }

  #learnRange({ kvs }: RangeResponse): void {
    for (const pair of kvs) {
      const key = latin1FromBytes(pair.key);
      const known = this.#pairs.get(key);
      if (known !== undefined && known.modRevision > pair.modRevision) continue;
      this.#pairs.delete(key);
      this.#pairs.set(key, pair);
    }
    for (const key of this.#pairs.keys()) {
      if (this.#pairs.size <= MAX_KEYS) break;
      this.#pairs.delete(key);
    }
  }
}
