/** The snapshot for a follower that is too far behind: an image of the backend, with its position and membership. */
import { assert } from "@quorate/base";
import { Cluster } from "@quorate/machine";
import { v2Document } from "@quorate/member";
import { type Message, newSnapshot } from "@quorate/proto";
import type { Image } from "./ports.ts";
import { readOnly } from "./read-only-rows.ts";

/** Returns the MsgSnap with the image's index, term and membership. The image may be newer than raft's snapshot. */
export function snapshotMessage<I>(m: Message, { rows, applied }: Image<I>, maxLearners: number): Message {
  const cluster = new Cluster(readOnly(rows), maxLearners);
  const confState = cluster.loadConfState();
  assert(confState !== undefined, "a backend with something applied holds the configuration");
  const metadata = { ...applied, confState, explicitZeros: 0 };
  return { ...m, snapshot: { ...(m.snapshot ?? newSnapshot()), data: v2Document(cluster), metadata } };
}
