/**
 * A key that exists while this client runs: it is put with a session's lease, and put again when it is missing.
 *
 * A new registration takes the key from any other, as a process does from its predecessor. An existing one leaves the
 * key alone while that has another lease, so two processes with the same key do not overwrite each other forever.
 */
import { type Cancel, equalBytes, hasCode } from "@quorate/base";
import { type KeyValue, KVService } from "@quorate/proto";
import { ClientError, isRecoverable, outcomeUnknown, underlying } from "./errors.ts";
import type { History } from "./history-tracker.ts";
import { nextChange } from "./next-change.ts";
import { firstKey, leasedTo, modifiedAt, putOp, rangeOp } from "./requests.ts";
import { IDEMPOTENT, type OnStatus, persist, type Rpc } from "./rpc.ts";
import { type LeaseSession, openSession, resumeSession } from "./session.ts";
import { attempt, DONE, ignore, operationOf, pauseAfter, perform, race, type Task, Waiters } from "./task.ts";

/** `ttl` is in seconds. */
export type RegisterRequest = { readonly key: Uint8Array; readonly value: Uint8Array; readonly ttl: number };

/** The first value has the number 0, and each update has the next one. */
type Version = { readonly number: number; readonly value: Uint8Array };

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
  /** These are woken when there is a new value to store. */
  readonly #updated = new Waiters();
  /** These are woken when a new value was stored or refused. */
  readonly #settled = new Waiters();
  #wanted: Version;
  #stored: Version;
  #isClosed = false;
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
    this.#wanted = { number: 0, value: request.value };
    this.#stored = this.#wanted;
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

  /** Ends when this value or a later one is stored. Cancelling it leaves the value to be stored later. */
  *update(value: Uint8Array): Task<void> {
    if (this.#isClosed) throw closed();
    const number = this.#wanted.number + 1;
    this.#wanted = { number, value };
    while (this.#stored.number < number) {
      yield* perform<undefined>((done) => {
        const cancel = this.#settled.next(done);
        this.#updated.wake(DONE);
        return cancel;
      });
    }
  }

  /** Revokes the lease, which deletes the key unless another process has taken it. It never fails. */
  *close(timeoutMs?: number): Task<void> {
    this.#cancel();
    this.#isClosed = true;
    this.#settled.wake({ error: outcomeUnknown(closed()) });
    if (this.#session !== undefined) yield* this.#session.close(closed(), timeoutMs);
  }

  /** No error but the client's end stops it: a permission can be granted again, and an alarm disarmed. */
  *#keep(firstRevision: number): Task<void> {
    for (let revision: number | undefined = firstRevision, failures = 0; ; ) {
      try {
        if (revision === undefined) revision = yield* this.#store();
        const changed = race(nextChange(this.#rpc, { key: this.#request.key }, revision), this.#session!.ended);
        if (this.#wanted === this.#stored) yield* perform(race(changed, this.#updated.next));
        failures = 0;
      } catch (error) {
        if (!(error instanceof ClientError) || error.code === "Closed") throw error;
        if (this.#wanted !== this.#stored && isRefusal(error)) this.#giveUpValue(error);
        else {
          this.#report(error);
          yield* perform(pauseAfter(this.#rpc.host, error, failures++));
        }
      }
      revision = undefined;
    }
  }

  /** A value that the cluster refuses, such as one that is too large, must not keep the key from being put again. */
  #giveUpValue(error: ClientError): void {
    this.#stored = { ...this.#stored, number: this.#wanted.number };
    this.#wanted = this.#stored;
    this.#settled.wake({ error });
  }

  /** Puts the key unless it has a lease already. Returns the revision. */
  *#store(): Task<number> {
    const session = yield* this.#liveSession();
    const [{ key }, wanted] = [this.#request, this.#wanted];
    const history = this.#rpc.history.current;
    const put = putOp({ key, value: wanted.value, lease: session.id });
    const takesOver = history !== this.#history;
    const txn = { compare: [leasedTo(key, 0n)], success: [put], failure: [takesOver ? put : rangeOp({ key })] };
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
    if (isOwn && row !== undefined && !(yield* this.#replace(row, wanted))) return yield* this.#store();
    if (this.#isOwn && result.value.succeeded) this.#report(new ClientError("LockLost", "the key had to be put again"));
    this.#ownRevision = isOwn ? revision : 0;
    this.#report(isOwn ? undefined : new ClientError("AlreadyExists", "the key was put with another lease"));
    this.#stored = wanted;
    this.#settled.wake(DONE);
    return revision;
  }

  /**
   * Gives this registration's row the value of an update. Returns false if the row has changed, so a delayed duplicate
   * cannot undo a later update. Before the first update, a value that somebody has put with `keepLease` is left alone.
   */
  *#replace({ key, lease, modRevision, value: old }: KeyValue, { number, value }: Version): Task<boolean> {
    if (number === 0 || equalBytes(old, value)) return true;
    const compare = [leasedTo(key, lease), modifiedAt(key, modRevision)];
    const txn = { compare, success: [putOp({ key, value, lease })], failure: [] };
    return (yield* perform(this.#rpc.call(KVService.txn, txn, IDEMPOTENT))).succeeded;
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

function closed(): ClientError {
  return new ClientError("Closed", "the registration is closed");
}

function isRefusal(error: ClientError): boolean {
  return !isRecoverable(error) && !["LeaseNotFound", "LeaseLost", "Internal"].includes(error.reason);
}
