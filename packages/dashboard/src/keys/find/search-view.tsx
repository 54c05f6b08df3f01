/** The search for a part of a key. */
import { useState } from "preact/hooks";
import { formatCount, plural } from "../../ui/format.ts";
import { Card } from "../../ui/layout.tsx";
import { Empty } from "../../ui/states.tsx";
import { Table } from "../../ui/table.tsx";
import type { Key } from "../intervals.ts";
import { browseHref } from "../links.ts";
import { Pager, pageOf } from "../pager.tsx";
import { Match } from "./match.tsx";
import { Finder, PAGE_ROWS, ScanProgress, useScan } from "./scan.tsx";
import { type KeySearch, type Query, searchKeys } from "./search.ts";

export function Search() {
  return (
    <Finder section="search" results={(query, key) => <Results key={key} query={query} />}>
      <Empty icon="search" title="Find a key by any part of its name">
        The search reads the name of every key, and no values. A start makes it faster.
      </Empty>
    </Finder>
  );
}

function Results({ query }: { readonly query: Query }) {
  const scan = useScan<KeySearch>((reader, last) => searchKeys(reader, query, last));
  const [wanted, setPage] = useState(0);
  const { matches = [], read = 0, total = 0, rest } = scan.state ?? {};
  const isDone = rest?.length === 0;
  const { items, page, pages } = pageOf(matches, wanted, PAGE_ROWS);
  if (matches.length === 0 && wanted !== 0) setPage(0);
  const cell = (key: Key) => <Match path={key} part={query.part} href={browseHref("key", key)} />;
  return (
    <Card flush title={plural(matches.length, "match", "matches")}>
      <ScanProgress scan={scan} isDone={isDone} fraction={read / (total || 1)}>
        {isDone
          ? `The search has read ${plural(read, "key")}, and is complete.`
          : `Searched ${formatCount(read)} of ${plural(Math.max(read, total), "key")}.`}
      </ScanProgress>
      {matches.length > 0 && (
        <Table label="Matches" rows={items} rowKey={(key) => key} columns={[{ title: "Key", cell }]} />
      )}
      <Pager noun="Page" page={page} pages={pages} onChange={setPage} />
    </Card>
  );
}
