/**
 * What the activities of a worker share: its client, their loop, and the reports to the parent. It keeps no records,
 * so that only the client can make the heap grow.
 */
import { readFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import type { Client, ClientError, Schema } from "@quorate/client";
import { installed } from "../common/installed-client.ts";
import {
  type Activity,
  type Counter,
  NAMESPACE,
  nowMs,
  type Outcome,
  PASSWORD_FILE,
  type Payload,
  payloadOf,
  type Report,
  USER,
} from "./protocol.ts";

type Leased = { readonly signal: AbortSignal };

export const name: string = process.argv[2]!;
export const totals: { calls: number; logins: number; readonly rounds: Partial<Record<Activity, number>> } = {
  calls: 0,
  logins: 0,
  rounds: {},
};
/** Errors of calls whose lease was lost. */
const excused = new WeakSet<ClientError>();

export const PAYLOAD: Schema<Payload> = schemaOf("a payload", (value) => {
  const { id, padding } = value as Payload;
  return typeof id === "string" && padding === payloadOf(id).padding;
});
export const COUNT: Schema<number> = schemaOf("a count", Number.isSafeInteger);

export const db: Client = await installed.connect({
  endpoints: process.argv[3],
  connectTimeoutMs: 60_000,
  namespace: NAMESPACE,
  user: USER,
  password: () => {
    totals.logins++;
    return readFile(PASSWORD_FILE, "utf8");
  },
});

function schemaOf<T>(what: string, fits: (value: unknown) => boolean): Schema<T> {
  const issues = [{ message: `not ${what}` }];
  return { "~standard": { validate: (value) => (fits(value) ? { value: value as T } : { issues }) } };
}

export function report(message: Report): void {
  process.send?.(message);
}

export function expect(holds: boolean, problem: string): void {
  if (!holds) report({ kind: "wrong", problem: `${name}: ${problem}` });
}

/**
 * Counts a call if it succeeds.
 * @param leased what it depends on.
 */
export async function call<T>(pending: Promise<T>, leased?: Leased): Promise<T> {
  try {
    const value = await pending;
    totals.calls++;
    return value;
  } catch (error) {
    if (leased?.signal.aborted === true && (leased.signal.reason as ClientError).code !== "Closed")
      excused.add(clientError(error));
    throw error;
  }
}

/** Any other error ends the process. */
export function clientError(error: unknown): ClientError {
  if (error instanceof installed.ClientError) return error;
  throw error;
}

export function outcomeOf(result: PromiseSettledResult<unknown>): Outcome {
  if (result.status === "fulfilled") return "acknowledged";
  return clientError(result.reason).code === "OutcomeUnknown" ? "unknown" : "refused";
}

/** Runs one round of an activity. The parent decides whether its error was to be expected. */
export async function round(activity: Activity, work: () => Promise<unknown>): Promise<void> {
  try {
    await work();
    totals.rounds[activity] = (totals.rounds[activity] ?? 0) + 1;
  } catch (thrown) {
    reportFailure(activity, clientError(thrown));
  }
}

export function reportFailure(activity: Activity, error: ClientError): void {
  const { code, reason, message } = error;
  // The end of a wait that the worker has cancelled itself.
  if (code === "Aborted" && error.cause === STOPPED) return;
  const failure = { activity, code, reason, message, atMs: nowMs(), hasLostLease: excused.has(error) };
  report({ kind: "failed", failure });
}

/** The reason of the signals that end the activities. */
export const STOPPED: object = {};

export async function repeat(
  activity: Activity,
  { pauseMs, signal }: { readonly pauseMs: number; readonly signal: AbortSignal },
  work: (n: number) => Promise<unknown>,
): Promise<void> {
  for (let n = 0; !signal.aborted; n++) {
    await round(activity, () => work(n));
    await sleep(pauseMs);
  }
}

/** Reports writes that each raise a counter by one. Each resolves to the new count, or to undefined if it did not. */
export async function count(counter: Counter, writes: readonly Promise<number | undefined>[]): Promise<void> {
  const results = await Promise.allSettled(writes);
  const values = results.flatMap((result) => (result.status === "fulfilled" ? (result.value ?? []) : []));
  const unknown = results.filter((result) => outcomeOf(result) === "unknown").length;
  report({ kind: "counted", counter, values, unknown });
  throwEach(counter === "increment" ? "traffic" : counter, results);
}

/** Throws one of the errors of concurrent calls, and reports one of each other kind. */
export function throwEach(activity: Activity, results: readonly PromiseSettledResult<unknown>[]): void {
  const errors = results.flatMap((result) => (result.status === "rejected" ? [clientError(result.reason)] : []));
  const [first, ...others] = new Map(errors.map((error) => [`${error.code} ${error.reason}`, error])).values();
  for (const error of others) reportFailure(activity, error);
  if (first !== undefined) throw first;
}

/** Reports that `what` was held during `work`, unless its signal has fired by then. */
export async function hold(what: string, leased: Leased, work: () => Promise<unknown>): Promise<void> {
  const fromMs = nowMs();
  try {
    await work();
  } finally {
    const toMs = nowMs();
    if (!leased.signal.aborted) report({ kind: "held", hold: { name: what, fromMs, toMs } });
  }
}
