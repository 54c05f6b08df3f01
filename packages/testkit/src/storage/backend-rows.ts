/** Dumps a backend, so that two can be compared. */
import { type BackendReader, BUCKETS, latin1FromBytes } from "@quorate/base";

const NOTHING = new Uint8Array(0);

/** Every row of every bucket, as BUCKET/KEY=VALUE in latin1. */
export function rowsOf(reader: BackendReader): string[] {
  const rows: string[] = [];
  for (const bucket of BUCKETS) {
    reader.range(bucket, NOTHING, undefined, (key, value) => {
      rows.push(`${bucket}/${latin1FromBytes(key)}=${latin1FromBytes(value)}`);
      return true;
    });
  }
  return rows;
}
