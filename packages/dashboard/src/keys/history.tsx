/** Lists the versions of a key back to the last compaction, shows their diffs, and lets the user restore a version. */
import { EMPTY_BYTES, formatBytes } from "@quorate/base";
import { isUnchanged, type Keyspace } from "@quorate/client";
import { useEffect, useMemo, useState } from "preact/hooks";
import { useLoad } from "../frame/hooks.ts";
import { useSession } from "../frame/session.ts";
import { Button } from "../ui/button.tsx";
import { Badge, Segmented } from "../ui/layout.tsx";
import { Empty, explain, Failure, Loading, Notice } from "../ui/states.tsx";
import type { KeyState } from "./changes.ts";
import { ConfirmChange, type KeyProps } from "./confirm-change.tsx";
import { DiffView } from "./diff-view.tsx";
import { covers, type Key, only } from "./intervals.ts";
import { useRights } from "./live.ts";
import { ValueView } from "./value-view.tsx";
import {
  type Before,
  searchVersions,
  UNCONFIRMED,
  type Version,
  type Versions,
  versionOf,
  versionsBefore,
} from "./versions.ts";

/** The limit on new versions that are added while the list is open, so that a busy key cannot grow it forever. */
const MAX_NEWER = 20;
const ENDS: Readonly<Record<Before, string>> = {
  more: "Show older versions",
  created: "Search before its creation",
  compacted: "Anything older has been compacted.",
  nothing: "There is nothing older.",
  unknown: "Older versions may exist.",
};

export function History(props: KeyProps) {
  const [start, setStart] = useState(props.state);
  return <VersionsFrom key={start.revision} {...props} start={start} onRestart={setStart} />;
}

type VersionsProps = KeyProps & { readonly start: KeyState; readonly onRestart: (state: KeyState) => void };

function VersionsFrom({ start, onRestart, ...props }: VersionsProps) {
  const { path, state } = props;
  const { pages, error, isLoading, loadMore, reload } = usePages(path, start);
  const newer = useNewer(start, state);
  const [chosen, choose] = useState<number>();
  if (pages === undefined && error !== undefined) return <Failure error={error} onRetry={reload} />;
  if (pages === undefined) return <Loading label={start.entry ? "Loading" : "Searching old revisions"} />;
  const versions = [...newer, ...pages.flatMap((page) => page.versions)];
  const { before } = pages.at(-1)!;
  const isUnconfirmed = pages.some((page) => page.isUnconfirmed);
  const isBehind = state.entry?.modRevision !== versions[0]?.entry?.modRevision;
  const index = Math.max(
    0,
    versions.findIndex(({ revision }) => revision === chosen),
  );
  const onState = (next: KeyState): void => {
    props.onState(next);
    choose(undefined);
  };
  return (
    <>
      {isBehind && (
        <Notice
          tone="accent"
          action={
            <Button small onClick={() => onRestart(state)}>
              Show the latest
            </Button>
          }
        >
          The key has changed since this list was read.
        </Notice>
      )}
      {error !== undefined && <Notice tone="danger">{explain(error)}</Notice>}
      {isUnconfirmed && <Notice tone="warn">{UNCONFIRMED} The command quorate history lists all versions.</Notice>}
      {versions.length === 0 ? (
        !isUnconfirmed && (
          <Empty icon="history" title="No versions found">
            {before === "compacted"
              ? "The key was not written after the last compaction."
              : "The search found no write."}
          </Empty>
        )
      ) : (
        <div class="keys-history">
          <div class="stack keys-tight">
            <VersionList versions={versions} index={index} hasCurrent={!isBehind} onChoose={choose} />
            {before === "more" || before === "created" ? (
              <Button small kind="quiet" busy={isLoading} onClick={loadMore}>
                {ENDS[before]}
              </Button>
            ) : (
              <p class="muted small">{ENDS[before]}</p>
            )}
          </div>
          <VersionView {...props} onState={onState} version={versions[index]!} older={versions[index + 1]} />
        </div>
      )}
    </>
  );
}

