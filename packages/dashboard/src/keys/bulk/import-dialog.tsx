/** Imports a file of an export or of `quorate dump`. It checks every line before it writes anything. */
import { RestoredLeases, UNKNOWN_TTL_SECONDS } from "@quorate/client";
import { useState } from "preact/hooks";
import { plural } from "../../ui/format.ts";
import { Field } from "../../ui/layout.tsx";
import { explain, Loading, Notice } from "../../ui/states.tsx";
import { covers, type Interval, type Key, only } from "../intervals.ts";
import { KeyField } from "../key-field.tsx";
import { parseKey } from "../links.ts";
import { useReader, useRights } from "../live.ts";
import { KeyList } from "../path.tsx";
import type { Reader } from "../reader.ts";
import { ExistingField, JobDialog, useLoadOnce, useWriteJob } from "./job-dialog.tsx";
import { importedRows } from "./sources.ts";

/** A summary of the file. `expiring` counts the rows with a lease, and `denied` those that the user may not write. */
type Survey = {
  revision: number;
  count: number;
  expiring: number;
  denied: number;
  first: Key[];
  leases: RestoredLeases;
};

const NAMED_KEYS = 3;

export function ImportDialog({ onClose }: { readonly onClose: () => void }) {
  const newReader = useReader();
  const { writable } = useRights();
  const job = useWriteJob("Imported");
  const [file, setFile] = useState<File>();
  const [text, setText] = useState("");
  const [replaces, setReplaces] = useState(false);
  const prefix = parseKey(text);
  const { value: survey, error } = useLoadOnce(
    async (signal) => file && surveyOf(newReader(signal), writable, file, prefix),
    [file, prefix],
  );
  const start = ({ count, revision, leases }: Survey): void =>
    job.start(() => importedRows(file!, prefix), {
      total: count,
      leases,
      replaceUpTo: replaces ? revision : undefined,
    });
  return (
    <JobDialog
      title="Import keys"
      action={survey === undefined ? "Import" : `Import ${plural(survey.count - survey.denied, "key")}`}
      job={job}
      onStart={survey !== undefined && survey.count > survey.denied ? () => start(survey) : undefined}
      onClose={onClose}
    >
      <Field label="File" hint={'JSON Lines, as an export or quorate dump writes them: {"key": "a", "value": "b"}'}>
        <input type="file" onChange={({ currentTarget }) => setFile(currentTarget.files?.[0])} />
      </Field>
      <KeyField label="Put in front of every key" placeholder="Nothing" text={text} onText={setText} />
      <ExistingField replaces={replaces} onChange={setReplaces} />
      {survey !== undefined ? (
        <Findings survey={survey} />
      ) : error !== undefined ? (
        <Notice tone="danger" title="Nothing can be imported">
          {explain(error)}
        </Notice>
      ) : (
        file !== undefined && <Loading label="Checking the file" />
      )}
    </JobDialog>
  );
}

async function surveyOf(reader: Reader, writable: readonly Interval[], file: File, prefix: Key): Promise<Survey> {
  const { revision } = await reader.range(only(reader.readable[0]!.from), { keysOnly: true });
  const survey: Survey = {
    revision,
    count: 0,
    expiring: 0,
    denied: 0,
    first: [],
    leases: new RestoredLeases(reader.db),
  };
  for await (const { key, lease } of importedRows(file, prefix)) {
    reader.signal.throwIfAborted();
    if (++survey.count <= NAMED_KEYS) survey.first.push(key);
    if (lease !== undefined) survey.expiring++;
    if (!covers(writable, only(key))) survey.denied++;
    else survey.leases.expect(lease);
  }
  return survey;
}

function Findings({ survey: { count, expiring, denied, first } }: { readonly survey: Survey }) {
  if (count === 0) return <Notice tone="warn">The file has no keys.</Notice>;
  return (
    <>
      <KeyList keys={[...new Set(first)]} count={count} />
      {expiring > 0 && (
        <p>
          {plural(expiring, "key")} will expire. A key returns to its old lease, or gets a new lease with the same TTL.
          If that TTL is unknown, it is {UNKNOWN_TTL_SECONDS} s.
        </p>
      )}
      {denied > 0 && <Notice tone="warn">You may not write {plural(denied, "key")} of this file.</Notice>}
    </>
  );
}
