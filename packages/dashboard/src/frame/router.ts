/**
 * Keeps the current route in the URL's fragment, as `#/VIEW/SECTION?name=value`. Deep links therefore work even if a
 * reverse proxy serves the dashboard under another path.
 */
import { signal } from "@preact/signals";

export type Route = { readonly view: string; readonly section: string; readonly params: URLSearchParams };
type Params = Readonly<Record<string, string | undefined>>;

export const route = signal(currentRoute());

addEventListener("hashchange", () => {
  route.value = currentRoute();
});

/** Builds the link to a route. Parameters that are undefined are left out. */
export function href(path: string, params: Params = {}): string {
  const given = Object.entries(params).flatMap(([name, value]) => (value === undefined ? [] : [[name, value]]));
  // Keys are easier to read with their slashes.
  const query = new URLSearchParams(given).toString().replaceAll("%2F", "/");
  return query === "" ? `#/${path}` : `#/${path}?${query}`;
}

/** With `replace`, the browser's history gets no new entry. */
export function navigate(path: string, params?: Params, { replace = false } = {}): void {
  history[replace ? "replaceState" : "pushState"](null, "", href(path, params));
  route.value = currentRoute();
}

/** Call when a slow action begins. Returns a `navigate` that does nothing if the user has gone elsewhere meanwhile. */
export function navigateLater(): typeof navigate {
  const { hash } = location;
  return (...place) => {
    if (location.hash === hash) navigate(...place);
  };
}

function currentRoute(): Route {
  const [, view = "", section = "", query = ""] = /^#?\/?([^/?]*)\/?([^?]*)\??(.*)$/s.exec(location.hash) ?? [];
  return { view, section, params: new URLSearchParams(query) };
}
