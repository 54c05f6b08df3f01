/**
 * Measures what a replica does inside a call: which entries it reads from its log, and where it copies a command.
 * No port shows that, so importing this file wraps the two methods concerned.
 */
import { setImmediate } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { Slab } from "@quorate/base";
import { SizedLog } from "../../loop/sized-log.ts";

let entriesRead = 0;
let allocated: Uint8Array | undefined;
let collectGarbage: (() => void) | undefined;

const { entries } = SizedLog.prototype;
SizedLog.prototype.entries = function (...range) {
  const found = entries.apply(this, range);
  entriesRead += found.length;
  return found;
};

const { allocate } = Slab.prototype;
Slab.prototype.allocate = function (length) {
  allocated = allocate.call(this, length);
  return allocated;
};

export function entriesReadBy(work: () => void): number {
  const before = entriesRead;
  work();
  return entriesRead - before;
}

export type Copy = { readonly bytes: number; readonly memory: WeakRef<Uint8Array> };

/** Calls `propose`, and returns its result with the replica's copy of the command, if it has made one. */
export function withCopy<T>(propose: () => T): [T, Copy | undefined] {
  takeCopy();
  return [propose(), takeCopy()];
}

function takeCopy(): Copy | undefined {
  const copy = allocated && { bytes: allocated.length, memory: new WeakRef(allocated) };
  allocated = undefined;
  return copy;
}

/** Counts the copies that something still refers to. It takes real time. */
export async function countRetained(copies: readonly Copy[]): Promise<number> {
  // A WeakRef keeps its target until the event loop has had a turn.
  await setImmediate();
  setFlagsFromString("--expose-gc");
  collectGarbage ??= runInNewContext("gc") as () => void;
  collectGarbage();
  return copies.filter(({ memory }) => memory.deref() !== undefined).length;
}
