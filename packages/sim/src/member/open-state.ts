/** Opens the replicated state of a simulated member over its rows, as a server does over its backend file. */
import { assert, EMPTY_BYTES } from "@quorate/base";
import type { Opened } from "@quorate/host";
import { type Machine, openMachine, type SimpleTokens } from "@quorate/machine";
import { minLeaseTtl } from "@quorate/member";
import { MvccError, verifyReceivedIndex } from "@quorate/mvcc";
import type { MemberSettings } from "../plan/plan.ts";
import { loadCheckpoint } from "./index-checkpoints.ts";
import { newTokens } from "./sim-auth.ts";
import { SimBackend } from "./sim-backend.ts";

/** Learners that a cluster may have at once; must be the same on all members. */
export const MAX_LEARNERS = 3;
/** A clock step of more ticks than this means that the process was paused. That time does not count for leases. */
const MAX_CLOCK_STEP_TICKS = 3;

/** @param tokens of the running process, if it installs a snapshot. */
export function openState(
  backend: SimBackend,
  settings: MemberSettings,
  tokens: SimpleTokens | undefined = newTokens(settings),
): Machine {
  const lessor = {
    minTtlSeconds: minLeaseTtl(settings),
    maxClockStepMs: MAX_CLOCK_STEP_TICKS * settings.tickMs,
    checkpointIntervalMs: settings.checkpointIntervalMs,
  };
  return openMachine(backend, { lessor, maxLearners: MAX_LEARNERS, tokens }, loadCheckpoint(backend));
}

/** Opens a copy of a received image with the sender's checkpoint, or rebuilds the index if that is rejected. */
export function openReceivedState(
  image: SimBackend,
  settings: MemberSettings,
  tokens: SimpleTokens | undefined,
): Opened<SimBackend> {
  const open = (checkpoint: Uint8Array): Opened<SimBackend> => {
    const backend = SimBackend.copyOf(image);
    backend.indexCheckpoint = checkpoint;
    return { backend, machine: openState(backend, settings, tokens) };
  };
  const rebuilt = open(EMPTY_BYTES);
  const received = open(image.indexCheckpoint);
  if (!isAccepted(received)) return rebuilt;
  assert(livingKeys(received.machine) === livingKeys(rebuilt.machine), "an accepted index equals a rebuilt one");
  return received;
}

function isAccepted({ backend, machine }: Opened<SimBackend>): boolean {
  const { store, lessor } = machine.parts;
  if (store.openedWith.revision < 0) return false;
  let rowCount = 0;
  backend.range("key", EMPTY_BYTES, undefined, () => ++rowCount > 0);
  try {
    Array.from(verifyReceivedIndex(store, lessor, rowCount));
    return true;
  } catch (error) {
    if (error instanceof MvccError) return false;
    throw error;
  }
}

function livingKeys({ parts: { store, lessor } }: Machine): string {
  const lines: string[] = [];
  store.index.scan("", undefined, (key, { modMain, modSub, created, version }) => {
    if (version > 0) lines.push([key, modMain, modSub, created, version, lessor.leaseOf(key)].join());
    return true;
  });
  return lines.join("\n");
}
