/**
 * Shows the space that each prefix uses. Measuring space means reading the values, which is expensive. So this view
 * reads a limited amount once, and does not poll.
 */
import { formatBytes } from "@quorate/base";
import { useMemo, useState } from "preact/hooks";
import { useLoad } from "../frame/hooks.ts";
import { Button } from "../ui/button.tsx";
import { formatCount, plural } from "../ui/format.ts";
import { Icon } from "../ui/icon.tsx";
import { Card, Meter, Stat } from "../ui/layout.tsx";
import { Await, Empty } from "../ui/states.tsx";
import { type Column, Table } from "../ui/table.tsx";
import { folderOf, type Key } from "./intervals.ts";
import { KeyText } from "./key-text.tsx";
import { browseHref, spaceHref } from "./links.ts";
import { useReader } from "./live.ts";
import { Pager, pageOf } from "./pager.tsx";
import { Path } from "./path.tsx";
import { separator } from "./separator.ts";
import { bytesOf, measure, type Share, sharesOf } from "./space.ts";

const PAGE_ROWS = 20;

export function Space({ prefix }: { readonly prefix: Key }) {
  const newReader = useReader();
  const [shares, setShares] = useState<readonly Share[]>();
  const [isRunning, setRunning] = useState(true);
  const latest = useMemo(() => ({ shares }), []);
  const show = (next: readonly Share[] | undefined): void => {
    latest.shares = next;
    setShares(next);
  };
  const loaded = useLoad(
    async (signal) => {
      if (!isRunning) return;
      const reader = newReader(signal);
      show(latest.shares ?? (await sharesOf(reader, prefix, separator.value)));
      for await (const next of measure(reader, latest.shares!)) show(next);
      setRunning(false);
    },
    [isRunning],
  );
  const isBusy = isRunning && loaded.error === undefined;
  const isExact = shares?.every(({ unread }) => unread.length === 0);
  const start = (from: readonly Share[] | undefined): void => {
    show(from);
    setRunning(true);
    loaded.reload();
  };
  const action = isBusy ? (
    <Button small icon="pause" onClick={() => setRunning(false)}>
      Stop
    </Button>
  ) : (
    <Button small icon="refresh" onClick={() => start(isExact ? undefined : shares)}>
      {isExact === false ? "Read more" : "Measure again"}
    </Button>
  );
  const title = (
    <span class="keys-path">
      {prefix === "" ? "All keys" : <a href={spaceHref("")}>All keys</a>}
      {prefix !== "" && <Icon name="right" />}
      <Path path={prefix} hrefOf={spaceHref} />
    </span>
  );
  return (
    <Await loaded={{ ...loaded, value: shares }}>
      {(all) => (
        <>
          {all.length > 0 && <Totals shares={all} />}
          <Card flush title={title} actions={action}>
            {all.length === 0 ? (
              <Empty icon="folder" title="There are no keys here" />
            ) : (
              <Shares prefix={prefix} shares={all} />
            )}
          </Card>
          <p class="muted small">
            Sizes are those of the keys and their current values; a member's file also holds old revisions and free
            pages. An estimate comes from samples across a folder, and can miss a few large keys.
          </p>
        </>
      )}
    </Await>
  );
}

function sum(shares: readonly Share[], field: (share: Share) => number): number {
  return shares.reduce((total, share) => total + field(share), 0);
}

function sizeText(share: Share): string {
  if (share.unread.length === 0) return formatBytes(share.readBytes);
  return share.readKeys === 0 ? "not read yet" : `about ${formatBytes(bytesOf(share))}`;
}

function Totals({ shares }: { readonly shares: readonly Share[] }) {
  const count = sum(shares, (share) => share.count);
  const read = sum(shares, ({ readKeys }) => readKeys);
  const size = formatBytes(sum(shares, bytesOf));
  return (
    <div class="stats">
      <Stat label="Keys" value={formatCount(count)} hint="Counted exactly" />
      {read < count ? (
        <Stat label="Estimated size" value={read === 0 ? "Unknown" : size} hint={`From ${plural(read, "key")}`} />
      ) : (
        <Stat label="Size" value={size} hint="Every key was read" />
      )}
    </div>
  );
}

function Shares({ prefix, shares }: { readonly prefix: Key; readonly shares: readonly Share[] }) {
  const [wanted, setPage] = useState(0);
  const total = sum(shares, bytesOf) || 1;
  const sorted = shares.toSorted((a, b) => bytesOf(b) - bytesOf(a));
  const columns: Column<Share>[] = [
    {
      title: "Name",
      cell: (share) => <ShareName share={share} nameStart={folderOf(prefix, separator.value).length} />,
    },
    { title: "Share", cell: (share) => <Meter label="Share of the size" fraction={bytesOf(share) / total} /> },
    { title: "Size", numeric: true, cell: sizeText },
    { title: "Keys", numeric: true, cell: ({ count }) => formatCount(count) },
    { title: "Keys read", numeric: true, cell: (one) => (one.unread.length === 0 ? "all" : formatCount(one.readKeys)) },
  ];
  const { items, page, pages } = pageOf(sorted, wanted, PAGE_ROWS);
  return (
    <div class="keys-space">
      <Table label="Space by prefix" rows={items} rowKey={({ kind, path }) => kind + path} columns={columns} />
      <Pager noun="Page" page={page} pages={pages} onChange={setPage} />
    </div>
  );
}

function ShareName({ share: { kind, path }, nameStart }: { readonly share: Share; readonly nameStart: number }) {
  const name = <KeyText path={path.slice(nameStart) || path} />;
  if (kind === "rest") return <span class="muted">Everything after {name}</span>;
  return (
    <a href={kind === "folder" ? spaceHref(path) : browseHref("key", path)}>
      <Icon name={kind === "folder" ? "folder" : "file"} /> {name}
    </a>
  );
}
