/** Keys and leases as links. */
import { formatCount } from "../ui/format.ts";
import { foldersOf, type Key } from "./intervals.ts";
import { KeyText } from "./key-text.tsx";
import { leaseText } from "./leases.ts";
import { browseHref, leaseHref } from "./links.ts";
import { separator } from "./separator.ts";

const MAX_LINKED_FOLDERS = 20;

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
