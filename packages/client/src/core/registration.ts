/**
 * Keeps a key in existence while this client runs. The key is put with a session's lease, and is put again whenever it
 * goes missing.
 *
 * The first put overwrites any existing key, so that a restarted process replaces its predecessor. Later puts do not
 * overwrite a key that has another lease. Otherwise two processes with the same key would overwrite each other forever.
 */
import { type Cancel, equalBytes, hasCode } from "@quorate/base";
import { type KeyValue, KVService } from "@quorate/proto";
import type { History } from "./endpoints/history-tracker.ts";
import { ClientError, isRecoverable, outcomeUnknown, underlying } from "./errors.ts";
import { firstKey, leasedTo, modifiedAt, putOp, rangeOp } from "./requests.ts";
import { IDEMPOTENT, type OnStatus, persist, type Rpc } from "./rpc.ts";
import { type LeaseSession, openSession, resumeSession } from "./session.ts";
import { attempt, DONE, ignore, operationOf, pauseAfter, perform, race, type Task, Waiters } from "./task.ts";
import { nextChange } from "./watch/next-change.ts";

/** `ttl` is in seconds. */
export type RegisterRequest = { readonly key: Uint8Array; readonly value: Uint8Array; readonly ttl: number };

/** A value for the key. `number` is 0 for the initial value, and increases by one with each update. */
type Version = { readonly number: number; readonly value: Uint8Array };

/** Starts a registration, and returns when the key is stored. It keeps retrying during outages. */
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
  /** Wakes the background task when there is a new value to store. */
  readonly #updated = new Waiters();
  /** Wakes the callers of `update` when a new value was stored or refused. */
  readonly #settled = new Waiters();
  #wanted: Version;
  #stored: Version;
  #isClosed = false;
  #session: LeaseSession | undefined;
  /**
   * The cluster's identity at the last check of the key. If it is undefined, or the cluster has been restored since,
   * the next write overwrites the key even if another lease owns it.
   */
  #history: History | undefined;
  /** The last revision at which this registration was seen to own the key. It is 0 while another lease owns the key. */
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

  /** Whether the key exists with this registration's lease, as far as the client knows. */
  get isCurrent(): boolean {
    return this.#isOwn && this.#session?.isAlive === true;
  }

  /** The lease that the key was last put with. A lost lease is replaced, so the ID can change. */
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

  /** Waits until this value or a later value is stored. If the wait is cancelled, the value is still stored later. */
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

  /**
   * Watches the key, and puts it again when necessary. Every error except `Closed` is retried, because an operator can
   * grant a permission again or disarm an alarm.
   */
  *#keep(firstRevision: number): Task<void> {
    for (let revision: number | undefined = firstRevision, failures = 0; ;) {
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

  /**
   * Falls back to the last stored value after the cluster has refused a new value, for example because it is too large.
   * Without the fallback, every later put would be refused too, and a missing key could never be recreated.
   */
  #giveUpValue(error: ClientError): void {
    this.#stored = { ...this.#stored, number: this.#wanted.number };
    this.#wanted = this.#stored;
    this.#settled.wake({ error });
  }

  /**
   * Stores the latest value. A key that another lease owns is overwritten only at the first write and after a restore.
   * Returns the revision at which the key was checked.
   */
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
    // A key that is older than our own last write must have come back in a restore. If it has another lease, take it
    // over again. etcd has no history ID, so it gives no other sign of the restore.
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
   * Writes an updated value to the key that this registration owns. Returns false, without writing, if the key has
   * changed since it was read. This condition keeps a delayed duplicate of the write from undoing a later update.
   *
   * Nothing is written before the first call of `update`. Until then, someone else can change the value with
   * `keepLease`, and the change stays.
   */
  *#replace({ key, lease, modRevision, value: old }: KeyValue, { number, value }: Version): Task<boolean> {
    if (number === 0 || equalBytes(old, value)) return true;
    const compare = [leasedTo(key, lease), modifiedAt(key, modRevision)];
    const txn = { compare, success: [putOp({ key, value, lease })], failure: [] };
    return (yield* perform(this.#rpc.call(KVService.txn, txn, IDEMPOTENT))).succeeded;
  }

  /**
   * Returns a live session, and resumes the old lease if possible. That lease may still exist, because a cluster
   * extends its leases after an outage. Reusing it means that watchers do not see the key being deleted.
   */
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
