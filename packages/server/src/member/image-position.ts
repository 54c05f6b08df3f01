/** Where a snapshot stands, as storage writes it into the rows of the backend that it makes. */
import { formatConfState } from "@quorate/machine";
import type { SnapshotMetadata } from "@quorate/proto";
import type { ImagePosition } from "@quorate/storage";

export function positionOf({ index, term, confState }: SnapshotMetadata): ImagePosition {
  return { index, term, confState: formatConfState(confState) };
}
