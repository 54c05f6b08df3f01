/** Adapts immutable rows to the `Backend` interface, for code that only reads. */
import { type Backend, type BackendReader, fail } from "@quorate/base";

/** A snapshot's rows as the backend that `Cluster` reads from. It cannot be written to. */
export function readOnly(rows: BackendReader): Backend {
  const refuse = (): never => fail("the rows of a moment do not change");
  return {
    get: (bucket, key) => rows.get(bucket, key),
    range: (bucket, from, to, visit) => rows.range(bucket, from, to, visit),
    put: refuse,
    delete: refuse,
  };
}
