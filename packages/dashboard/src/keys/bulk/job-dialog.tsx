/** The dialog of a job that writes many keys. It shows the job's form, then its progress, and finally its report. */
import { hasCode } from "@quorate/base";
import type { ComponentChildren } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { type Loaded, useLoad } from "../../frame/hooks.ts";
import { useSession } from "../../frame/session.ts";
import { Button } from "../../ui/button.tsx";
import { Dialog, Form } from "../../ui/dialog.tsx";
import { formatCount, plural } from "../../ui/format.ts";
import { Field, Meter } from "../../ui/layout.tsx";
import { explain, Notice } from "../../ui/states.tsx";
import { toast } from "../../ui/toast.tsx";
import { KeyText } from "../key-text.tsx";
import { noteWrite, useRights } from "../live.ts";
import { KeyList } from "../path.tsx";
import {
  NOTHING_DONE,
  type Row,
  rowsIn,
  type Skip,
  type SkipReason,
  type Tally,
  Writer,
  type WriterOptions,
} from "./writer.ts";

type Run = {
  readonly status: "running" | "done" | "stopped" | "failed";
  readonly tally: Tally;
  /** The number of keys that the job is expected to process. */
  readonly total: number;
  readonly error?: unknown;
};

type Rows = (signal: AbortSignal) => AsyncIterable<Row | Skip>;

type WriteJob = {
  /** The past-tense verb for the job's report, such as "Copied". */
  readonly verb: string;
  /** The job's progress, or undefined until the job is started. */
  readonly run: Run | undefined;
  readonly start: (rows: Rows, options: Omit<WriterOptions, "writable"> & { readonly total: number }) => void;
  readonly stopper: AbortController;
};

const REASONS: Readonly<Record<SkipReason, string>> = {
  exists: "the key exists already",
  unchanged: "the key has this value already, and keeps its lease",
  changed: "somebody has changed or deleted the key meanwhile",
  denied: "you may not write the key",
  tooLarge: "the request would exceed --max-request-bytes",
  overlaps: "the new name would start with the old prefix too",
  emptyName: "the new name would be empty",
  compacted: "the last value has been compacted",
  contender: "the key holds or waits for a lock or an election",
};

/**
 * Runs a job that writes many keys. The job continues while the tab is hidden. If the dialog is unmounted, the job
 * stops and reports its result in a toast.
 */
export function useWriteJob(verb: string): WriteJob {
  const { client } = useSession();
  const { writable } = useRights();
  const [run, setRun] = useState<Run>();
  const own = useMemo(() => ({ stopper: new AbortController(), isShown: true, hasStarted: false }), []);
  useEffect(
    () => () => {
      own.isShown = false;
      own.stopper.abort();
    },
    [],
  );
  const start: WriteJob["start"] = (rows, { total, replaceUpTo, leases, onWritten }) => {
    if (own.hasStarted) return;
    own.hasStarted = true;
    const { signal } = own.stopper;
    const writer: Writer = new Writer(client, {
      writable,
      replaceUpTo,
      leases,
      onWritten(keys) {
        onWritten?.(keys);
        setRun({ status: "running", tally: writer.tally, total });
      },
    });
    const end = (status: Run["status"], error?: unknown): void => {
      const ended = { status, tally: writer.tally, total, error };
      removeEventListener("beforeunload", askBeforeLeaving);
      noteWrite();
      if (own.isShown) setRun(ended);
      else toast(summaryOf(verb, ended), status === "done" ? "ok" : "warn");
    };
    setRun({ status: "running", tally: NOTHING_DONE, total });
    addEventListener("beforeunload", askBeforeLeaving);
    writer.write(rows(signal), signal).then(
      () => end("done"),
      (error: unknown) => end(error === signal.reason || hasCode(error, "Aborted") ? "stopped" : "failed", error),
    );
  };
  return { verb, run, start, stopper: own.stopper };
}

/**
 * Like `useLoad`, but does not reload when the tab becomes visible again. A job may overwrite only the keys that
 * existed when the user saw the preview, so the preview's revision must not advance.
 */
export function useLoadOnce<T>(
  load: (signal: AbortSignal) => Promise<T | undefined>,
  deps: readonly unknown[],
): Loaded<T> {
  const kept = useMemo((): { value?: T | undefined } => ({}), deps);
  const { error, reload } = useLoad(async (signal) => {
    kept.value ??= await load(signal);
  }, deps);
  return { value: kept.value, error, reload };
}

function askBeforeLeaving(event: Event): void {
  event.preventDefault();
}

