/**
 * Renders the key tree, with the keyboard controls of the ARIA tree pattern. The focus stays on the tree element and
 * not on a row, so it is not lost when rows disappear.
 */
import { useId, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { formatCount, plural } from "../ui/format.ts";
import { Icon } from "../ui/icon.tsx";
import { KeyText } from "./key-text.tsx";
import type { Node } from "./listing.ts";
import { idOf, type Row, type Tree } from "./tree.ts";
import { TypeAhead } from "./type-ahead.ts";

type TreeViewProps = {
  readonly tree: Tree;
  readonly selected: Node | undefined;
  readonly onSelect: (node: Node) => void;
  /** Called when a folder was opened, closed or paged, so that the caller loads the missing rows. */
  readonly onChange: () => void;
};

const PAGE_ROWS = 10;
const MAX_INDENT = 12;

export function TreeView({ tree, selected, onSelect, onChange }: TreeViewProps) {
  const { rows } = tree;
  const prefix = useId();
  const selectedId = selected && idOf(selected);
  const [active, setActive] = useState({ id: selectedId, index: 0 });
  const found = rows.findIndex(({ id }) => id === active.id);
  const index = found >= 0 ? found : Math.min(active.index, rows.length - 1);
  const element = useRef<HTMLDivElement>(null);
  const typeAhead = useMemo(() => new TypeAhead(), []);
  useLayoutEffect(() => setActive((last) => ({ ...last, id: selectedId ?? last.id })), [selectedId]);
  useLayoutEffect(() => scrollTo(element.current?.children[found]), [active, found >= 0]);

  const moveTo = (to: number): void => rows[to] && setActive({ id: rows[to].id, index: to });
  const activate = (row: Row): void => {
    if (row.kind === "earlier" || row.kind === "later") {
      tree.turnPage(row.folder, row.kind);
      if (row.kind === "later") setActive({ id: `earlier ${row.folder}`, index });
    } else if (row.kind === "folder" && row.isOpen && row.id === selectedId) tree.close(row.path);
    else if (row.kind === "folder") tree.open(row.path);
    if ("path" in row) onSelect(row);
    onChange();
  };
  const toggle = (row: Row): void => {
    if (row.kind !== "folder") return;
    tree[row.isOpen ? "close" : "open"](row.path);
    onChange();
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const row = rows[index];
    if (row === undefined || event.altKey || event.ctrlKey || event.metaKey) return;
    const isLetter = /^\S$/u.test(event.key);
    if (!isLetter && event.key !== "Shift") typeAhead.reset();
    const to = isLetter ? typeAhead.type(event.key, event.timeStamp, rows, index) : rowAfterKey(event.key, rows, index);
    if (event.key === "Enter" || event.key === " ") activate(row);
    else if (row.kind === "folder" && event.key === (row.isOpen ? "ArrowLeft" : "ArrowRight")) toggle(row);
    else if (to !== undefined) moveTo(to);
    else return;
    event.preventDefault();
  };
  const onClick = ({ target }: MouseEvent): void => {
    const at = [...element.current!.children].findIndex((child) => child.contains(target as Element));
    if (at < 0) return;
    moveTo(at);
    ((target as Element).closest(".keys-twist") ? toggle : activate)(rows[at]!);
  };
  return (
    <div
      ref={element}
      class="keys-tree"
      role="tree"
      aria-label="Keys"
      tabIndex={0}
      aria-activedescendant={`${prefix}-${index}`}
      onKeyDown={onKeyDown}
      onClick={onClick}
    >
      {rows.map((row, i) => (
        <Item key={row.id} id={`${prefix}-${i}`} row={row} isActive={i === index} isSelected={row.id === selectedId} />
      ))}
    </div>
  );
}

/** Scrolls only the tree, not the page. */
function scrollTo(row: Element | undefined): void {
  const list = row?.parentElement;
  if (!row || !list) return;
  const [inner, outer] = [row.getBoundingClientRect(), list.getBoundingClientRect()];
  list.scrollTop +=
    Math.min(0, inner.top - outer.top - inner.height) + Math.max(0, inner.bottom + inner.height - outer.bottom);
}

function rowAfterKey(key: string, rows: readonly Row[], index: number): number | undefined {
  const last = rows.length - 1;
  const { level } = rows[index]!;
  const moves: Readonly<Record<string, number>> = {
    ArrowDown: index + 1,
    ArrowUp: index - 1,
    PageDown: Math.min(index + PAGE_ROWS, last),
    PageUp: Math.max(index - PAGE_ROWS, 0),
    Home: 0,
    End: last,
    ArrowLeft: rows.findLastIndex((row, i) => i < index && row.level < level),
    ArrowRight: (rows[index + 1]?.level ?? 0) > level ? index + 1 : index,
  };
  return moves[key];
}

type ItemProps = { readonly id: string; readonly row: Row; readonly isActive: boolean; readonly isSelected: boolean };

function Item({ id, row, isActive, isSelected }: ItemProps) {
  // The content is memoized, because most rows are unchanged after a refresh.
  const content = useMemo(() => <ItemContent row={row} />, Object.values(row));
  return (
    // biome-ignore lint/a11y/useFocusableInteractive: the tree has the focus, and names its active row
    <div
      id={id}
      class={`keys-row keys-row-${row.kind}`}
      role="treeitem"
      aria-level={row.level}
      aria-expanded={row.kind === "folder" ? row.isOpen : undefined}
      aria-selected={isSelected}
      data-active={isActive || undefined}
      style={{ "--level": Math.min(row.level - 1, MAX_INDENT) }}
    >
      {content}
    </div>
  );
}

function ItemContent({ row }: { readonly row: Row }) {
  switch (row.kind) {
    case "loading":
      return (
        <>
          <span class="spinner" /> Loading
        </>
      );
    case "earlier":
    case "later":
      return <>{`${plural(row.count, `${row.kind} key`)}\u2026`}</>;
    case "folder":
      return (
        <>
          <span class="keys-twist">
            <Icon name={row.isOpen ? "down" : "right"} />
          </span>
          <Icon name="folder" />
          <span class="keys-name">
            <KeyText path={row.name} />
          </span>
          <span class="muted small numeric">
            {formatCount(row.count)}
            <span class="sr-only">{row.count === 1 ? " key" : " keys"}</span>
          </span>
        </>
      );
    case "key":
      return (
        <>
          <Icon name={row.hasLease ? "clock" : "file"} />
          <span class="keys-name">
            {row.name === "" ? <i class="muted">empty name</i> : <KeyText path={row.name} />}
          </span>
          {row.hasLease && <span class="sr-only">with a lease</span>}
        </>
      );
  }
}