function usePages(key: Key, start: KeyState) {
  const { client } = useSession();
  const read = useMemo((): Versions[] => [], []);
  const [wanted, setWanted] = useState(1);
  const { value, error, reload } = useLoad(async (signal) => {
    if (read.length < wanted) read.push(await nextPage(client, key, start, read.at(-1), signal));
    return [...read];
  }, []);
  const loadMore = (): void => {
    setWanted(read.length + 1);
    reload();
  };
  return { pages: value, error, isLoading: error === undefined && value?.length !== wanted, loadMore, reload };
}

async function nextPage(db: Keyspace, key: Key, start: KeyState, last: Versions | undefined, signal: AbortSignal) {
  const from = last === undefined ? start.entry : last.versions.at(-1)?.entry;
  if (from === undefined) return searchVersions(db, key, start.revision, signal);
  if (last?.before === "created") return searchVersions(db, key, from.modRevision - 1, signal);
  const { versions, before } = await versionsBefore(db, from, signal);
  return { versions: last === undefined ? [versionOf(from), ...versions] : versions, before };
}

/** Collects the versions written after `start` while the list is open. It stops if polling misses a version. */
function useNewer(start: KeyState, { entry }: KeyState): readonly Version[] {
  const [newer, setNewer] = useState<readonly Version[]>([]);
  useEffect(() => {
    const top = newer[0]?.entry ?? start.entry;
    if (entry === undefined || newer.length >= MAX_NEWER) return;
    const isSameLife = top === undefined || top.createRevision === entry.createRevision;
    if (isSameLife && entry.version === (top?.version ?? 0) + 1) setNewer([versionOf(entry), ...newer]);
  }, [entry]);
  return newer;
}

type VersionListProps = {
  readonly versions: readonly Version[];
  readonly index: number;
  readonly hasCurrent: boolean;
  readonly onChoose: (revision: number) => void;
};

function VersionList({ versions, index, hasCurrent, onChoose }: VersionListProps) {
  return (
    <ol class="keys-versions" aria-label="Versions">
      {versions.map(({ revision, entry }, i) => (
        <li key={revision}>
          <button type="button" aria-pressed={i === index} onClick={() => onChoose(revision)}>
            <span>
              Revision {revision}
              {entry && <small class="muted"> {`Version ${entry.version}, ${formatBytes(entry.value.length)}`}</small>}
            </span>
            {entry === undefined ? (
              <Badge tone="danger">Deleted</Badge>
            ) : (
              i === 0 && hasCurrent && <Badge tone="ok">Current</Badge>
            )}
          </button>
        </li>
      ))}
    </ol>
  );
}

const SHOWN = [
  { value: "changes", label: "Changes" },
  { value: "value", label: "Whole value" },
] as const;

function VersionView({
  version,
  older,
  ...props
}: KeyProps & { readonly version: Version; readonly older: Version | undefined }) {
  const { path, state } = props;
  const mayWrite = covers(useRights().writable, only(path));
  const [shown, show] = useState<"changes" | "value">("changes");
  const [restored, restore] = useState<Version>();
  const { entry } = version;
  const before = entry?.version === 1 ? EMPTY_BYTES : older?.entry?.value;
  const mayRestore =
    mayWrite && entry !== undefined && !isUnchanged(state.entry, entry.value, entry.lease !== undefined);
  return (
    <div class="stack keys-tight">
      <div class="spread">
        <h3>Revision {version.revision}</h3>
        <span class="row">
          {entry && before && <Segmented label="Show" value={shown} options={SHOWN} onChange={show} />}
          {mayRestore && (
            <Button small icon="history" onClick={() => restore(version)}>
              Restore
            </Button>
          )}
        </span>
      </div>
      {entry !== undefined && (shown === "value" || before === undefined) ? (
        <ValueView value={entry.value} name={path} />
      ) : (
        <DiffView path={path} label="Changes" before={before ?? EMPTY_BYTES} after={entry?.value ?? EMPTY_BYTES} />
      )}
      {restored?.entry && (
        <ConfirmChange
          {...props}
          title={`Restore revision ${restored.revision}?`}
          action="Restore"
          value={restored.entry.value}
          oldLease={restored.entry.lease}
          onClose={() => restore(undefined)}
        />
      )}
    </div>
  );
}
