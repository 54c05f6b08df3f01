/** Redirects to the canonical form of a path, as Go's ServeMux does: without empty segments, `.` and `..`. */
import type { HandlerResponse, Target } from "./handler.ts";

/** Paths under /kv/ are never redirected. The rest of the path is a key, and cleaning it would name another key. */
const KEY_PATH = /^\/kv\//;

/**
 * Returns the redirect to the canonical path, or undefined if none is needed.
 * @param isDirectory whether to add a trailing slash, because only that form of the path has a handler.
 */
export function redirectOf({ target, path }: Target, isDirectory: boolean = false): HandlerResponse | undefined {
  if (KEY_PATH.test(path)) return undefined;
  const [given = ""] = target.split("?", 1);
  const cleaned = cleanPath(isDirectory ? `${given}/` : given);
  if (cleaned === given || KEY_PATH.test(cleaned)) return undefined;
  // Escape backslashes too: browsers read them as slashes, and "//" would redirect to another host.
  const location = `${cleaned}${target.slice(given.length)}`.replace(/[^!-~]|[\\#]/g, escaped);
  // 307 keeps the method and the body.
  return { status: 307, headers: [["Location", location]], body: "" };
}

function cleanPath(path: string): string {
  const kept: string[] = [];
  for (const segment of path.split("/")) {
    if (segment === "..") kept.pop();
    else if (segment !== "" && segment !== ".") kept.push(segment);
  }
  return `/${kept.join("/")}${kept.length > 0 && path.endsWith("/") ? "/" : ""}`;
}

function escaped(byte: string): string {
  return `%${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, "0")}`;
}
