/** Shows the key tree beside the selected key or folder. On a phone, a key or a form replaces the tree. */
import { useEffect, useLayoutEffect, useMemo, useRef } from "preact/hooks";
import { href, navigate } from "../frame/router.ts";
import { Icon } from "../ui/icon.tsx";
import { Card } from "../ui/layout.tsx";
import { Await, Empty } from "../ui/states.tsx";
import { FolderPanel } from "./folder-panel.tsx";
import { folderOf, type Key } from "./intervals.ts";
import { KeyPanel } from "./key-panel.tsx";
import { NewKey } from "./lazy-parts.ts";
import { browseHref, browseParams, findParams, keyParam, parseKey, textOf } from "./links.ts";
import type { Node } from "./listing.ts";
import { useLive, useRights } from "./live.ts";
import { separator } from "./separator.ts";
import { Tree } from "./tree.ts";
import { TreeView } from "./tree-view.tsx";

export function Browse() {
  const prefix = keyParam("prefix") ?? "";
  const key = keyParam("key") || undefined;
  const folder = keyParam("folder") || undefined;
  const newName = useRights().writable.length > 0 ? keyParam("new") : undefined;
  const selected: Node | undefined = key
    ? { kind: "key", path: key }
    : folder
      ? { kind: "folder", path: folder }
      : undefined;
  const detail = newName ?? key;
  return (
    <div class={detail === undefined ? "keys-browse" : "keys-browse keys-has-detail"}>
      <TreeCard prefix={prefix} selected={selected} />
      <div class="stack">
        {detail !== undefined && (
          <a class="keys-back" href={browseHref("folder", folderOf(detail, separator.value))}>
            {"\u2190"} Back to the keys
          </a>
        )}
        {newName !== undefined ? (
          <NewKey name={newName} />
        ) : key !== undefined ? (
          <KeyPanel key={key} path={key} />
        ) : (
          <FolderPanel key={folder ?? prefix} prefix={folder ?? prefix} />
        )}
      </div>
    </div>
  );
}

function TreeCard({ prefix, selected }: { readonly prefix: Key; readonly selected: Node | undefined }) {
  const tree = useMemo(() => new Tree(prefix, separator.value), [prefix, separator.value]);
  const live = useLive((reader) => tree.load(reader, true), [tree], { before: (reader) => tree.load(reader, false) });
  // Open the folders that contain the selected node. A layout effect runs before the tree starts loading, so the first
  // load includes these folders.
  useLayoutEffect(() => {
    if (selected !== undefined && tree.reveal(selected)) live.reload();
  }, [tree, selected?.kind, selected?.path]);
  const onSelect = ({ kind, path }: Node): void => navigate("keys", browseParams(kind, path));
  return (
    <Card flush>
      <Filter prefix={prefix} hasNoMatch={tree.isEmpty === true} />
      <Await loaded={{ ...live, value: tree.isEmpty }}>
        {(isEmpty) =>
          !isEmpty ? (
            <TreeView tree={tree} selected={selected} onSelect={onSelect} onChange={live.reload} />
          ) : prefix === "" ? (
            <Empty icon="key" title="No keys yet">
              Keys appear here as soon as they are written.
            </Empty>
          ) : (
            <NoMatch prefix={prefix} />
          )
        }
      </Await>
    </Card>
  );
}

function NoMatch({ prefix }: { readonly prefix: Key }) {
  const search = (
    <a class="button" href={href("keys/search", findParams(prefix, ""))}>
      Search inside all keys
    </a>
  );
  return (
    <Empty icon="search" title="No key starts with this" action={search}>
      The filter matches the start of a key, including any first slash. <kbd>Enter</kbd> searches for it anywhere in a
      key.
    </Empty>
  );
}

function Filter({ prefix, hasNoMatch }: { readonly prefix: Key; readonly hasNoMatch: boolean }) {
  const input = useRef<HTMLInputElement>(null);
  // Leave the input's text alone if it already stands for `prefix`. Otherwise an escape sequence would be rewritten
  // while the user is typing it.
  useEffect(() => {
    if (parseKey(input.current!.value) !== prefix) input.current!.value = textOf(prefix);
  }, [prefix]);
  const onInput = (): void =>
    navigate("keys", { prefix: input.current!.value || undefined }, { replace: prefix !== "" });
  const onKeyDown = ({ key, isComposing }: KeyboardEvent): void => {
    if (key === "Enter" && !isComposing && hasNoMatch && prefix !== "") navigate("keys/search", findParams(prefix, ""));
  };
  return (
    <label class="keys-filter">
      <Icon name="search" />
      <input
        ref={input}
        type="search"
        class="mono"
        aria-label="Filter by prefix"
        placeholder="Filter by prefix"
        autocapitalize="off"
        spellcheck={false}
        onInput={onInput}
        onKeyDown={onKeyDown}
      />
    </label>
  );
}
