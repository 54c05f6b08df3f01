/**
 * Controls the size of V8's heap while the process runs. V8 has no API for that, only flags that it reads at each
 * collection. The reasons and measurements are in docs/adr/0002-running-well-on-node.md#memory-follows-the-load.
 */
import { setFlagsFromString } from "node:v8";
import { freeBytes } from "@quorate/base";
import type { Pace } from "@quorate/control";
import { isKnownV8 } from "./node-v8.ts";

/** Allocating this much external memory makes V8 start an incremental collection. The pages are never touched. */
const PRESSURE_BYTES = 256 * 1024 * 1024;
/**
 * How long --optimize-for-size stays set. V8 needs the flag only when the collection starts, which happens within this
 * time.
 */
const SHRINK_MS = 1_000;

export type Heap = { readonly setPace: (pace: Pace) => void; readonly collect: (shrinks: boolean) => void };

export function openHeap(): Heap | undefined {
  if (!isKnownV8()) return undefined;
  let pace: Pace = "peak";
  return {
    setPace(next) {
      // Setting a flag invalidates Node's code cache, which start-up relies on. So set the flag only when the pace
      // changes. The pace never changes during start-up.
      if (next !== pace) setFlagsFromString(`--semi-space-growth-factor=${next === "peak" ? 2 : 1}`);
      pace = next;
    },
    collect,
  };
}

/**
 * Triggers an incremental collection, which pauses for 5 to 15 ms. `gc()` would not shrink the young generation, and
 * its flavor `last-resort` blocks the event loop for 75 ms and more.
 */
function collect(shrinks: boolean): void {
  if (shrinks) {
    setFlagsFromString("--optimize-for-size");
    setTimeout(() => setFlagsFromString("--no-optimize-for-size"), SHRINK_MS).unref();
  }
  try {
    freeBytes(new Uint8Array(PRESSURE_BYTES));
  } catch (error) {
    // The allocation may fail if the address space is limited. The collection is then skipped.
    if (!(error instanceof RangeError)) throw error;
  }
}
