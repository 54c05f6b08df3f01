/** What leases, locks, lists and views are built on: calls and watches, of a whole cluster or of a namespace. */
import {
  ClusterService,
  KVService,
  newRangeRequest,
  type RangeRequest,
  type RangeResponse,
  type WatchCreateRequest,
} from "@quorate/proto";
import type { RequestOptions } from "./call.ts";
import { ClientError, isRecoverable } from "./errors.ts";
import type { HistoryTracker } from "./history-tracker.ts";
import { identityOf } from "./identity.ts";
import type { Host, RpcMethod } from "./ports.ts";
import { type Operation, pauseAfter, perform, type Task } from "./task.ts";
import type { WatchControl, WatchListener } from "./watch.ts";

export interface Rpc {
  readonly host: Host;
  readonly history: HistoryTracker;
  /** The default for a call. */
  readonly timeoutMs: number;
  /** Calls through `root` use this client's connections without the prefix of any namespace. */
  readonly root: Rpc;
  call<Req, Res>(method: RpcMethod<Req, Res>, request: Req, options?: RequestOptions): Operation<Res>;
  watch(request: WatchCreateRequest, listener: WatchListener): WatchControl;
}

/**
 * Notifies of an interruption with its cause, and without one when all is up to date again. It must not call back into
 * the core.
 */
export type OnStatus = (interruption: ClientError | undefined) => void;

/** For writes that may be repeated, and their reads. etcd waits 7 s for a proposal that was lost with its leader. */
export const IDEMPOTENT: RequestOptions = { isIdempotent: true, isPartOfWrite: true, attemptMs: 2_000 };

/** No cluster is stopped, restored and started again in less time. */
const MIN_RESTORE_MS = 250;

/**
 * Brings `rpc.history` up to date: through a proxy or `fetch`, nothing else shows a restore between two requests.
 * @param sinceMs changes before this time are of no interest.
 */
export function* refreshHistory(rpc: Rpc, timeoutMs?: number, sinceMs: number = Number.NEGATIVE_INFINITY): Task<void> {
  const { host, history } = rpc;
  const { historyId } = history.current;
  const sentMs = host.now();
  if (historyId === 0n || sentMs - Math.max(sinceMs, history.confirmedAtMs) < MIN_RESTORE_MS) return;
  // Linearizable, so that a proxy asks a member.
  const request = { linearizable: true, history: { knownId: historyId } };
  const response = yield* perform(rpc.call(ClusterService.memberList, request, { timeoutMs }));
  history.learn(identityOf(response), sentMs);
}

/** Reads what a write depends on. A replica that is cut off must not delay the write, so it goes to a voter. */
export function readForWrite(rpc: Rpc, request: Partial<RangeRequest>, timeoutMs?: number): Operation<RangeResponse> {
  return rpc.call(KVService.range, newRangeRequest(request), { timeoutMs, isPartOfWrite: true });
}

/** Repeats a task while its errors may pass: by default, while the cluster is unavailable or a login may help. */
export function* persist<T>(
  host: Host,
  task: () => Task<T>,
  mayPass: (error: ClientError) => boolean = isRecoverable,
): Task<T> {
  for (let failures = 0; ; failures++) {
    try {
      return yield* task();
    } catch (error) {
      if (!(error instanceof ClientError && mayPass(error))) throw error;
      yield* perform(pauseAfter(host, error, failures));
    }
  }
}

/** A call that is repeated for as long as the cluster is unavailable. */
export function persistentCall<Req, Res>(rpc: Rpc, method: RpcMethod<Req, Res>, request: Req): Task<Res> {
  return persist(rpc.host, () => perform(rpc.call(method, request, IDEMPOTENT)));
}
