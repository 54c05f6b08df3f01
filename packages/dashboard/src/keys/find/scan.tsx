/** The form and the resumable scan that the searches for existing keys and for deleted keys share. */
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { useLoad } from "../../frame/hooks.ts";
import { navigate } from "../../frame/router.ts";
import { Button } from "../../ui/button.tsx";
import { Card, Meter } from "../../ui/layout.tsx";
import { explain, Notice } from "../../ui/states.tsx";
import { KeyField } from "../key-field.tsx";
import { findParams, keyParam, parseKey, textOf } from "../links.ts";
import { useReader } from "../live.ts";
import type { Reader } from "../reader.ts";
import type { Query } from "./search.ts";

/** "paused" means that the scan stopped by itself, because it is complete or its list of matches is full. */
export type ScanStatus = "running" | "stopped" | "failed" | "paused";

export type Scan<State> = {
  readonly state: State | undefined;
  readonly status: ScanStatus;
  readonly error: unknown;
  readonly stop: () => void;
  readonly continueFrom: (state: State | undefined) => void;
};

export const PAGE_ROWS = 50;

/** Starts a scan at once. The scan is suspended while the tab is hidden, and then resumes from its last state. */
export function useScan<State>(scan: (reader: Reader, last: State | undefined) => AsyncIterable<State>): Scan<State> {
  const newReader = useReader();
  const last = useRef<State | undefined>(undefined);
  const [state, setState] = useState<State>();
  const [{ status, error }, setStatus] = useState<{ status: ScanStatus; error?: unknown }>({ status: "running" });
  const show = (next: State | undefined): void => {
    last.current = next;
    setState(next);
  };
  const run = async (signal: AbortSignal): Promise<void> => {
    try {
      for await (const next of scan(newReader(signal), last.current)) if (!signal.aborted) show(next);
      if (!signal.aborted) setStatus({ status: "paused" });
    } catch (cause) {
      if (!signal.aborted) setStatus({ status: "failed", error: cause });
    }
  };
  useLoad(async (signal) => status === "running" && run(signal), [status]);
  const continueFrom = (from: State | undefined): void => {
    show(from);
    setStatus({ status: "running" });
  };
  return { state, status, error, stop: () => setStatus({ status: "stopped" }), continueFrom };
}

type FinderProps = {
  readonly section: "search" | "deleted";
  /** Renders the results if the URL has a query. `key` changes with each search, to reset the component's state. */
  readonly results: (query: Query, key: string) => ComponentChildren;
  /** The content to show before the first search. */
  readonly children: ComponentChildren;
};

export function Finder({ section, results, children }: FinderProps) {
  const [part, prefix] = [keyParam("part"), keyParam("prefix")];
  const query = { part: part ?? "", prefix: prefix ?? "" };
  const [typed, setTyped] = useState({ part: "", prefix: "" });
  const [searches, setSearches] = useState(0);
  useLayoutEffect(() => setTyped({ part: textOf(query.part), prefix: textOf(query.prefix) }), [part, prefix]);
  const submit = (event: Event): void => {
    event.preventDefault();
    navigate(`keys/${section}`, { ...findParams("", parseKey(typed.prefix)), part: typed.part });
    setSearches(searches + 1);
  };
  return (
    <>
      <Card>
        <form class="keys-finder" onSubmit={submit}>
          <KeyField
            label="Key contains"
            placeholder="Anything"
            text={typed.part}
            onText={(text) => setTyped({ ...typed, part: text })}
          />
          <KeyField
            label="Key starts with"
            placeholder="Anything"
            text={typed.prefix}
            onText={(text) => setTyped({ ...typed, prefix: text })}
          />
          <Button type="submit" kind="primary" icon="search">
            Search
          </Button>
        </form>
      </Card>
      {part === undefined && prefix === undefined ? (
        <Card>{children}</Card>
      ) : (
        results(query, JSON.stringify([query, searches]))
      )}
    </>
  );
}

type ProgressProps<State> = {
  readonly scan: Scan<State>;
  readonly isDone: boolean;
  readonly fraction: number;
  /** A sentence that describes the scan's progress. */
  readonly children: ComponentChildren;
};

export function ScanProgress<State extends { readonly matches: readonly unknown[] }>(props: ProgressProps<State>) {
  const { state, status, error, stop, continueFrom } = props.scan;
  const isFull = status === "paused" && !props.isDone;
  const button = {
    running: { label: "Stop", onClick: stop },
    stopped: { label: "Continue", onClick: () => continueFrom(state) },
    failed: { label: "Try again", onClick: () => continueFrom(state) },
    paused: { label: "Find the next", onClick: () => continueFrom(state && { ...state, matches: [] }) },
  }[status];
  return (
    <div class="stack keys-tight keys-progress">
      <div class="spread">
        <span role="status" aria-busy={status === "running"}>
          {status === "stopped" && "Stopped. "}
          {props.children}
          {isFull && " The list is full; the next matches replace it."}
        </span>
        {!props.isDone && (
          <Button small onClick={button.onClick}>
            {button.label}
          </Button>
        )}
      </div>
      {!props.isDone && <Meter label="Searched" fraction={props.fraction} />}
      {status === "failed" && <Notice tone="danger">{explain(error)}</Notice>}
    </div>
  );
}
