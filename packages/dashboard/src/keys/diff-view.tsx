/** The difference between two values. Signs mark the lines as well as colours. */
import { useMemo, useState } from "preact/hooks";
import { plural } from "../ui/format.ts";
import { type DiffLine, diffValues } from "./diff.ts";
import { Pager, pageOf } from "./pager.tsx";
import { Code, visible } from "./value-view.tsx";

type DiffViewProps = { readonly label: string; readonly before: Uint8Array; readonly after: Uint8Array };

const PAGE_LINES = 200;
const SIGNS = { same: " ", removed: "-", added: "+" } as const;

export function DiffView({ label, before, after }: DiffViewProps) {
  const lines = useMemo(() => diffValues(before, after), [before, after]);
  const [wanted, setPage] = useState(0);
  const { items, page, pages } = pageOf(lines, wanted, PAGE_LINES);
  if (lines.every(({ kind }) => kind === "skipped"))
    return <p class="keys-code muted">{after.length === 0 ? "The value is empty." : "The values are equal."}</p>;
  return (
    <>
      <Code label={label} class="keys-diff">
        {items.map(lineOf)}
      </Code>
      <Pager noun="Part" page={page} pages={pages} onChange={setPage} />
    </>
  );
}

function lineOf(line: DiffLine) {
  if (line.kind === "skipped") return <div class="keys-diff-skipped">{plural(line.count, "unchanged line")}</div>;
  return (
    <div class={`keys-diff-${line.kind}`}>
      {SIGNS[line.kind]} {visible(line.text)}
    </div>
  );
}
