/** Converts a snapshot's metadata to the position that storage writes into an imported backend. */
import { formatConfState } from "@quorate/machine";
import type { SnapshotMetadata } from "@quorate/proto";
import type { ImagePosition } from "@quorate/storage";

/** The position that storage writes into a backend imported from this snapshot. */
export function positionOf({ index, term, confState }: SnapshotMetadata): ImagePosition {
  return { index, term, confState: formatConfState(confState) };
}
