/** `watch` as etcdctl prints it. */
import { type Client, ClientError, type Entry, type WatchEvent } from "@quorate/client";
import {
  ClusterService,
  type Event,
  EventType,
  type KeyValue,
  newResponseHeader,
  type ResponseHeader,
} from "@quorate/proto";
import type { Context } from "../command.ts";
import { runProgram } from "../data/node-program.ts";
import { statusReporter, variablesOf, type WATCH_FLAGS } from "../data/node-watch.ts";
import { usageError } from "../failure.ts";
import { ETCDCTL_EXIT, Exit } from "./exit.ts";
import { goMessage, percentQ } from "./go-format.ts";
import { keyFields, keysOf, pair } from "./keys.ts";
import { type Forms, fieldLines, headerFields, printerOf, type Runner } from "./print.ts";

type Response = {
  readonly header: ResponseHeader;
  readonly events: readonly Event[];
  readonly compactRevision?: number;
};

const COMPACTED = "etcdserver: mvcc: required revision has been compacted";

const WATCH: Forms<Response> = {
  simple: ({ events }) => events.flatMap((event) => [typeOf(event), ...pair(event.prevKv), ...pair(event.kv)]),
  json: ({ header, events, compactRevision = 0 }) => ({
    Header: goMessage(header),
    Events: events.map(goMessage),
    CompactRevision: compactRevision,
    Canceled: compactRevision > 0,
    Created: false,
  }),
  fields: (response) => [
    ...headerFields(response),
    ...response.events.flatMap((event) => [
      ...fieldLines({ Type: typeOf(event) }),
      ...keyFields(event.prevKv, "Prev"),
      ...keyFields(event.kv),
    ]),
  ],
};

export const watch: Runner<typeof WATCH_FLAGS> = async (context, args, flags) => {
  const { out } = context;
  const { keys, program } = splitArguments(args, context.argsAfterDashes);
  const range = keysOf(keys, flags);
  const print = printerOf(out, WATCH);
  const db = await context.connect({ follow: true });
  const header = await headerFor(context, db);
  const signal = program.length > 0 ? context.interruption() : undefined;
  const options = { fromRevision: flags.rev, previous: flags.prevKv, signal, onStatus: statusReporter(out) };
  try {
    for await (const { events, revision } of db.watch({ ...range, ...options }).batches()) {
      if (events.length === 0 && !flags.progressNotify) continue;
      if (events.length === 0) out.line(`progress notify: ${revision}`);
      print({ header: { ...header, revision }, events: events.map(eventOf) });
      await out.flush();
      if (program.length > 0) await runForEach(program, events, signal);
    }
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    const isCompacted = error.code === "Compacted";
    if (isCompacted) print({ header, events: [], compactRevision: error.compactRevision ?? 0 });
    out.note(`watch was canceled (${isCompacted ? COMPACTED : error.message})`);
    throw new Exit("watch is canceled by the server", ETCDCTL_EXIT.interrupted);
  }
  throw signal?.reason;
};

function splitArguments(args: readonly string[], afterDashes: number): Record<"keys" | "program", readonly string[]> {
  const { ETCDCTL_WATCH_KEY: key = "", ETCDCTL_WATCH_RANGE_END: end = "" } = process.env;
  // Without ETCDCTL_WATCH_KEY the first argument is always the key, even after `--`, as in `watch -- -key`.
  const count = Math.max(key === "" ? 1 : 0, args.length - afterDashes);
  if (key !== "" && count > 0) throw usageError("give the key either as an argument or in ETCDCTL_WATCH_KEY");
  if (key === "" && end !== "") throw usageError("ETCDCTL_WATCH_RANGE_END needs ETCDCTL_WATCH_KEY");
  if (count > 2) throw usageError("too many arguments: put -- before a program");
  return { keys: key === "" ? args.slice(0, count) : [key, end], program: args.slice(count) };
}

async function runForEach(
  program: readonly string[],
  events: readonly WatchEvent[],
  stop?: AbortSignal,
): Promise<void> {
  for (const event of events) {
    stop?.throwIfAborted();
    const exitCode = await runProgram(program, { env: variablesOf(event, percentQ), input: event.value });
    if (exitCode !== 0) throw new Exit(`the program ended with exit status ${exitCode}`, ETCDCTL_EXIT.error);
  }
}

/**
 * Fetches a response header if the output format prints headers. Our client's watches and elections report only a
 * revision, because they can move between members. So one extra request supplies the other header fields.
 */
export async function headerFor({ out }: Context, db: Client): Promise<ResponseHeader> {
  const isPrinted = out.format === "json" || out.format === "fields";
  const response = isPrinted ? await db.call(ClusterService.memberList, { linearizable: false }) : undefined;
  return newResponseHeader({ ...response?.header, revision: 0 });
}

export function keyValueOf({ keyBytes, createRevision, modRevision, version, value, lease }: Entry): KeyValue {
  return { key: keyBytes, createRevision, modRevision, version, value, lease: lease ?? 0n };
}

function eventOf(event: WatchEvent): Event {
  const type = event.type === "put" ? EventType.PUT : EventType.DELETE;
  return { type, kv: keyValueOf(event), prevKv: event.previous && keyValueOf(event.previous) };
}

function typeOf({ type }: Event): string {
  return type === EventType.PUT ? "PUT" : "DELETE";
}
