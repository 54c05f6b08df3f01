/** The replicated state machine of the playground: a map of strings. It alone knows what an entry's bytes mean. */
import { assert, decodeUtf8, fail } from "@quorate/base";
import { type Entry, encodeUtf8, type Snapshot } from "@quorate/proto";
import type { LogEntry, Write } from "./state.ts";

export function encodeWrite({ id, key, value }: Write): Uint8Array {
  return encodeUtf8(JSON.stringify([id, key, value]));
}

export function readEntry({ index, term, data }: Entry): LogEntry {
  if (!data?.length) return { index, term, write: undefined };
  const [id, key, value] = parse(data) as [number, string, string];
  return { index, term, write: { id, key, value } };
}

export class Store {
  #values: ReadonlyMap<string, string>;
  #applied: number;

  constructor({ data, metadata }: Snapshot) {
    this.#values = new Map(data?.length ? (parse(data) as [string, string][]) : []);
    this.#applied = metadata.index;
  }

  /** Later writes do not change the returned map. */
  get values(): ReadonlyMap<string, string> {
    return this.#values;
  }

  get applied(): number {
    return this.#applied;
  }

  apply({ index, write }: LogEntry): void {
    assert(index === this.#applied + 1, "entries are applied in order, each once");
    this.#applied = index;
    if (write !== undefined) this.#values = new Map(this.#values).set(write.key, write.value);
  }

  snapshotData(): Uint8Array {
    return encodeUtf8(JSON.stringify([...this.#values]));
  }
}

function parse(data: Uint8Array): unknown {
  return JSON.parse(decodeUtf8(data) ?? fail("the store wrote UTF-8"));
}
