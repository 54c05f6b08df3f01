/** Wraps the browser's storage. If storage is blocked, every access throws, and the page then works without it. */

type Area = "localStorage" | "sessionStorage";

export function readStored(area: Area, key: string): string | undefined {
  try {
    return window[area].getItem(key) ?? undefined;
  } catch {
    return undefined;
  }
}

/** Stores `value`, or removes the item if `value` is undefined. */
export function writeStored(area: Area, key: string, value: string | undefined): void {
  try {
    if (value === undefined) window[area].removeItem(key);
    else window[area].setItem(key, value);
  } catch {
    // Storage is blocked or full, so the caller's setting lasts only until the page is reloaded.
  }
}
