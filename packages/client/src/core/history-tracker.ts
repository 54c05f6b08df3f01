/**
 * Knows which history of which cluster the endpoints serve, and whether they agree. Whatever holds revisions or leases
 * keeps the `History` that they are from, and compares.
 *
 * An endpoint's identity is that of its last probe, and a connection can outlive a restore: through a proxy, or with
 * `fetch`. So endpoints that differ are only disputed, and requests wait. If all of them are probed again and still
 * differ, two clusters run at once, and requests fail.
 */
import type { Endpoint } from "./endpoint.ts";
import { ClientError } from "./errors.ts";
import { describeIdentity, differ, type Identity, type ReportedIdentity, UNKNOWN } from "./identity.ts";
import type { Host } from "./ports.ts";
import { DONE, type Operation, Waiters } from "./task.ts";

/** There is one object for each history. It gets an ID that is learned later, or that an upgrade draws. */
export type History = Identity;

export class HistoryTracker {
  /** An upgrade drew the current history ID. Only revisions and terms show whether the data before it was the same. */
  isContinued = false;
  /** The ID of the history before the current one. A return to it is a restore, whoever drew it. */
  #leftId = 0n;
  readonly #host: Host;
  readonly #endpoints: () => readonly Endpoint[];
  readonly #onChange: () => void;
  readonly #doubted = new Waiters();
  #current = { ...UNKNOWN };
  #confirmedAtMs = Number.NEGATIVE_INFINITY;
  #disputedSinceMs: number | undefined;
  #mismatch: string | undefined;
  #connection: "never" | "open" | "lost" = "never";
  #doubts = 0;

  /**
   * Ends when the history has changed, or may have: the endpoints are of two clusters, or the client has reconnected
   * after it lost all of them, as it does after any restore of a cluster without IDs.
   */
  readonly doubted: Operation<undefined> = this.#doubted.next;

  /** @param onChange called when a dispute has ended, or has turned out to be a mismatch. */
  constructor(host: Host, endpoints: () => readonly Endpoint[], onChange: () => void) {
    this.#host = host;
    this.#endpoints = endpoints;
    this.#onChange = onChange;
  }

  get current(): History {
    return this.#current;
  }

  /** How often `doubted` has ended. */
  get doubts(): number {
    return this.#doubts;
  }

  /** When the latest request was sent whose response had the history ID of `current`. */
  get confirmedAtMs(): number {
    return this.#confirmedAtMs;
  }

  /** No endpoint may get requests. */
  get isDisputed(): boolean {
    return this.#disputedSinceMs !== undefined;
  }

  /** The error of all requests, while the endpoints are of two clusters. */
  get mismatch(): ClientError | undefined {
    return this.#mismatch === undefined ? undefined : new ClientError("ClusterMismatch", this.#mismatch);
  }

  /** Takes the identity in a response to a request that is not a probe, and returns its history. */
  learn(identity: ReportedIdentity, sentMs: number = Number.NEGATIVE_INFINITY): History {
    const isChanged = this.#adopt(identity, sentMs);
    const history = this.#current;
    if (!isChanged) return history;
    for (const endpoint of this.#endpoints()) endpoint.forgetIdentity();
    this.#doubt();
    return history;
  }

  /** Call it when the endpoints, or the state or identity of one, have changed. */
  update(): void {
    const isBack = this.#noteConnection();
    const known = this.#endpoints().filter(({ status, identity }) => status.state === "ready" && identity !== UNKNOWN);
    if (known.some((a) => known.some((b) => differ(a.identity, b.identity)))) return this.#dispute(known, isBack);
    const wasDisputed = this.isDisputed;
    this.#disputedSinceMs = undefined;
    this.#mismatch = undefined;
    const changes = known.filter(({ identity, identifiedAtMs }) => this.#adopt(identity, identifiedAtMs));
    if (isBack || changes.length > 0) this.#doubt();
    if (wasDisputed) this.#onChange();
  }

  /** Returns true for the first connection after all were lost. */
  #noteConnection(): boolean {
    const before = this.#connection;
    if (this.#endpoints().some(({ isConnected }) => isConnected)) this.#connection = "open";
    else if (before === "open") this.#connection = "lost";
    return before === "lost" && this.#connection === "open";
  }

  #dispute(known: readonly Endpoint[], isBack: boolean): void {
    const isNew = this.#disputedSinceMs === undefined;
    this.#disputedSinceMs ??= this.#host.now();
    const sinceMs = this.#disputedSinceMs;
    if (isNew) for (const endpoint of known) endpoint.identify();
    if (isBack) this.#doubt();
    if (isNew || known.some(({ identifiedAtMs }) => identifiedAtMs < sinceMs)) return;
    const isFirst = this.#mismatch === undefined;
    const list = known.map(({ url, identity }) => `${url} is of ${describeIdentity(identity)}`).join("; ");
    this.#mismatch = `the endpoints belong to different clusters, so the client uses none of them (${list})`;
    if (!isFirst) return;
    this.#doubt();
    this.#onChange();
  }

  /** Returns true if it has other IDs. */
  #adopt(identity: ReportedIdentity, sentMs: number): boolean {
    const current = this.#current;
    const isChanged = differ(current, identity);
    if (identity.historyId !== 0n)
      this.isContinued = identity.isContinued === true && identity.historyId !== this.#leftId;
    if (isChanged && this.isContinued && identity.clusterId === current.clusterId) current.historyId = 0n;
    else if (isChanged) {
      this.#leftId = current.historyId;
      this.#current = { ...UNKNOWN };
    }
    this.#current.clusterId ||= identity.clusterId;
    this.#current.historyId ||= identity.historyId;
    if (identity.historyId !== 0n) this.#confirmedAtMs = Math.max(this.#confirmedAtMs, sentMs);
    return isChanged;
  }

  #doubt(): void {
    this.#doubts++;
    this.#doubted.wake(DONE);
  }
}
