/** Short confirmations that disappear by themselves. */
import { signal } from "@preact/signals";
import { Icon } from "./icon.tsx";
import type { Tone } from "./layout.tsx";

type Toast = { readonly text: string; readonly tone: Tone };

const MAX_TOASTS = 3;
const SHOWN_MS = 6_000;
const toasts = signal<readonly Toast[]>([]);

export function toast(text: string, tone: Tone = "ok"): void {
  const added = { text, tone };
  toasts.value = [...toasts.value, added].slice(-MAX_TOASTS);
  setTimeout(() => {
    toasts.value = toasts.value.filter((other) => other !== added);
  }, SHOWN_MS);
}

export function Toasts() {
  return (
    <div class="toasts" aria-live="polite">
      {toasts.value.map((item) => (
        <div key={item} class="toast">
          <span class={`tone-${item.tone}`}>
            <Icon name={item.tone === "ok" ? "check" : "error"} />
          </span>
          {item.text}
        </div>
      ))}
    </div>
  );
}
