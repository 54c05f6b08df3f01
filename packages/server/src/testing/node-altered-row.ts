/** Damage that only a comparison with other members detects. */
import assert from "node:assert/strict";
import type { LabMember } from "@quorate/harness";
import { dataDir, findBackend, mapBytes, openLmdbBackend } from "@quorate/storage";

const QUOTA_BYTES = 1024 * 1024 * 1024;

/** Changes the last byte of a stopped member's newest row, as a broken disk or a lost write would. */
export async function alterNewestRow({ place }: LabMember): Promise<void> {
  const file = findBackend(dataDir(place.dataDir));
  assert.ok(file !== undefined);
  const backend = await openLmdbBackend({
    file,
    mapSizeBytes: mapBytes(QUOTA_BYTES),
    onCommitted: () => {},
    onFailure: (error) => assert.fail(error),
  });
  let newest: { readonly key: Uint8Array; readonly value: Uint8Array } | undefined;
  backend.range("key", new Uint8Array(), undefined, (key, value) => {
    newest = { key: Uint8Array.from(key), value: Uint8Array.from(value) };
    return true;
  });
  assert.ok(newest !== undefined);
  newest.value[newest.value.length - 1]! ^= 1;
  backend.put("key", newest.key, newest.value);
  assert.ok(backend.startCommit(backend.committed));
  await backend.close();
}
