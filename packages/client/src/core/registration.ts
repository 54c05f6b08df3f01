/**
 * A key that exists while this client runs: it is put with a session's lease, and put again when it is missing.
 *
 * A new registration takes the key from any other, as a process does from its predecessor. An existing one leaves the
 * key alone while that has another lease, so two processes with the same key do not overwrite each other forever.
 */
import { type Cancel, hasCode } from "@quorate/base";
import { CompareResult, CompareTarget, KVService, newCompare } from "@quorate/proto";
import { ClientError, underlying } from "./errors.ts";
import type { History } from "./history-tracker.ts";
import { nextChange } from "./next-change.ts";
import { firstKey, putOp, rangeOp } from "./requests.ts";
import { IDEMPOTENT, type OnStatus, persist, type Rpc } from "./rpc.ts";
import { type LeaseSession, openSession, resumeSession } from "./session.ts";
import { attempt, ignore, operationOf, pauseAfter, perform, race, type Task } from "./task.ts";

/** `ttl` is in seconds. */
export type RegisterRequest = { readonly key: Uint8Array; readonly value: Uint8Array; readonly ttl: number };

/** Resolves when the key is stored. Waits through outages. */
export function* register(rpc: Rpc, request: RegisterRequest, onStatus: OnStatus = ignore): Task<KeptKey> {
  const kept = new KeptKey(rpc, request, onStatus);
  let isStarted = false;
  try {
    yield* kept.start();
    isStarted = true;
    return kept;
  } finally {
    if (!isStarted) operationOf(kept.close())(ignore);
  }
}

export class KeptKey {
  readonly #rpc: Rpc;
  readonly #request: RegisterRequest;
  readonly #onStatus: OnStatus;
  #session: LeaseSession | undefined;
  /** The history of the last check. Undefined if the key is to be taken, whatever lease it has. */
  #history: History | undefined;
  /** The key was this registration's at this revision. 0 while it is another's. */
  #ownRevision = 0;
  #isOwn = false;
  #cancel: Cancel = ignore;

  constructor(rpc: Rpc, request: RegisterRequest, onStatus: OnStatus) {
    this.#rpc = rpc;
    this.#request = request;
    this.#onStatus = onStatus;
  }

  /** As far as this client knows, the key exists with its lease. */
  get isCurrent(): boolean {
    return this.#isOwn && this.#session?.isAlive === true;
  }

  /** The lease that the key was last put with. It changes when one is lost. */
  get lease(): bigint | undefined {
    return this.#session?.id;
  }

  *start(): Task<void> {
    for (;;) {
      const result = yield* attempt(operationOf(persist(this.#rpc.host, () => this.#store())));
      if (result.error === undefined) {
        this.#cancel = operationOf(this.#keep(result.value))(ignore);
        return;
      }
      if (result.error.code !== "LeaseNotFound") throw result.error;
    }
  }

  /** Revokes the lease, which deletes the key unless another process has taken it. It never fails. */
  *close(timeoutMs?: number): Task<void> {
    this.#cancel();
    if (this.#session !== undefined)
      yield* this.#session.close(new ClientError("Closed", "the registration is closed"), timeoutMs);
  }

  /** No error but the client's end stops it: a permission can be granted again, and an alarm disarmed. */
  *#keep(firstRevision: number): Task<void> {
    for (let revision: number | undefined = firstRevision, failures = 0; ; ) {
      try {
        if (revision === undefined) revision = yield* this.#store();
        yield* perform(race(nextChange(this.#rpc, { key: this.#request.key }, revision), this.#session!.ended));
        failures = 0;
      } catch (error) {
        if (!(error instanceof ClientError) || error.code === "Closed") throw error;
        this.#report(error);
        yield* perform(pauseAfter(this.#rpc.host, error, failures++));
      }
      revision = undefined;
    }
  }

  /** Puts the key unless it has a lease already. Returns the revision. */
  *#store(): Task<number> {
    const { key, value } = this.#request;
    const session = yield* this.#liveSession();
    const history = this.#rpc.history.current;
    const put = putOp({ key, value, lease: session.id });
    const targetUnion = { kind: "lease", value: 0n } as const;
    const isFree = newCompare({ key, target: CompareTarget.LEASE, result: CompareResult.EQUAL, targetUnion });
    const takesOver = history !== this.#history;
    const txn = { compare: [isFree], success: [put], failure: [takesOver ? put : rangeOp({ key })] };
    const result = yield* attempt(this.#rpc.call(KVService.txn, txn, IDEMPOTENT));
    if (result.error?.reason === "LeaseNotFound") session.stop(result.error);
    if (result.error !== undefined) throw underlying(result.error);
    const revision = result.value.header?.revision ?? 0;
    const row = firstKey(result.value, 0);
    const isOwn = row === undefined || row.lease === session.id;
    // Without a history ID, only its age shows that a restore has brought back the key of an earlier process.
    const isRestored = !isOwn && row.modRevision < this.#ownRevision;
    this.#history = isRestored ? undefined : history;
    if (isRestored) return yield* this.#store();
    this.#ownRevision = isOwn ? revision : 0;
    this.#report(isOwn ? undefined : new ClientError("AlreadyExists", "the key was put with another lease"));
    return revision;
  }

  /** A cluster extends its leases after an outage. Continuing with the old one spares watchers a deletion. */
  *#liveSession(): Task<LeaseSession> {
    const old = this.#session;
    if (old?.isAlive === true) return old;
    try {
      if (old !== undefined) this.#session = yield* resumeSession(this.#rpc, old.id);
    } catch (error) {
      if (!hasCode(error, "LeaseNotFound")) throw error;
      this.#session = undefined;
    }
    this.#session ??= yield* openSession(this.#rpc, this.#request.ttl);
    return this.#session;
  }

  #report(problem: ClientError | undefined): void {
    const wasOwn = this.#isOwn;
    this.#isOwn = problem === undefined;
    if (problem !== undefined || !wasOwn) this.#onStatus(problem);
  }
}
