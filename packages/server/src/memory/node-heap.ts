/**
 * Controls the size of V8's heap while the process runs. V8 has no API for that, only flags that it reads at each
 * collection. The reasons and measurements are in docs/adr/0007-memory-follows-the-load.md.
 */
import { setFlagsFromString } from "node:v8";
import { freeBytes } from "@quorate/base";
import type { Pace } from "@quorate/control";
import { knownV8 } from "../node-v8.ts";

/** More external memory than V8 accepts without starting an incremental collection. Its pages are never touched. */
const PRESSURE_BYTES = 256 * 1024 * 1024;
/** The collection has long begun by then, and keeps the mode that it began in. */
const SHRINK_MS = 1_000;

export type Heap = { readonly setPace: (pace: Pace) => void; readonly collect: (shrinks: boolean) => void };

export function openHeap(): Heap | undefined {
  if (knownV8() === undefined) return undefined;
  let pace: Pace = "peak";
  return {
    setPace(next) {
      // A changed flag invalidates Node's code cache, so none is set during the start.
      if (next !== pace) setFlagsFromString(`--semi-space-growth-factor=${next === "peak" ? 2 : 1}`);
      pace = next;
    },
    collect,
  };
}

/** `gc()` would hold the event loop for the whole collection, and leave the young generation as large as it is. */
function collect(shrinks: boolean): void {
  if (shrinks) {
    setFlagsFromString("--optimize-for-size");
    setTimeout(() => setFlagsFromString("--no-optimize-for-size"), SHRINK_MS).unref();
  }
  try {
    freeBytes(new Uint8Array(PRESSURE_BYTES));
  } catch (error) {
    // The address space is limited.
    if (!(error instanceof RangeError)) throw error;
  }
}
