/** Limits on an in-memory member whose time passes only when a test says so. */
import { bytesFromLatin1, type Timers } from "@quorate/base";
import { CallRecord } from "../call-record/account.ts";
import type { Action, KeyOp } from "../call-record/action.ts";
import { prefixRange } from "../call-record/action.ts";
import type { LimitStage } from "../call-record/ports.ts";
import type { Confirmed } from "../etcd-server.ts";
import { Limits } from "../limits/limits.ts";
import type { LimitRule } from "../limits/rules.ts";
import { WatchedMember } from "./watched-member.ts";

type Timer = { readonly atMs: number; readonly wake: () => void };

export type Sender = { readonly user?: string; readonly address?: string };

/** A request and its `fate`: "now", "waits", the time of its release such as "at 100", or its refusal's message. */
export type Sent = { readonly account: CallRecord; fate: string; cancel: () => void };

export class LimitsLab extends WatchedMember {
  readonly pendingTimers: Set<Timer> = new Set<Timer>();
  override readonly timers: Timers = {
    after: (ms, wake) => this.#after(ms, wake),
    nextTurn: (wake) => this.#after(0, wake),
    every: () => () => {},
  };
  readIndexMs = 0;
  readonly limiter: Limits = new Limits(this);

  constructor(...rules: readonly LimitRule[]) {
    super();
    this.limiter.setRules(rules);
  }

  override confirmRead(confirmed: Confirmed): void {
    this.#after(this.readIndexMs, () => confirmed(undefined));
  }

  /** Runs the timers of the next `ms`, in order. */
  pass(ms: number): void {
    const endMs = this.now() + ms;
    for (;;) {
      const [next] = [...this.pendingTimers].sort((a, b) => a.atMs - b.atMs);
      if (next === undefined || next.atMs > endMs) break;
      this.pendingTimers.delete(next);
      this.passUnseen(next.atMs - this.now());
      next.wake();
    }
    this.passUnseen(endMs - this.now());
  }

  /** @param served is called when the request has passed the limits. */
  send(action: Action, { user = "", address = "" }: Sender = {}, served?: (account: CallRecord) => void): Sent {
    const origin = { front: "grpc", address, port: 1 } as const;
    const account = new CallRecord("KV.Any", origin, action, 0, this.now());
    account.user = user;
    const sent: Sent = { account, fate: "waits", cancel: () => {} };
    const pass = ([stage, ...later]: readonly LimitStage[], fate: string): void => {
      if (stage === undefined) {
        sent.fate = fate;
        return served?.(account);
      }
      const admission = this.limiter.admit(stage, account);
      if (admission.kind === "now") pass(later, fate);
      else if (admission.kind === "refused") sent.fate = admission.status.message;
      else {
        sent.cancel = admission.cancel;
        admission.onResume = (refusal) => {
          if (refusal === undefined) pass(later, `at ${this.now()}`);
          else sent.fate = refusal.message;
        };
      }
    };
    pass(["general", "specific", "quota"], "now");
    return sent;
  }

  /** Applies a put, as if another member had proposed it. */
  store(key: string, valueBytes: number): void {
    const txn = this.machine.parts.store.write();
    txn.put({ key: bytesFromLatin1(key), value: new Uint8Array(valueBytes), lease: 0n });
    txn.end();
  }

  #after(ms: number, wake: () => void): () => void {
    const timer = { atMs: this.now() + ms, wake };
    this.pendingTimers.add(timer);
    return () => void this.pendingTimers.delete(timer);
  }
}

/** A key, or a prefix if it ends with "*". */
function rangeOf(key: string): LimitRule["prefixes"][number] {
  return key.endsWith("*") ? prefixRange(key.slice(0, -1)) : { from: key, to: `${key}\0`, single: true };
}

export function putOf(key: string, valueBytes = 0, lease = 0n): KeyOp {
  return { op: "put", range: rangeOf(key), valueBytes, lease };
}

export function getOf(key: string): KeyOp {
  return { op: "get", range: rangeOf(key) };
}

export function deleteOf(key: string): KeyOp {
  return { op: "delete", range: rangeOf(key) };
}

export function txnOf(success: readonly KeyOp[], failure: readonly KeyOp[] = [], ...compare: string[]): KeyOp {
  return { op: "txn", compare: compare.map(rangeOf), success, failure };
}

export function reading(op: KeyOp): Action {
  return { kind: "read", op };
}

export function writing(op: KeyOp): Action {
  return { kind: "write", op };
}
