/** The inputs from which a client builds random requests: its keys, values, leases and observed state. */
import type { Seen } from "../seen.ts";
import type { KeySpace } from "./keys.ts";
import type { Leases } from "./leases.ts";
import type { Values } from "./values.ts";

export type RequestInputs = {
  readonly keys: KeySpace;
  readonly values: Values;
  readonly leases: Leases;
  readonly seen: Seen;
  /** Deletes may use an open-ended range, and so hit keys outside the key space. */
  readonly hasOpenDeletes: boolean;
};
