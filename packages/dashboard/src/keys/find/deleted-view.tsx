/** The search for deleted keys, and their restoration. */
import type { Entry } from "@quorate/client";
import { useState } from "preact/hooks";
import { useSession } from "../../frame/session.ts";
import { useAction } from "../../ui/action.ts";
import { Button } from "../../ui/button.tsx";
import { plural } from "../../ui/format.ts";
import { Badge, Card } from "../../ui/layout.tsx";
import { Empty, explain, Notice } from "../../ui/states.tsx";
import { type Column, Table } from "../../ui/table.tsx";
import { JobDialog, useWriteJob } from "../bulk/job-dialog.tsx";
import { deletedRows } from "../bulk/sources.ts";
import { ConfirmChange } from "../confirm-change.tsx";
import { covers, type Key, only } from "../intervals.ts";
import { browseHref } from "../links.ts";
import { noteWrite, useRights } from "../live.ts";
import { Pager, pageOf } from "../pager.tsx";
import { KeyList } from "../path.tsx";
import { NEW_LEASE } from "../restore.ts";
import { UNCONFIRMED } from "../versions.ts";
import { type DeletedKey, type DeletedSearch, type Deletion, entryBefore, searchDeleted } from "./deleted.ts";
import { Match } from "./match.tsx";
import { Finder, PAGE_ROWS, ScanProgress, useScan } from "./scan.tsx";
import type { Query } from "./search.ts";

const NAMED_KEYS = 5;
const MARKS = { leaseEnded: "Lease ended", released: "Released lock" } as const;

export function Deleted() {
  return (
    <Finder section="deleted" results={(query, key) => <Results key={key} query={query} />}>
      <Empty icon="history" title="Find and restore deleted keys">
        The search reads all changes since the last compaction, newest first. Keys whose lease has ended are marked.
      </Empty>
    </Finder>
  );
}

function Results({ query }: { readonly query: Query }) {
  const { writable } = useRights();
  const scan = useScan<DeletedSearch>((reader, last) => searchDeleted(reader, query, last));
  const [wanted, setPage] = useState(0);
  const [restored, setRestored] = useState<ReadonlySet<Key>>(new Set());
  const [chosen, choose] = useState<readonly DeletedKey[]>();
  const { matches = [], latest = 1, next } = scan.state ?? {};
  const onRestored = (keys: readonly Key[]): void => setRestored((last) => new Set([...last, ...keys]));
  const mayRestore = ({ key }: Deletion): boolean => !restored.has(key) && covers(writable, only(key));
  const restorable = matches.filter(mayRestore);
  const { items, page, pages } = pageOf(matches, wanted, PAGE_ROWS);
  if (matches.length === 0 && wanted !== 0) setPage(0);
  const columns: Column<DeletedKey>[] = [
    {
      title: "Key",
      cell: ({ key, mark }) => (
        <>
          <Match path={key} part={query.part} href={browseHref("key", key, "history")} />
          {mark && (
            <>
              {" "}
              <Badge tone="warn">{MARKS[mark]}</Badge>
            </>
          )}
        </>
      ),
    },
    { title: "Deleted at revision", numeric: true, cell: ({ revision }) => revision },
    {
      title: "Restore",
      hidesTitle: true,
      numeric: true,
      cell: (one) =>
        restored.has(one.key) ? (
          <Badge tone="ok">Restored</Badge>
        ) : (
          mayRestore(one) && <RestoreOne deletion={one} onDone={() => onRestored([one.key])} />
        ),
    },
  ];
  const unmarked = restorable.filter(({ mark }) => mark === undefined).length;
  const restoreAll = restorable.length > 1 && (
    <Button small icon="history" onClick={() => choose(restorable)}>
      Restore {unmarked > 0 ? plural(unmarked, "key") : "marked keys"}
    </Button>
  );
  const isDone = scan.state !== undefined && next === undefined;
  return (
    <Card flush title={plural(matches.length, "deleted key")} actions={restoreAll}>
      <ScanProgress scan={scan} isDone={isDone} fraction={1 - (next?.revision ?? latest) / latest}>
        {scan.state === undefined ? "Starting." : extentOf(scan.state)}
      </ScanProgress>
      {matches.length > 0 && <Table label="Deleted keys" rows={items} rowKey={({ key }) => key} columns={columns} />}
      <Pager noun="Page" page={page} pages={pages} onChange={setPage} />
      {chosen && <RestoreMany found={chosen} onWritten={onRestored} onClose={() => choose(undefined)} />}
    </Card>
  );
}

function extentOf({ latest, next, compacted, isUnconfirmed }: DeletedSearch): string {
  if (next !== undefined) return `Searching back from revision ${latest}, now at ${next.revision}.`;
  if (isUnconfirmed) return `${UNCONFIRMED} Only a search of all keys is sure to be complete.`;
  if (compacted === undefined) return `Searched all changes, up to revision ${latest}.`;
  return `The search ends at the compaction of revision ${compacted}. Only a backup has keys that were deleted earlier.`;
}

function RestoreOne({ deletion, onDone }: { readonly deletion: Deletion; readonly onDone: () => void }) {
  const { client } = useSession();
  const [old, setOld] = useState<Entry>();
  const { isRunning, error, run } = useAction();
  const read = (): void => run(async () => setOld(await entryBefore(client, deletion)));
  return (
    <>
      <Button small icon="history" busy={isRunning} onClick={read}>
        Restore
      </Button>
      {error !== undefined && <Notice tone="danger">{explain(error)}</Notice>}
      {old && (
        <ConfirmChange
          path={deletion.key}
          state={{ entry: undefined, revision: deletion.revision }}
          onState={noteWrite}
          title="Restore this key?"
          action="Restore"
          value={old.value}
          oldLease={old.lease}
          onDone={onDone}
          onClose={() => setOld(undefined)}
        />
      )}
    </>
  );
}

type RestoreManyProps = {
  readonly found: readonly DeletedKey[];
  readonly onWritten: (keys: readonly Key[]) => void;
  readonly onClose: () => void;
};

function RestoreMany({ found, onWritten, onClose }: RestoreManyProps) {
  const { client } = useSession();
  const job = useWriteJob("Restored");
  const [hasMarked, setHasMarked] = useState(false);
  const marked = found.filter(({ mark }) => mark !== undefined).length;
  const deletions = found.filter(({ mark }) => hasMarked || mark === undefined);
  const start = (): void =>
    job.start((signal) => deletedRows(client, deletions, signal), { total: deletions.length, onWritten });
  return (
    <JobDialog
      title="Restore these keys?"
      action={`Restore ${plural(deletions.length, "key")}`}
      job={job}
      onStart={deletions.length > 0 ? start : undefined}
      onClose={onClose}
    >
      <p>
        Each is created again with its last value, and with its lease if it had one. A key that exists again is not
        changed.
      </p>
      {marked > 0 && (
        <>
          <label class="row">
            <input
              type="checkbox"
              checked={hasMarked}
              onChange={({ currentTarget }) => setHasMarked(currentTarget.checked)}
            />
            Also restore {plural(marked, "marked key")}
          </label>
          <p class="muted">
            A lease that has ended is replaced by {NEW_LEASE}. A restored lock is held until its lease ends.
          </p>
        </>
      )}
      <KeyList keys={deletions.slice(0, NAMED_KEYS).map(({ key }) => key)} count={deletions.length} />
    </JobDialog>
  );
}
