/**
 * The interface for calls and watches, on which leases, locks, lists and views are built. It stands either for the
 * whole cluster or for a namespace.
 */
import {
  ClusterService,
  KVService,
  MaintenanceService,
  newRangeRequest,
  type RangeRequest,
  type RangeResponse,
  type WatchCreateRequest,
} from "@quorate/proto";
import type { RequestOptions } from "./calls/call.ts";
import type { HistoryTracker } from "./endpoints/history-tracker.ts";
import { identityOf } from "./endpoints/identity.ts";
import { ClientError, isRecoverable } from "./errors.ts";
import type { Host, RpcMethod } from "./ports.ts";
import { attempt, type Operation, pauseAfter, perform, type Task } from "./task.ts";
import type { WatchControl, WatchListener } from "./watch/watch.ts";

export interface Rpc {
  readonly host: Host;
  readonly history: HistoryTracker;
  /** The default timeout of a call. */
  readonly timeoutMs: number;
  /** Calls through `root` use this client's connections without the prefix of any namespace. */
  readonly root: Rpc;
  call<Req, Res>(method: RpcMethod<Req, Res>, request: Req, options?: RequestOptions): Operation<Res>;
  watch(request: WatchCreateRequest, listener: WatchListener): WatchControl;
}

/**
 * A listener that receives the cause of each interruption, and undefined once the interruption is over. It must not
 * call back into the client's core.
 */
export type OnStatus = (interruption: ClientError | undefined) => void;

/**
 * The options for writes that are safe to repeat, and for the reads that they depend on. A second attempt is sent after
 * 2 s, because etcd takes 7 s to report a proposal that was lost in a leader change.
 */
export const IDEMPOTENT: RequestOptions = { isIdempotent: true, isPartOfWrite: true, attemptMs: 2_000 };

/**
 * Restoring and restarting a cluster takes at least this long. So a history ID needs no new check for this long after
 * it was confirmed.
 */
const MIN_RESTORE_MS = 250;

export type RefreshOptions = {
  readonly timeoutMs?: number | undefined;
  /** The caller cares only about restores after this time. */
  readonly sinceMs?: number;
  /** The check is part of a serializable read, so it must work without a quorum as long as the ID is unchanged. */
  readonly serializable?: boolean;
};

/**
 * Checks whether the cluster was restored, by asking a member for its history ID and updating `rpc.history`. Through a
 * proxy or `fetch`, this is the only way to notice a restore between two requests.
 */
export function* refreshHistory(rpc: Rpc, options: RefreshOptions = {}): Task<void> {
  const { timeoutMs, sinceMs = Number.NEGATIVE_INFINITY, serializable } = options;
  const { host, history } = rpc;
  const { historyId } = history.current;
  const sentMs = host.now();
  if (historyId === 0n || sentMs - Math.max(sinceMs, history.confirmedAtMs) < MIN_RESTORE_MS) return;
  const query = { history: { knownId: historyId } };
  if (serializable) {
    // A proxy forwards Status. Its response cannot tell a restore from an upgrade, so it only confirms a known ID.
    const status = yield* attempt(rpc.call(MaintenanceService.status, query, { timeoutMs }));
    if (status.error === undefined && history.confirm(status.value.historyId, sentMs)) return;
  }
  // The request is linearizable so that a proxy forwards it to a member, and does not answer it itself.
  const response = yield* perform(rpc.call(ClusterService.memberList, { linearizable: true, ...query }, { timeoutMs }));
  history.learn(identityOf(response), sentMs);
}

/** Reads keys that a write depends on. The read prefers a voter, so that a cut-off replica cannot delay the write. */
export function readForWrite(rpc: Rpc, request: Partial<RangeRequest>, timeoutMs?: number): Operation<RangeResponse> {
  return rpc.call(KVService.range, newRangeRequest(request), { timeoutMs, isPartOfWrite: true });
}

/** Retries a task while its errors are retryable. By default, those are outages and errors that a new login may fix. */
export function* persist<T>(
  host: Host,
  task: (failures: number) => Task<T>,
  isRetryable: (error: ClientError) => boolean = isRecoverable,
): Task<T> {
  for (let failures = 0; ; failures++) {
    try {
      return yield* task(failures);
    } catch (error) {
      if (!(error instanceof ClientError && isRetryable(error))) throw error;
      yield* perform(pauseAfter(host, error, failures));
    }
  }
}

/** A call that is repeated for as long as the cluster is unavailable. */
export function persistentCall<Req, Res>(rpc: Rpc, method: RpcMethod<Req, Res>, request: Req): Task<Res> {
  return persist(rpc.host, () => perform(rpc.call(method, request, IDEMPOTENT)));
}
