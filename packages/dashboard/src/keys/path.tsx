/** Keys and leases as text and as links. */
import { bytesFromLatin1 } from "@quorate/base";
import { formatCount } from "../ui/format.ts";
import { Bytes } from "../ui/text.tsx";
import { foldersOf, type Key } from "./intervals.ts";
import { leaseText } from "./leases.ts";
import { browseHref, leaseHref } from "./links.ts";
import { separator } from "./separator.ts";

/** Longer keys are truncated for display, because a key can be as long as a value. */
const MAX_SHOWN_BYTES = 1_000;
const MAX_LINKED_FOLDERS = 20;

export function KeyText({ path }: { readonly path: Key }) {
  return (
    <>
      <Bytes value={bytesFromLatin1(path.slice(0, MAX_SHOWN_BYTES))} />
      {path.length > MAX_SHOWN_BYTES && <span class="muted">{"\u2026"}</span>}
    </>
  );
}

export function KeyLink({ path }: { readonly path: Key }) {
  return (
    <a href={browseHref("key", path)}>
      <KeyText path={path} />
    </a>
  );
}

export function LeaseLink({ id }: { readonly id: bigint }) {
  return (
    <a class="mono" href={leaseHref(id)}>
      {leaseText(id)}
    </a>
  );
}

/** A path in which each enclosing folder is a link. */
export function Path({ path, hrefOf }: { readonly path: Key; readonly hrefOf: (folder: Key) => string }) {
  const folders = foldersOf(path.slice(0, -1), separator.value, MAX_LINKED_FOLDERS);
  return (
    <span class="keys-path">
      {folders.map((folder, i) => (
        <a key={folder} href={hrefOf(folder)}>
          <KeyText path={folder.slice(folders[i - 1]?.length)} />
        </a>
      ))}
      <KeyText path={path.slice(folders.at(-1)?.length)} />
    </span>
  );
}

/** Lists `keys`, which are the first of `count` keys in total, and says how many more there are. */
export function KeyList(props: { readonly keys: readonly Key[]; readonly count: number; readonly asLinks?: boolean }) {
  const { keys, count, asLinks } = props;
  return (
    <ul class="keys-list">
      {keys.map((key) => (
        <li key={key}>{asLinks ? <KeyLink path={key} /> : <KeyText path={key} />}</li>
      ))}
      {count > keys.length && <li class="muted">and {formatCount(count - keys.length)} more</li>}
    </ul>
  );
}
