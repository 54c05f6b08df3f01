/**
 * Controls glibc's allocator, which holds every buffer. Node has no API for it, so the calls go through `koffi`.
 * Without glibc or that optional package, the allocator keeps its defaults.
 */
import { createRequire } from "node:module";
import { platformOf } from "@quorate/base";
import type { Pace } from "@quorate/control";

/** Parameters of mallopt(3). */
const M_TRIM_THRESHOLD = -1;
const M_MMAP_THRESHOLD = -3;
const M_ARENA_MAX = -8;
const KIB = 1024;
/**
 * The thresholds above which glibc returns freed memory to the system. Under peak load, the process should keep its
 * memory, because getting fresh pages costs more than the work done on them. So the peak thresholds are the highest
 * values that glibc would choose by itself.
 */
const THRESHOLDS: Readonly<Record<Pace, { readonly trim: number; readonly mmap: number }>> = {
  peak: { trim: 64 * KIB * KIB, mmap: 32 * KIB * KIB },
  ordinary: { trim: 512 * KIB, mmap: 512 * KIB },
};

type NativeFunction = ((...args: number[]) => number) & { readonly async: (arg: number, done: () => void) => void };
type Koffi = { readonly load: (name: string) => { readonly func: (prototype: string) => NativeFunction } };

export type Allocator = { readonly setPace: (pace: Pace) => void; readonly releaseFreePages: () => void };

/** Call this before starting threads, so that they share the existing malloc arenas instead of creating their own. */
export function openAllocator(env: NodeJS.ProcessEnv = process.env): Allocator | undefined {
  const glibc = loadGlibc();
  if (glibc === undefined) return undefined;
  const isSetByOperator = Object.keys(env).some((name) => name.startsWith("MALLOC_") || name === "GLIBC_TUNABLES");
  const set = isSetByOperator ? () => 0 : glibc.mallopt;
  set(M_ARENA_MAX, 1);
  return {
    setPace(pace) {
      set(M_TRIM_THRESHOLD, THRESHOLDS[pace].trim);
      set(M_MMAP_THRESHOLD, THRESHOLDS[pace].mmap);
    },
    // malloc_trim runs in the thread pool, because after a burst it takes milliseconds.
    releaseFreePages: () => glibc.trim.async(0, () => {}),
  };
}

function loadGlibc(): { readonly mallopt: NativeFunction; readonly trim: NativeFunction } | undefined {
  if (!platformOf(process.platform).isLinux) return undefined;
  const require = createRequire(import.meta.url);
  try {
    const libc = (require("koffi") as Koffi).load("libc.so.6");
    return { mallopt: libc.func("int mallopt(int, int)"), trim: libc.func("int malloc_trim(size_t)") };
  } catch {
    return undefined;
  }
}
