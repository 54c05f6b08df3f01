/** The light or dark theme. It follows the system's setting unless the user overrides it. */
import { computed, effect, signal } from "@preact/signals";
import { readStored, writeStored } from "./storage.ts";

const STORED_THEME = "quorate.theme";
const darkQuery = matchMedia("(prefers-color-scheme: dark)");
const isSystemDark = signal(darkQuery.matches);
const chosen = signal(readStored("localStorage", STORED_THEME));

export const isDark = computed(() => (chosen.value === undefined ? isSystemDark.value : chosen.value === "dark"));

darkQuery.addEventListener("change", ({ matches }) => {
  isSystemDark.value = matches;
});

effect(() => {
  document.documentElement.dataset["theme"] = isDark.value ? "dark" : "light";
});

/** Switches the theme. If the new theme matches the system's, the override is removed. */
export function toggleTheme(): void {
  const other = isDark.value ? "light" : "dark";
  chosen.value = isDark.value === isSystemDark.value ? other : undefined;
  writeStored("localStorage", STORED_THEME, chosen.value);
}
