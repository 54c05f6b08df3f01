/** The browser features that the playground uses: style sheets, shortcuts, animation frames and reduced motion. */
import { useLayoutEffect, useRef } from "preact/hooks";

/** Applies CSS that is bundled with the script. The Content Security Policy forbids adding a `style` element. */
export function adoptStyles(css: string): void {
  const sheet = new CSSStyleSheet();
  sheet.replaceSync(css);
  document.adoptedStyleSheets = [...document.adoptedStyleSheets, sheet];
}

export function prefersReducedMotion(): boolean {
  return matchMedia("(prefers-reduced-motion: reduce)").matches;
}

/** Calls `onFrame` with the time since the last frame, for as long as `isOn`. Hidden tabs get no frames. */
export function useFrames(isOn: boolean, onFrame: (ms: number) => void): void {
  const latest = useLatest(onFrame);
  useLayoutEffect(() => {
    if (!isOn) return undefined;
    let last: number | undefined;
    const frame = (now: number): void => {
      latest.current(now - (last ?? now));
      last = now;
      handle = requestAnimationFrame(frame);
    };
    let handle = requestAnimationFrame(frame);
    return () => cancelAnimationFrame(handle);
  }, [isOn]);
}

/**
 * Binds actions to lower-case `KeyboardEvent.key` values. Keys are ignored in form fields and dialogs, and when Ctrl,
 * Alt or Meta is held.
 */
export function useShortcuts(actions: Readonly<Record<string, () => void>>): void {
  const latest = useLatest(actions);
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      if (event.ctrlKey || event.metaKey || event.altKey || event.defaultPrevented) return;
      if (event.target instanceof Element && event.target.closest("input, select, textarea, dialog")) return;
      const action = latest.current[event.key.toLowerCase()];
      if (action === undefined) return;
      event.preventDefault();
      action();
    };
    document.addEventListener("keydown", onKey);
    return () => document.removeEventListener("keydown", onKey);
  }, []);
}

function useLatest<T>(value: T): { readonly current: T } {
  const ref = useRef(value);
  ref.current = value;
  return ref;
}
