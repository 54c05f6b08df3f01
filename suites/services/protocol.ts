/** What the workers of the services trial and their parent agree on: keys, limits and messages. */
import type { ClientErrorCode } from "@quorate/client";

export const USER = "service";
export const NAMESPACE = "services/";
/** In the workers' current directory. */
export const PASSWORD_FILE = "password";
export const TOKEN_SECONDS = 3;
/** The longest TTL of any lease. */
export const VALUE_TTL = 12;
export const SEMAPHORE_LIMIT = 2;

export const QUEUE = "queue";
/** The queue of `work`. One transaction pushes a task and writes its order, and another finishes it and writes its effect. */
export const TASKS = "tasks";
export const ORDERS = "orders/";
export const EFFECTS = "effects/";
export const TASK_ATTEMPTS = 3;
/** The ID of a task starts with its kind, which tells the handler what to do. */
export const TASK_KINDS = ["plain", "delayed", "failsOnce", "hangsOnce", "failsAlways"] as const;
export const ELECTION = "election";
/** The range that each worker views and watches. */
export const STATE = "state/";
/** One key for each processed job, and their number. One transaction writes both. */
export const PROCESSED = "processed/";
export const PROCESSED_COUNT = "processed-count";

/** Each is a key, and is named after the way in which it is raised by one. */
export const COUNTERS = ["increment", "update", "compareAndSwap", "lock"] as const;
export type Counter = (typeof COUNTERS)[number];

/** The loops of a worker. */
export const ACTIVITIES = [
  "traffic",
  "update",
  "compareAndSwap",
  "lock",
  "semaphore",
  "push",
  "take",
  "order",
  "work",
  "expire",
  "session",
  "view",
  "watch",
  "lead",
] as const;
export type Activity = (typeof ACTIVITIES)[number];

export type Outcome = "acknowledged" | "unknown" | "refused";

/** All that time its holder was sure to have `name`. */
export type Hold = { readonly name: string; readonly fromMs: number; readonly toMs: number };

export type Failure = {
  readonly activity: Activity;
  readonly code: ClientErrorCode;
  readonly reason: ClientErrorCode;
  readonly message: string;
  readonly atMs: number;
  /** The lease that the call depended on was lost by then. */
  readonly hasLostLease: boolean;
};

export type Status = {
  /** Counts the calls that succeeded. */
  readonly calls: number;
  readonly logins: number;
  /** How often each activity has succeeded. */
  readonly rounds: Readonly<Partial<Record<Activity, number>>>;
  readonly isRegistered: boolean;
  readonly isViewCurrent: boolean;
  readonly viewRevision: number;
  readonly watchRevision: number;
  readonly observedLeader: string | undefined;
};

/** In bytes, after a full collection. */
export type Memory = { readonly heap: number; readonly buffers: number };

export type Report =
  | { readonly kind: "status"; readonly status: Status }
  | { readonly kind: "memory"; readonly memory: Memory }
  | { readonly kind: "counted"; readonly counter: Counter; readonly values: number[]; readonly unknown: number }
  | { readonly kind: "pushed"; readonly job: string; readonly outcome: Outcome }
  | { readonly kind: "processed"; readonly job: string }
  | { readonly kind: "held"; readonly hold: Hold }
  | { readonly kind: "failed"; readonly failure: Failure }
  | { readonly kind: "wrong"; readonly problem: string }
  | { readonly kind: "stopped" };

/** After "stop" a worker still consumes jobs, leads, watches and is registered. After "close" it exits by itself. */
export type Command = "measure" | "stop" | "close";

/** Returns a time in milliseconds that all processes of a machine can compare. */
export function nowMs(): number {
  return Number(process.hrtime.bigint() / 1_000n) / 1_000;
}

export function longKey(start: string): string {
  return `${start}/`.padEnd(200, "k");
}

export function registrationKey(worker: string): string {
  return longKey(`${STATE}workers/${worker}`);
}

/** The value of jobs and of the keys under `STATE`. Its padding follows from its id, so a reader can check it. */
export type Payload = { readonly id: string; readonly padding: string };

export function payloadOf(id: string): Payload {
  return { id, padding: "".padEnd(3_000, `${id} `) };
}

export function payloadText(id: string): string {
  return JSON.stringify(payloadOf(id));
}
