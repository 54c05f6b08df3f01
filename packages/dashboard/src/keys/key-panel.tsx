/** The panel of one key, kept up to date. It shows the key's metadata above its value, editor or versions. */
import { decodeUtf8, formatBytes } from "@quorate/base";
import type { Entry } from "@quorate/client";
import { useMemo, useRef, useState } from "preact/hooks";
import { route } from "../frame/router.ts";
import { Button, CopyButton } from "../ui/button.tsx";
import { formatCount } from "../ui/format.ts";
import { Card, Facts, Tabs } from "../ui/layout.tsx";
import { Await, Empty } from "../ui/states.tsx";
import type { KeyState } from "./changes.ts";
import type { KeyProps } from "./confirm-change.tsx";
import { draftOf, useDraft } from "./drafts.ts";
import { covers, type Key, only } from "./intervals.ts";
import { ConfirmChange, Editor, History, StrandedDraft } from "./lazy-parts.ts";
import { browseHref, textOf } from "./links.ts";
import { noteWrite, useLive, useRights } from "./live.ts";
import { LeaseLink, Path } from "./path.tsx";
import type { Reader } from "./reader.ts";
import { describeEndings, formatOf } from "./value-text.ts";
import { ValueView } from "./value-view.tsx";

export function KeyPanel({ path }: { readonly path: Key }) {
  const title = (
    <>
      <Path path={path} hrefOf={(folder) => browseHref("folder", folder)} />
      <CopyButton text={textOf(path)} label="Copy the key" />
    </>
  );
  return (
    <Card title={title}>
      {covers(useRights().readable, only(path)) ? (
        <ReadableKey path={path} />
      ) : (
        <>
          <Empty icon="lock" title="You may not read this key">
            None of your roles has a permission for it.
          </Empty>
          <DraftWithoutKey path={path} />
        </>
      )}
    </Card>
  );
}

function ReadableKey({ path }: { readonly path: Key }) {
  const live = useLive<KeyState>((reader, last) => readKey(reader, path, last), [path]);
  const [written, setWritten] = useState<KeyState>();
  // Show the result of our own write until polling reaches the write's revision, and then forget that result. If it
  // were kept, it would reappear after a restore of the cluster to a lower revision.
  if (written !== undefined && written.revision <= (live.value?.revision ?? 0)) setWritten(undefined);
  const onState = (state: KeyState): void => {
    setWritten(state);
    noteWrite();
  };
  const value = written !== undefined && written.revision > (live.value?.revision ?? 0) ? written : live.value;
  const isHistory = route.value.params.get("tab") === "history";
  const tabs = [
    { label: "Value", href: browseHref("key", path), isCurrent: !isHistory },
    { label: "Versions", href: browseHref("key", path, "history"), isCurrent: isHistory },
  ];
  const Part = isHistory ? History : Value;
  return (
    <div class="stack">
      <Await loaded={{ ...live, value }}>
        {(state) => (
          <>
            {state.entry && <KeyFacts entry={state.entry} />}
            <Tabs label="Key" items={tabs} />
            <Part path={path} state={state} onState={onState} />
          </>
        )}
      </Await>
      {value === undefined && live.error !== undefined && <DraftWithoutKey path={path} />}
    </div>
  );
}

function DraftWithoutKey({ path }: { readonly path: Key }) {
  const [draft, setDraft] = useDraft(path);
  return draft === undefined ? null : <StrandedDraft draft={draft} onDraft={setDraft} />;
}

/** Reads the state of a key. Its value is downloaded only if the key has changed since `last`. */
async function readKey(reader: Reader, key: Key, last: KeyState | undefined): Promise<KeyState> {
  const known = last?.entry;
  const { entries, revision } = await reader.range(only(key), { keysOnly: known !== undefined });
  if (known === undefined) return { entry: entries[0], revision };
  return entries[0]?.modRevision === known.modRevision ? { entry: known, revision } : readKey(reader, key, undefined);
}

function KeyFacts({ entry }: { readonly entry: Entry }) {
  const { value } = entry;
  const endings = useMemo(() => (formatOf(value) === "hex" ? undefined : describeEndings(decodeUtf8(value)!)), [value]);
  return (
    <Facts
      items={[
        ["Size", formatBytes(entry.value.length)],
        ["Version", formatCount(entry.version)],
        ["Changed at revision", entry.modRevision],
        ["Created at revision", entry.createRevision],
        ["Lease", entry.lease === undefined ? "None" : <LeaseLink id={entry.lease} />],
        ...(endings === undefined ? [] : [["Line endings", endings] as const]),
      ]}
    />
  );
}

function Value(props: KeyProps) {
  const { path, state } = props;
  const { entry } = state;
  const mayWrite = covers(useRights().writable, only(path));
  const [draft, setDraft] = useDraft(path);
  const [isDeleting, setDeleting] = useState(false);
  // When the editor closes, return the focus to the Edit button.
  const hasEdited = useRef(false);
  if (draft !== undefined) {
    hasEdited.current = true;
    return <Editor {...props} draft={draft} onDraft={setDraft} />;
  }
  const focus = (element: HTMLElement | null): void => {
    if (hasEdited.current) element?.querySelector("button")?.focus();
    hasEdited.current = false;
  };
  return (
    <>
      {entry === undefined ? (
        <Missing path={path} mayWrite={mayWrite} />
      ) : (
        <ValueView value={entry.value} name={path}>
          {mayWrite && (
            <span class="row" ref={focus}>
              <Button small icon="edit" onClick={() => setDraft(draftOf(entry))}>
                Edit
              </Button>
              <Button small icon="trash" onClick={() => setDeleting(true)}>
                Delete
              </Button>
            </span>
          )}
        </ValueView>
      )}
      {isDeleting && (
        <ConfirmChange {...props} title="Delete this key?" action="Delete key" onClose={() => setDeleting(false)} />
      )}
    </>
  );
}

function Missing({ path, mayWrite }: { readonly path: Key; readonly mayWrite: boolean }) {
  const create = mayWrite && (
    <a class="button" href={browseHref("new", path)}>
      Create it
    </a>
  );
  return (
    <Empty icon="file" title="This key does not exist" action={create}>
      If it was deleted after the last compaction, its values are under Versions.
    </Empty>
  );
}
