/**
 * Shows the diff of two values. Lines are marked with + and - as well as colour, and changed white space is visible.
 */
import { equalBytes } from "@quorate/base";
import type { ComponentChildren } from "preact";
import { useMemo, useState } from "preact/hooks";
import { Button } from "../ui/button.tsx";
import { escapeAll } from "../ui/bytes.ts";
import { plural } from "../ui/format.ts";
import { Decoding, decodedForm, type Shown } from "./decoding.tsx";
import { diffValues, readableForm } from "./diff.ts";
import type { DiffLine, TextLine } from "./diff-line.ts";
import type { Key } from "./intervals.ts";
import { Pager, pageOf } from "./pager.tsx";
import { Code, visible } from "./value-view.tsx";

type DiffViewProps = {
  readonly path: Key;
  readonly label: string;
  readonly before: Uint8Array;
  readonly after: Uint8Array;
};

const PAGE_LINES = 200;
const SIGNS = { same: " ", removed: "-", added: "+" } as const;

export function DiffView(props: DiffViewProps) {
  return (
    <Decoding path={props.path} values={[props.before, props.after]}>
      {(shown) => <Diff {...props} decoded={shown} />}
    </Decoding>
  );
}

function Diff({ label, before, after, decoded }: DiffViewProps & { readonly decoded: Shown | undefined }) {
  const [wantsExact, setExact] = useState(false);
  const isHiding = decoded?.isHiding === true;
  const isExact = wantsExact && !isHiding;
  const form = useMemo(() => decodedForm(decoded) ?? readableForm(before, after), [before, after, decoded?.texts]);
  const diff = useMemo(() => diffValues(before, after, isExact ? undefined : form), [before, after, form, isExact]);
  const [wanted, setPage] = useState(0);
  const { items, page, pages } = pageOf(diff.lines, wanted, PAGE_LINES);
  if (equalBytes(before, after))
    return <p class="keys-code muted">{after.length === 0 ? "The value is empty." : "The values are equal."}</p>;
  // If the decoded texts are equal, `diffValues` compares the raw bytes instead. That would reveal a hidden Secret, so
  // show no diff.
  if (isHiding && decoded.texts[0] === decoded.texts[1])
    return (
      <>
        {decoded.control}
        <p class="keys-code muted">The values differ only in what is hidden, or in their encoding.</p>
      </>
    );
  return (
    <>
      {decoded?.control}
      <Code label={label} class={diff.isHex ? "keys-diff keys-hex" : "keys-diff"}>
        {items.map(lineOf)}
      </Code>
      {!isHiding && (isExact ? form !== undefined : diff.omits !== undefined) && (
        <div class="spread">
          <span class="muted small">{diff.omits}</span>
          <Button small kind="quiet" onClick={() => setExact(!isExact)}>
            {isExact ? "Compare the readable form" : "Compare as stored"}
          </Button>
        </div>
      )}
      <Pager noun="Part" page={page} pages={pages} onChange={setPage} />
    </>
  );
}

function lineOf(line: DiffLine) {
  if (line.kind === "skipped") return <div class="keys-diff-skipped">{plural(line.count, "unchanged line")}</div>;
  if (line.kind === "note") return <div class="keys-diff-skipped">{line.text}</div>;
  return (
    <div class={`keys-diff-${line.kind}`}>
      {SIGNS[line.kind] + (line.isContinued ? "\u2026" : " ")}
      {line.kind === "same" ? visible(line.text) : changedText(line)}
    </div>
  );
}

/** Renders a changed line. Trailing white space is shown as escapes, and so is a line feed that has changed. */
function changedText({ text, marks }: TextLine): ComponentChildren {
  const blankFrom = text.search(/(?<![ \t\r\n])[ \t\r\n]*$/);
  const isLineFeedMarked = text.endsWith("\n") && marks.at(-1)?.[0] === text.length - 1;
  const end = text.endsWith("\n") && !isLineFeedMarked ? text.length - 1 : text.length;
  const bounds = [0, ...marks.flat(), text.length].map((at) => Math.min(at, end));
  const parts = bounds.slice(1).map((to, i) => {
    const from = bounds[i]!;
    const blank = text.slice(Math.max(from, blankFrom), to);
    const part = [
      withTabs(text.slice(from, to - blank.length)),
      blank && <span class="escape">{escapeAll(blank)}</span>,
    ];
    return i % 2 === 0 || from === to ? part : <mark>{part}</mark>;
  });
  return [parts, text.slice(end)];
}

function withTabs(text: string): ComponentChildren {
  return text.split(/(\t)/).map((run) => (run === "\t" ? <span class="keys-tab">{run}</span> : visible(run)));
}
