/** Copies or renames the keys of a prefix. */
import { useState } from "preact/hooks";
import { useLoad } from "../../frame/hooks.ts";
import { plural } from "../../ui/format.ts";
import { Await } from "../../ui/states.tsx";
import { clip, type Key, keyOf, only, under } from "../intervals.ts";
import { KeyField } from "../key-field.tsx";
import { KeyText } from "../key-text.tsx";
import { browseHref, parseKey, textOf } from "../links.ts";
import { useReader, useRights } from "../live.ts";
import type { Reader } from "../reader.ts";
import { separator } from "../separator.ts";
import { ExistingField, JobDialog, useLoadOnce, useWriteJob } from "./job-dialog.tsx";
import { type Copy, copiedRows, sourceOf, targetOf } from "./sources.ts";

/** What a copy would affect: `count` source keys, and `existing` keys that already start with the new prefix. */
type Preview = {
  readonly revision: number;
  readonly count: number;
  readonly existing: number;
  readonly first: readonly Key[];
};

const NAMED_KEYS = 3;
const WORDS = {
  copy: {
    action: "Copy",
    verb: "Copied",
    effect: "are copied to a new prefix.",
  },
  rename: {
    action: "Rename",
    verb: "Renamed",
    effect: "move to a new prefix, each in one step. Their earlier versions stay at the old names.",
  },
} as const;

export function CopyDialog({ kind, from, onClose }: Omit<Copy, "to"> & { readonly onClose: () => void }) {
  const { action, verb, effect } = WORDS[kind];
  const newReader = useReader();
  const job = useWriteJob(verb);
  const [text, setText] = useState(textOf(from));
  const [replaces, setReplaces] = useState(false);
  const copy = { kind, from, to: parseKey(text) };
  const isDenied = clip(useRights().writable, under(copy.to)).length === 0;
  const isValid = copy.to !== from && !isDenied;
  const preview = useLoadOnce(async (signal) => (isValid ? previewOf(newReader(signal), copy) : undefined), [copy.to]);
  const seen = preview.value;
  const start = ({ count, revision }: Preview): void =>
    job.start((signal) => copiedRows(newReader(signal), copy), {
      total: count,
      replaceUpTo: replaces ? revision : undefined,
    });
  const losesSeparator = copy.to !== "" && from.endsWith(separator.value) && !copy.to.endsWith(separator.value);
  return (
    <JobDialog
      title={`${action} keys`}
      action={seen === undefined ? action : `${action} ${plural(seen.count, "key")}`}
      job={job}
      onStart={seen?.count ? () => start(seen) : undefined}
      onClose={onClose}
      after={<Afterwards copy={copy} />}
    >
      <p>
        {from === "" ? (
          "All keys"
        ) : (
          <>
            The keys that start with <KeyText path={from} />
          </>
        )}{" "}
        {effect} A key with a lease gets a new lease with the same TTL, which nobody renews. The keys of locks and
        elections are skipped.
      </p>
      <KeyField
        label="New prefix"
        text={text}
        onText={setText}
        hint={losesSeparator ? "It does not end with the separator. Check the names below." : undefined}
        error={isDenied && copy.to !== from ? "You may not write keys with this prefix." : undefined}
      />
      <ExistingField replaces={replaces} onChange={setReplaces} />
      {isValid && <Await loaded={preview}>{(value) => <Examples copy={copy} preview={value} />}</Await>}
    </JobDialog>
  );
}

async function previewOf(reader: Reader, copy: Copy): Promise<Preview> {
  const source = sourceOf(reader.readable, copy);
  const { revision } = await reader.range(only(reader.readable[0]!.from), { keysOnly: true });
  const [existing = 0, ...counts] = await reader.counts([under(copy.to), ...source]);
  const part = source.find((_, i) => counts[i]! > 0);
  const first = part === undefined ? [] : (await reader.range(part, { limit: NAMED_KEYS, keysOnly: true })).entries;
  const count = counts.reduce((sum, one) => sum + one, 0);
  return {
    revision,
    count,
    existing: copy.from.startsWith(copy.to) ? existing - count : existing,
    first: first.map(keyOf),
  };
}

function Examples({ copy, preview }: { readonly copy: Copy; readonly preview: Preview }) {
  const { count, existing, first } = preview;
  return (
    <>
      <ul class="keys-list">
        {first.map((key) => (
          <li key={key}>
            <KeyText path={key} /> <span class="muted">to</span> <KeyText path={targetOf(copy, key)} />
          </li>
        ))}
        {count > first.length && <li class="muted">and {plural(count - first.length, "more key")}</li>}
      </ul>
      {existing > 0 && (
        <p>
          The new prefix has {plural(existing, "key")} already.
          {copy.to.startsWith(copy.from) && " It is inside the old one, and its keys do not get new names."}
        </p>
      )}
    </>
  );
}

/**
 * Links to the new prefix. After a rename, it also shows how many keys still have the old prefix. Those keys were
 * skipped, or were created during the rename.
 */
function Afterwards({ copy }: { readonly copy: Copy }) {
  const newReader = useReader();
  const { value: counts = [] } = useLoad(async (signal) => {
    const reader = newReader(signal);
    return copy.kind === "rename" ? reader.counts(sourceOf(reader.readable, copy)) : [];
  }, []);
  const left = counts.reduce((sum, one) => sum + one, 0);
  return (
    <p>
      {left > 0 && `The old prefix still has ${plural(left, "key")}. `}
      <a href={browseHref("folder", copy.to)}>Open the new prefix</a>
    </p>
  );
}
