/** Calls of the client's recipes, as their users saw them. Values are latin1 strings, unique to each call. */

import { latin1FromBytes } from "@quorate/base";
import type { ClientErrorCode } from "@quorate/client";
import type { KeyValue } from "@quorate/proto";
import type { Moment } from "./moment.ts";

export const REGISTRY_PREFIX = "services/";
export const QUEUE_NAME = "work";
export const WORKER = { queue: "tasks", attempts: 3, backoffMs: 1_000, probeMs: 250 } as const;
export const EFFECTS_PREFIX = "effects/";
export const DONE_PREFIX = "done/";
export const COUNTER_KEY = "misc/count";
export const EXPIRING_PREFIX = "misc/expiring/";

type Kinds = {
  /** A registration was closed or abandoned, or its process crashed. */
  readonly unregister: { readonly value: string };
  readonly push: {
    readonly value: string;
    readonly id: string | undefined;
    readonly error: ClientErrorCode | undefined;
  };
  readonly take: {
    readonly value: string;
    readonly id: string;
    readonly token: number;
    readonly lease: bigint;
    /** When the session ended or the acknowledgement began. */
    released: Moment | undefined;
  };
  readonly ack: { readonly id: string; readonly token: number; readonly error: ClientErrorCode | undefined };
  /** A push in a transaction. `isStored` is undefined if its outcome is unknown. */
  readonly submit: { readonly value: string; readonly delayMs: number; readonly isStored: boolean | undefined };
  /** A worker has called its handler. */
  readonly run: { readonly value: string; readonly attempt: number; readonly postpones: boolean };
  /** The user has read the lease of the job that was claimed at the revision `token`. */
  readonly readLease: { readonly lease: bigint; readonly token: number };
  /** A worker has a free slot, and nothing holds it up. Its watch has reported all changes up to `revision`. */
  readonly idle: { readonly revision: number; readonly sinceMs: number };
  /** The process of a worker or a producer has ended without cleaning up. */
  readonly restart: object;
  readonly increment: {
    readonly by: number;
    readonly count: number | undefined;
    readonly error: ClientErrorCode | undefined;
  };
  /** `ttl` is in seconds. */
  readonly expiringPut: { readonly value: string; readonly ttl: number };
  readonly getMany: { readonly keys: readonly string[]; readonly rows: readonly (KeyValue | undefined)[] };
  /** A violation that the user can see without the log. */
  readonly problem: { readonly rule: string; readonly predicate: string };
};

export type RecipeOutcome = { [K in keyof Kinds]: { readonly kind: K } & Kinds[K] }[keyof Kinds];

export type RecipeCall = RecipeOutcome & {
  readonly client: number;
  readonly called: Moment;
  readonly returned: Moment;
};

export type RecipeCallOf<K extends keyof Kinds> = Extract<RecipeCall, { readonly kind: K }>;

export function callsOf<K extends keyof Kinds>(
  { recipeCalls = [] }: { readonly recipeCalls?: readonly RecipeCall[] },
  kind: K,
): RecipeCallOf<K>[] {
  return recipeCalls.filter((call): call is RecipeCallOf<K> => call.kind === kind);
}

/** A registration is known by its first value. An update appends " update N" to that. */
export function registrationOf(value: Uint8Array): string {
  return latin1FromBytes(value).replace(/ update \d+$/, "");
}
