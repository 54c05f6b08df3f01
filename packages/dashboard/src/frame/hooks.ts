/** Hooks that load data. They stop while the tab is hidden or the login has expired, and restart afterwards. */
import { hasCode } from "@quorate/base";
import { useCallback, useEffect, useMemo, useState } from "preact/hooks";
import type { Loaded } from "../ui/states.tsx";
import { isActive, wasDenied } from "./activity.ts";

export type { Loaded };

type Load<T> = (signal: AbortSignal) => Promise<T>;
type Deps = readonly unknown[];
/**
 * The outcome of a load. The hook creates a new `owner` object whenever its dependencies change, so a result with an
 * older owner is stale.
 */
type Result<T> = { readonly owner: object; readonly value: T | undefined; readonly error: unknown };

/**
 * Calls `start` while the page is active, which means that the tab is visible and the login has not expired. `start` is
 * called again when `deps` change or the page becomes active again. The signal is aborted when the work must stop.
 */
export function useActive(start: (signal: AbortSignal) => void, deps: Deps): void {
  const mayRun = isActive.value;
  useEffect(() => {
    if (!mayRun) return undefined;
    const controller = new AbortController();
    start(controller.signal);
    return () => controller.abort();
  }, [mayRun, ...deps]);
}

export function useLoad<T>(load: Load<T>, deps: Deps): Loaded<T> {
  return usePoll(load, undefined, deps);
}

/** Loads again `intervalMs` after each result, so requests never overlap. A failure keeps the last value. */
export function usePoll<T>(load: Load<T>, intervalMs: number | undefined, deps: Deps): Loaded<T> {
  const owner = useMemo(() => ({}), deps);
  const [result, setResult] = useState<Result<T>>();
  const [reloads, setReloads] = useState(0);
  const reload = useCallback(() => setReloads((count) => count + 1), []);
  useActive(
    (signal) => {
      let timer: number | undefined;
      const run = async (): Promise<void> => {
        try {
          const value = await load(signal);
          if (!signal.aborted) setResult({ owner, value, error: undefined });
        } catch (error) {
          if (hasCode(error, "PermissionDenied")) wasDenied.value = true;
          if (!signal.aborted)
            setResult((last) => ({ owner, value: last?.owner === owner ? last.value : undefined, error }));
        }
        if (intervalMs !== undefined && !signal.aborted) timer = setTimeout(() => void run(), intervalMs);
      };
      signal.addEventListener("abort", () => clearTimeout(timer));
      void run();
    },
    [owner, reloads, intervalMs],
  );
  const current = result?.owner === owner ? result : undefined;
  return { value: current?.value, error: current?.error, reload };
}
