/**
 * Leader election among processes. An election is a lock whose holder publishes a value. It is compatible with etcd's
 * elections.
 */
import { type Bytes, bytesOf, checkId, checkOptions } from "./bytes.ts";
import { isCandidate, type LockName, queueOf, readLeader } from "./core/contenders.ts";
import { ClientError } from "./core/errors.ts";
import { acquireLock, resumeLock } from "./core/lock.ts";
import { persist } from "./core/rpc.ts";
import { REVOKE_TIMEOUT_MS } from "./core/session.ts";
import { operationOf } from "./core/task.ts";
import { type Entry, entryOf } from "./entry.ts";
import { abortable } from "./iterators.ts";
import { type LockOptions, lockNameOf, lockRequest, waitForLock, withinTimeout } from "./lock.ts";
import { CALL_OPTIONS, type CallOptions, onAbort, type Scope, timeoutOf } from "./scope.ts";
import { Leadership } from "./session.ts";
import { PLAIN_ENTRIES, View } from "./view.ts";

export class Election {
  readonly #scope: Scope;
  readonly #lock: LockName;

  /** @internal */
  constructor(scope: Scope, name: Bytes) {
    this.#scope = scope;
    this.#lock = lockNameOf(scope, name);
  }

  /** Resolves when this process is elected. It does not campaign again if the leadership is lost later. */
  async campaign(value: Bytes, options: LockOptions = {}): Promise<Leadership> {
    const request = lockRequest(this.#scope, this.#lock.name, value, options);
    return new Leadership(this.#scope, await waitForLock(this.#scope, request, options));
  }

  /** Resumes a leadership after a restart, given its `lease`. Resolves to undefined if that leadership has ended. */
  async resume(lease: bigint, options: CallOptions = {}): Promise<Leadership | undefined> {
    const task = resumeLock(this.#scope.rpc, this.#lock, checkId(lease, "lease"), timeoutOf(options));
    const hold = await this.#scope.run(task, options.signal, options.timeoutMs);
    return hold === undefined ? undefined : new Leadership(this.#scope, hold);
  }

  /**
   * Runs `work` each time this process is elected, and campaigns again whenever the leadership is lost. `work` must
   * stop when its `leadership.signal` fires.
   *
   * If `work` returns or throws while still the leader, `lead` resigns, and then resolves or rethrows. Aborting
   * `options.signal` or closing the client ends the leadership or the campaign, and `lead` resolves.
   */
  async lead(value: Bytes, work: (leadership: Leadership) => unknown, options: LockOptions = {}): Promise<void> {
    const [proposal, given] = [bytesOf(value, "value"), { ...options }];
    try {
      let term = await this.campaign(proposal, given);
      while (await this.#leadOneTerm(term, work, given.signal)) term = await this.#campaignAgain(proposal, given);
    } catch (error) {
      const code = error instanceof ClientError ? error.code : undefined;
      if (code !== "Closed" && !(code === "Aborted" && given.signal?.aborted === true)) throw error;
    }
  }

  /** The leader's key and value; undefined if there is no candidate. */
  async leader(options: CallOptions = {}): Promise<Entry | undefined> {
    const task = readLeader(this.#scope.rpc, this.#lock, { timeoutMs: timeoutOf(options) });
    return entryOf(await this.#scope.finish(task, options));
  }

  /**
   * Yields the current leader, and then each change of the leader or its value. A slow consumer skips to the latest.
   */
  observe(options: CallOptions = {}): AsyncGenerator<Entry | undefined, void> {
    const given = { ...options };
    return abortable(given.signal, (signal) => this.#observe({ ...given, signal }));
  }

  async *#observe(options: CallOptions): AsyncGenerator<Entry | undefined, void> {
    checkOptions(options, CALL_OPTIONS);
    const view = await View.open(this.#scope, queueOf(this.#lock.name), options, PLAIN_ENTRIES);
    let wake = (): void => {};
    const changed = (): Promise<void> =>
      new Promise((resolve) => {
        wake = resolve;
      });
    view.onChange(() => wake());
    onAbort(view.signal, () => wake());
    try {
      for (let last: string | undefined; !view.signal.aborted;) {
        const [leader] = [...view]
          .filter(({ keyBytes, lease = 0n }) => isCandidate(this.#lock, { key: keyBytes, lease }))
          .sort((a, b) => a.createRevision - b.createRevision);
        // The revision alone does not identify a change, because a restored cluster reuses revisions.
        const state = leader === undefined ? "" : `${leader.modRevision} ${leader.lease} ${leader.text()}`;
        if (state === last) await changed();
        else yield leader;
        last = state;
      }
      if ((view.signal.reason as ClientError).code !== "Closed") throw view.signal.reason;
    } finally {
      view.close();
    }
  }

  /**
   * Unlike the first campaign, this retries during a NOSPACE or CORRUPT alarm. A service that is already running should
   * survive an alarm, as its workers and registrations do.
   */
  async #campaignAgain(value: Bytes, options: LockOptions): Promise<Leadership> {
    const { rpc } = this.#scope;
    const request = lockRequest(this.#scope, this.#lock.name, value, options);
    const isAlarm = ({ reason }: ClientError): boolean => reason === "NoSpace" || reason === "Corrupt";
    const campaign = operationOf(persist(rpc.host, () => acquireLock(rpc, request), isAlarm));
    return new Leadership(this.#scope, await withinTimeout(this.#scope, campaign, options));
  }

  /** Runs `work` and then resigns. Returns true if the leadership was lost, so that `lead` must campaign again. */
  async #leadOneTerm(
    leadership: Leadership,
    work: (leadership: Leadership) => unknown,
    signal: AbortSignal | undefined,
  ): Promise<boolean> {
    const forget = onAbort(signal, () => leadership.stepDown());
    try {
      await work(leadership);
      // `work` may have returned because a guarded write showed that the leadership was lost, although the signal has
      // not fired yet. So ask the cluster whether this process still leads.
      if (!leadership.signal.aborted) return await leadership.isLost({ signal, timeoutMs: REVOKE_TIMEOUT_MS });
    } catch (error) {
      // If the leadership has ended, ignore the error. `work` has probably thrown because its signal fired or a guarded
      // write failed.
      if (!leadership.signal.aborted && !(await losesTerm(leadership))) throw error;
    } finally {
      forget?.();
      await leadership.resign();
    }
    return wasLost(leadership);
  }
}

/** Waits until the cluster has confirmed the leadership or the leadership has ended. Returns whether it was lost. */
async function losesTerm(leadership: Leadership): Promise<boolean> {
  await leadership.isLost({ signal: leadership.signal, timeoutMs: Number.POSITIVE_INFINITY });
  return wasLost(leadership);
}

function wasLost({ signal }: Leadership): boolean {
  return signal.aborted && (signal.reason as ClientError).code !== "Closed";
}
