/** Runs the initial corruption check on a member's opened data. */
import { idToHex, REPLACE_MEMBER, StartError } from "@quorate/base";
import { divergenceReason, type InitialMismatch, initialCheck } from "@quorate/control";
import type { StructuredLogger } from "@quorate/telemetry";
import type { Config } from "../config/config.ts";
import { RepairNeeded } from "../repair/repair-needed.ts";
import type { KnownPeers } from "./node-lost-disk.ts";
import type { OpenedMember } from "./node-open-data.ts";

/** @throws StartError `BadData` if a peer has different data at this member's revision. */
export async function verifyHash(
  { id: memberId, others: members, client }: KnownPeers,
  { state, clusterId }: OpenedMember,
  { initialCorruptCheck: extent, autoRepair }: Config,
  logger: StructuredLogger,
): Promise<void> {
  if (extent === "off") return;
  const options = { extent, logger, repairs: autoRepair === "all" };
  const data = { store: state.machine.parts.store, sizeInUseBytes: state.backend.stats.sizeInUseBytes };
  const check = { ...options, ...data, memberId, clusterId, members, get: client.get, nextTurn: setImmediate };
  const mismatch = await new Promise<InitialMismatch | undefined>((done, failed) => initialCheck(check, done, failed));
  if (mismatch === undefined) return;
  if (mismatch.isRepairable)
    throw new RepairNeeded({ cause: "divergence", reason: divergenceReason(memberId, mismatch.revision) });
  throw new StartError(
    "BadData",
    `${idToHex(memberId)} found data inconsistency with peers: at revision ${mismatch.revision} they have other data ` +
      `than this member; if this member is wrong, ${REPLACE_MEMBER}`,
  );
}
