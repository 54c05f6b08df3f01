/** Shows a search result as a link to the key, with the matching text highlighted. */
import type { Key } from "../intervals.ts";
import { KeyText } from "../key-text.tsx";
import { indexOfPart } from "./search.ts";

export function Match({ path, part, href }: { readonly path: Key; readonly part: Key; readonly href: string }) {
  const start = indexOfPart(path, part);
  const end = start + part.length;
  return (
    <a href={href} class="keys-match">
      <KeyText path={path.slice(0, start)} />
      {part !== "" && (
        <mark>
          <KeyText path={path.slice(start, end)} />
        </mark>
      )}
      <KeyText path={path.slice(end)} />
    </a>
  );
}
