/** The list of leases with their remaining time and keys, and the page of a single lease, where it can be revoked. */
import { useState } from "preact/hooks";
import { useLoad, usePoll } from "../frame/hooks.ts";
import { href, navigateLater } from "../frame/router.ts";
import { useSession } from "../frame/session.ts";
import { Button } from "../ui/button.tsx";
import { Confirm } from "../ui/dialog.tsx";
import { formatCount, formatSeconds, plural } from "../ui/format.ts";
import { Card, Facts, Meter } from "../ui/layout.tsx";
import { Await, Empty, Notice } from "../ui/states.tsx";
import { type Column, Table } from "../ui/table.tsx";
import { toast } from "../ui/toast.tsx";
import { covers, only } from "./intervals.ts";
import {
  type LeaseState,
  leaseText,
  listLeases,
  MAX_SCANNED_KEYS,
  parseLease,
  readLease,
  readVisibleLease,
} from "./leases.ts";
import { noteWrite, useLive, useReader, useRights } from "./live.ts";
import { Pager, pageOf } from "./pager.tsx";
import { KeyList, LeaseLink } from "./path.tsx";
import { mapFew, type Reader } from "./reader.ts";

const PAGE_LEASES = 20;
const PAGE_KEYS = 50;
const NAMED_KEYS = { row: 2, dialog: 5 } as const;
const TIMED = { ignoresRevision: true };

const COLUMNS: readonly Column<LeaseState>[] = [
  { title: "Lease", cell: ({ id }) => <LeaseLink id={id} /> },
  { title: "Time left", cell: (lease) => <TimeLeft lease={lease} /> },
  { title: "TTL", numeric: true, cell: ({ grantedTtl }) => formatSeconds(grantedTtl) },
  {
    title: "Keys",
    cell: ({ keys }) =>
      keys.length === 0 ? (
        <span class="muted">None</span>
      ) : (
        <KeyList asLinks keys={keys.slice(0, NAMED_KEYS.row)} count={keys.length} />
      ),
  },
];

export function Leases() {
  const [wanted, setPage] = useState(0);
  const live = useLive((reader) => readPage(reader, wanted), [wanted], TIMED);
  return (
    <Await loaded={live}>
      {({ list, page, pages, leases }) => (
        <>
          {list.ownKeys !== undefined && (
            <Notice tone="neutral">
              These are the leases of {list.isComplete ? "the keys" : `the first ${formatCount(MAX_SCANNED_KEYS)} keys`}{" "}
              that you may read.
            </Notice>
          )}
          <Card flush title={list.ids.length > 0 && plural(list.ids.length, "lease")}>
            {list.ids.length === 0 ? (
              <Empty icon="clock" title="No leases">
                A lease deletes its keys unless it is renewed in time. Sessions, locks and keys that expire have one.
              </Empty>
            ) : (
              <Table label="Leases" rows={leases} rowKey={({ id }) => leaseText(id)} columns={COLUMNS} />
            )}
            <Pager noun="Page" page={page} pages={pages} onChange={setPage} />
          </Card>
        </>
      )}
    </Await>
  );
}

async function readPage(reader: Reader, wanted: number) {
  const list = await listLeases(reader);
  const { items, page, pages } = pageOf(list.ids, wanted, PAGE_LEASES);
  const leases = await mapFew(items, (id) => readLease(reader, id, list.ownKeys));
  return { list, page, pages, leases: leases.filter((lease) => lease !== undefined) };
}

/** Shows the remaining time of a lease, and counts it down locally between polls. */
function TimeLeft({ lease }: { readonly lease: LeaseState }) {
  usePoll(async () => performance.now(), 1_000, []);
  const seconds = Math.max(0, (lease.endsAtMs - performance.now()) / 1000);
  return (
    <span class="keys-time">
      <Meter label="Time left" fraction={seconds / lease.grantedTtl} />
      {formatSeconds(seconds)}
    </span>
  );
}

export function Lease({ text }: { readonly text: string }) {
  const id = parseLease(text);
  const live = useLive(async (reader) => ({ lease: id ? await readVisibleLease(reader, id) : undefined }), [id], TIMED);
  return (
    <>
      <a href={href("keys/leases")} class="keys-up">
        {"\u2190"} All leases
      </a>
      <Await loaded={live}>
        {({ lease }) =>
          lease === undefined ? (
            <Card>
              <Empty icon="clock" title="This lease does not exist">
                It may have expired or been revoked.
              </Empty>
            </Card>
          ) : (
            <LeaseCard lease={lease} />
          )
        }
      </Await>
    </>
  );
}

function LeaseCard({ lease }: { readonly lease: LeaseState }) {
  const { id, keys, isPartial } = lease;
  const { writable } = useRights();
  const [isRevoking, setRevoking] = useState(false);
  const [wanted, setPage] = useState(0);
  const { items, page, pages } = pageOf(keys, wanted, PAGE_KEYS);
  const mayRevoke = writable.length > 0 && !isPartial && keys.every((key) => covers(writable, only(key)));
  const revoke = mayRevoke && (
    <Button small icon="trash" onClick={() => setRevoking(true)}>
      Revoke
    </Button>
  );
  return (
    <Card title={`Lease ${leaseText(id)}`} actions={revoke}>
      <div class="stack">
        <Facts
          items={[
            ["Time left", <TimeLeft key="time" lease={lease} />],
            ["TTL", formatSeconds(lease.grantedTtl)],
            [isPartial ? "Keys that you may read" : "Keys", formatCount(keys.length)],
          ]}
        />
        {keys.length > 0 && <KeyList asLinks keys={items} count={items.length} />}
        <Pager noun="Page" page={page} pages={pages} onChange={setPage} />
      </div>
      {isRevoking && <Revoke id={id} onClose={() => setRevoking(false)} />}
    </Card>
  );
}

/**
 * Asks the user to confirm revoking a lease. The lease may gain keys while the dialog is open, and etcd has no
 * conditional revocation. So the dialog checks for new keys just before it revokes the lease.
 */
function Revoke({ id, onClose }: { readonly id: bigint; readonly onClose: () => void }) {
  const { client } = useSession();
  const newReader = useReader();
  const readKeys = async (signal: AbortSignal) => (await readLease(newReader(signal), id))?.keys ?? [];
  const seen = useLoad(readKeys, []);
  const run = async (): Promise<void> => {
    const navigate = navigateLater();
    const shown = new Set(seen.value);
    if ((await readKeys(new AbortController().signal)).some((key) => !shown.has(key))) {
      seen.reload();
      throw new Error("The lease was not revoked, because it has got more keys meanwhile. Check the list again.");
    }
    toast((await client.leases.revoke(id)) ? "Revoked" : "The lease had ended already", "ok");
    noteWrite();
    navigate("keys/leases");
  };
  return (
    <Confirm danger title="Revoke this lease?" action="Revoke lease" disabled={!seen.value} run={run} onClose={onClose}>
      <Await loaded={seen}>
        {(keys) => (
          <>
            <p>This deletes its {plural(keys.length, "key")}. Its owner loses any lock or session that it has.</p>
            <KeyList keys={keys.slice(0, NAMED_KEYS.dialog)} count={keys.length} />
          </>
        )}
      </Await>
    </Confirm>
  );
}
