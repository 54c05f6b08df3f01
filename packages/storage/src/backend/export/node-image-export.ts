/**
 * Computes the bbolt image or the hash of any `BackendSnapshot`. The work runs on the calling thread, and yields to the
 * event loop regularly. `LmdbBackend.exportImage` uses a separate thread instead, which cuts the calling thread's work
 * to a fifteenth.
 */
import { assert, type BackendSnapshot } from "@quorate/base";
import type { ImagePlan } from "../../bbolt/plan.ts";
import { encodeImage } from "../../bbolt/writer.ts";
import { CONF_STATE_KEY } from "../meta-rows.ts";
import { inSlices, Slices } from "../node-slices.ts";
import {
  allRowsOf,
  contentOf,
  type HashIgnores,
  hashContent,
  ignorePrivateMeta,
  planContent,
} from "./image-content.ts";
import type { ImageExport } from "./image-protocol.ts";

/** Exports `snapshot` as a bbolt image. The snapshot is closed when the image is closed, or if this throws. */
export async function exportImage(snapshot: BackendSnapshot): Promise<ImageExport> {
  try {
    const confState = snapshot.get("meta", CONF_STATE_KEY)?.slice();
    const plan = await inSlices(planContent(allRowsOf(snapshot)));
    assert(plan !== undefined, "planning an image is never stopped");
    const close = (): Promise<void> => Promise.resolve(snapshot.close());
    const { byteLength } = plan;
    return { applied: snapshot.applied, confState, byteLength, chunks: chunksOf(plan, snapshot), close };
  } catch (error) {
    snapshot.close();
    throw error;
  }
}

/** etcd's Maintenance.Hash of a snapshot, which the caller still owns. */
export async function hashBackend(
  snapshot: BackendSnapshot,
  ignores: HashIgnores = ignorePrivateMeta,
): Promise<number> {
  const hash = await inSlices(hashContent(allRowsOf(snapshot), ignores));
  assert(hash !== undefined, "a hash is never stopped");
  return hash;
}

async function* chunksOf(plan: ImagePlan, snapshot: BackendSnapshot): AsyncGenerator<Uint8Array, void, void> {
  const slices = new Slices();
  try {
    for (const chunk of encodeImage(plan, contentOf(allRowsOf(snapshot)))) {
      yield chunk;
      if (slices.isOver) await slices.pause();
    }
  } finally {
    snapshot.close();
  }
}
