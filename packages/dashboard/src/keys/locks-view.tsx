/** Locks and elections, each with its holder and its waiters in order. */
import type { Entry } from "@quorate/client";
import { useState } from "preact/hooks";
import { navigate } from "../frame/router.ts";
import { Button } from "../ui/button.tsx";
import { formatCount, plural } from "../ui/format.ts";
import { Badge, Card } from "../ui/layout.tsx";
import { Await, Empty, Notice } from "../ui/states.tsx";
import { type Column, Table } from "../ui/table.tsx";
import { Bytes } from "../ui/text.tsx";
import { Decoding } from "./decoding.tsx";
import { type Key, keyOf } from "./intervals.ts";
import { KeyText } from "./key-text.tsx";
import { findLocks, type LockState, readLock } from "./leases.ts";
import { textOf } from "./links.ts";
import { useLive } from "./live.ts";
import { Pager, pageOf } from "./pager.tsx";
import { KeyLink, LeaseLink } from "./path.tsx";
import { mapFew, type Reader } from "./reader.ts";

const PAGE_LOCKS = 10;
const VALUE_BYTES = 80;

/** Shows all locks that can be found, or only the lock with the given `name`. */
export function Locks({ name }: { readonly name: Key | undefined }) {
  const [wanted, setPage] = useState(0);
  const live = useLive((reader) => readPage(reader, name, wanted), [name, wanted]);
  const onSubmit = (event: SubmitEvent): void => {
    event.preventDefault();
    navigate("keys/locks", { name: (event.target as Element).querySelector("input")!.value || undefined });
  };
  return (
    <>
      <form class="row" onSubmit={onSubmit}>
        <input
          key={name}
          type="search"
          class="mono"
          aria-label="Name of a lock"
          placeholder="Name of a lock"
          defaultValue={textOf(name ?? "")}
        />
        <Button type="submit" icon="search">
          Find
        </Button>
      </form>
      <Await loaded={live}>
        {({ locks, page, pages, isComplete }) => (
          <>
            {!isComplete && (
              <Notice tone="neutral" title="There may be more locks">
                There are too many leases or keys to search them all. You can find any lock by its name.
              </Notice>
            )}
            {locks.length === 0 && (
              <Card>
                <Empty icon="lock" title="No locks or elections found">
                  They appear here while they are held, for example by <code>quorate lock NAME</code>.
                </Empty>
              </Card>
            )}
            {locks.map((lock) => (
              <Lock key={lock.prefix} lock={lock} />
            ))}
            <Pager noun="Page" page={page} pages={pages} onChange={setPage} />
          </>
        )}
      </Await>
    </>
  );
}

async function readPage(reader: Reader, name: Key | undefined, wanted: number) {
  const { prefixes, isComplete } =
    name === undefined ? await findLocks(reader) : { prefixes: [`${name}/`], isComplete: true };
  const { items, page, pages } = pageOf(prefixes, wanted, PAGE_LOCKS);
  const locks = await mapFew(items, (prefix) => readLock(reader, prefix));
  return { locks: locks.filter(({ count }) => count > 0), page, pages, isComplete };
}

function Lock({ lock: { prefix, queue, count } }: { readonly lock: LockState }) {
  const columns: Column<Entry>[] = [
    {
      title: "Place",
      cell: (entry) =>
        entry === queue[0] ? <Badge tone="ok">Holder</Badge> : <Badge>Waiter {queue.indexOf(entry)}</Badge>,
    },
    {
      title: "Lease",
      cell: ({ lease }) => (lease === undefined ? "None: it never expires" : <LeaseLink id={lease} />),
    },
    { title: "Key", cell: (entry) => <KeyLink path={keyOf(entry)} /> },
    { title: "Value", cell: (entry) => <Value entry={entry} /> },
    { title: "Fencing token", numeric: true, cell: ({ createRevision }) => createRevision },
  ];
  const waiters = <span class="muted">{count === 1 ? "No waiters" : plural(count - 1, "waiter")}</span>;
  return (
    <Card flush title={<KeyText path={prefix.slice(0, -1) || prefix} />} actions={waiters}>
      <div class="keys-lock">
        <Table label={`Queue of ${textOf(prefix)}`} rows={queue} rowKey={keyOf} columns={columns} />
      </div>
      {count > queue.length && <p class="keys-pager muted">and {formatCount(count - queue.length)} more</p>}
    </Card>
  );
}

function Value({ entry }: { readonly entry: Entry }) {
  return (
    <Decoding path={keyOf(entry)} values={[entry.value]}>
      {(shown) => (shown?.isHiding === true ? <span class="muted">(hidden)</span> : <Preview value={entry.value} />)}
    </Decoding>
  );
}

function Preview({ value }: { readonly value: Uint8Array }) {
  if (value.length === 0) return <span class="muted">None</span>;
  return (
    <>
      <Bytes value={value.subarray(0, VALUE_BYTES)} />
      {value.length > VALUE_BYTES && "\u2026"}
    </>
  );
}
