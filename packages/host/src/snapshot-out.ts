/** The snapshot for a follower that is too far behind: an image of the backend, with its position and membership. */
import { assert, type Backend, type BackendReader, fail } from "@quorate/base";
import { Cluster } from "@quorate/machine";
import { v2Document } from "@quorate/member";
import { type Message, newSnapshot } from "@quorate/proto";
import type { Image } from "./ports.ts";

/** Returns the MsgSnap with the image's index, term and membership. The image may be newer than raft's snapshot. */
export function snapshotMessage<I>(m: Message, { rows, applied }: Image<I>, maxLearners: number): Message {
  const cluster = new Cluster(readOnly(rows), maxLearners);
  const confState = cluster.loadConfState();
  assert(confState !== undefined, "a backend with something applied holds the configuration");
  const metadata = { ...applied, confState, explicitZeros: 0 };
  return { ...m, snapshot: { ...(m.snapshot ?? newSnapshot()), data: v2Document(cluster), metadata } };
}

/** A snapshot's rows as the backend that `Cluster` reads from. It cannot be written to. */
function readOnly(rows: BackendReader): Backend {
  const refuse = (): never => fail("the rows of a moment do not change");
  return {
    get: (bucket, key) => rows.get(bucket, key),
    range: (bucket, from, to, visit) => rows.range(bucket, from, to, visit),
    put: refuse,
    delete: refuse,
  };
}