function summaryOf(verb: string, { status, tally, total }: Run): string {
  if (status === "done") return `${verb} ${plural(tally.written, "key")}`;
  const part = `${verb} ${formatCount(tally.written)} of ${plural(Math.max(total, rowsIn(tally)), "key")}`;
  const doubt = tally.uncertain.length > 0 ? `, and perhaps ${formatCount(tally.uncertain.length)} more` : "";
  return status === "running" ? part : `${part}${doubt}, and then ${status}`;
}

type JobDialogProps = {
  readonly title: string;
  /** The label of the button that starts the job. */
  readonly action: string;
  readonly job: WriteJob;
  /** Undefined while the form is not complete. */
  readonly onStart: (() => void) | undefined;
  readonly onClose: () => void;
  /** Shown below the report. */
  readonly after?: ComponentChildren;
  /** The form. */
  readonly children: ComponentChildren;
};

export function JobDialog({ title, action, job, onStart, onClose, after, children }: JobDialogProps) {
  const { verb, run, stopper } = job;
  const isRunning = run?.status === "running";
  // The first Escape stops a running job, but keeps the dialog open to show the report.
  const close = (): void => (isRunning && !stopper.signal.aborted ? stopper.abort() : onClose());
  // One button serves as Start, Stop and Done, so that it keeps the focus. It ignores the second click of a double
  // click, which would stop the job that the first click started.
  const footer = (
    <>
      {run === undefined && <Button onClick={onClose}>Cancel</Button>}
      <Button
        kind={run === undefined ? "primary" : undefined}
        disabled={run === undefined && onStart === undefined}
        onClick={({ detail }) => detail < 2 && (run === undefined ? onStart?.() : close())}
      >
        {run === undefined ? action : isRunning ? "Stop" : "Done"}
      </Button>
    </>
  );
  return (
    <Dialog title={title} onClose={close} footer={footer}>
      {run === undefined ? (
        <Form onSubmit={onStart}>{children}</Form>
      ) : isRunning ? (
        <>
          <p>{summaryOf(verb, run)}</p>
          <Meter label="Done" fraction={rowsIn(run.tally) / (run.total || 1)} />
        </>
      ) : (
        <>
          <Report verb={verb} run={run} />
          {after}
        </>
      )}
    </Dialog>
  );
}

function Report({ verb, run }: { readonly verb: string; readonly run: Run }) {
  const { status, tally, error } = run;
  const { replaced, repeated, lostLeases, skipped, last, uncertain } = tally;
  const tone = status === "failed" ? "danger" : status === "stopped" || skipped.size + lostLeases > 0 ? "warn" : "ok";
  return (
    <>
      <Notice tone={tone} title={summaryOf(verb, run)}>
        {status === "failed" && explain(error)}
      </Notice>
      {replaced > 0 && <p>Replaced {plural(replaced, "existing key")}.</p>}
      {repeated > 0 && <p>{plural(repeated, "line")} repeated a key, which has the value of its last line.</p>}
      {lostLeases > 0 && <p>{plural(lostLeases, "lease")} ended meanwhile, so keys may be missing.</p>}
      {status !== "done" && last !== undefined && (
        <p>
          It got up to and including <Place row={last} />.
        </p>
      )}
      {uncertain.length > 0 && (
        <p>
          One transaction may or may not have been applied: from <Place row={uncertain[0]!} /> to{" "}
          <Place row={uncertain.at(-1)!} />.
        </p>
      )}
      {status !== "done" && <p>What is written stays. Start it again to do the rest.</p>}
      {[...skipped].map(([reason, { count, keys }]) => (
        <div key={reason} class="stack keys-tight">
          <p>
            Skipped {formatCount(count)}, because {REASONS[reason]}:
          </p>
          <KeyList keys={keys} count={count} />
        </div>
      ))}
    </>
  );
}

function Place({ row }: { readonly row: Row }) {
  return row.line === undefined ? <KeyText path={(row.source ?? row).key} /> : <>line {formatCount(row.line)}</>;
}

export function ExistingField({
  replaces,
  onChange,
}: {
  readonly replaces: boolean;
  readonly onChange: (replaces: boolean) => void;
}) {
  return (
    <Field label="Keys that exist already" hint={replaces && "A key that somebody changes from now on is still kept."}>
      <select
        value={replaces ? "replace" : "keep"}
        onChange={({ currentTarget }) => onChange(currentTarget.value === "replace")}
      >
        <option value="keep">Keep them</option>
        <option value="replace">Replace them</option>
      </select>
    </Field>
  );
}
