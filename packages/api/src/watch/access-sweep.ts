/**
 * Ends the streams whose users may no longer read their keys. A stream itself only holds back such events. After each
 * change of users or roles, this sweep visits all streams, a slice in each turn, and ends or resumes each of them.
 *
 * A stream cannot end itself at once, because a grant may take two entries: the first revokes the old permission
 * (auth/grant.ts). So after such an entry, the sweep waits for the next one, for up to an election timeout.
 */
import type { Cancel } from "@quorate/base";
import type { AuthStore, Work } from "@quorate/machine";
import type { KeyRange } from "@quorate/mvcc";
import type { EtcdServer } from "../etcd-server.ts";
import type { ReadAccess } from "./read-access.ts";

/** The work of one turn. Checking a range costs one unit. */
const SLICE_UNITS = 4_000;
/** The cost of a stream, whose user's permissions may have to be read from the backend. */
const STREAM_UNITS = 20;
/** The cost of ending one watch. */
const END_UNITS = 10;

/** A stream that delivers keys to a client. */
export interface KeyReader {
  /** It is undefined until the stream has a watch. */
  readonly access: ReadAccess | undefined;
  readonly watches: number;
  /** The keys whose events the stream has yet to deliver. */
  ranges(): Iterable<KeyRange>;
  /** Ends the stream with the status `AccessWithdrawn`. */
  withdraw(): void;
  /** Sends what it has held back. */
  drain(): void;
}

export class AccessSweep {
  readonly #server: EtcdServer;
  readonly #readers = new Set<KeyReader>();
  /** The auth state at the last call of `update`. Installing a snapshot replaces the store. */
  #auth: AuthStore | undefined = undefined;
  #authRevision = 0;
  #wasEnabled = false;
  /** Whether a sweep must begin, after the one that is running. */
  #isDue = false;
  #work: Work<void> | undefined = undefined;
  /** The work that the current slice may still do. */
  #unitsLeft = 0;
  #cancelTurn: Cancel | undefined = undefined;
  /** The last entry that has revoked a permission, and whether the sweep still waits for the entry after it. */
  #revocation = { index: 0, isWaiting: false, cancel: (): void => {} };

  constructor(server: EtcdServer) {
    this.#server = server;
  }

  add(reader: KeyReader): void {
    this.#readers.add(reader);
  }

  delete(reader: KeyReader): void {
    this.#readers.delete(reader);
  }

  /** Call it when the member has applied entries. */
  update(): void {
    const { auth } = this.#server.machine.parts;
    if (auth !== this.#auth || auth.revision !== this.#authRevision || auth.isEnabled !== this.#wasEnabled) {
      this.#auth = auth;
      this.#authRevision = auth.revision;
      this.#wasEnabled = auth.isEnabled;
      this.#isDue = this.#readers.size > 0;
    }
    this.#schedule();
  }

  /** A stream calls this when it holds back events. */
  request(): void {
    this.#isDue = true;
    this.#schedule();
  }

  stop(): void {
    this.#readers.clear();
    this.#isDue = false;
    this.#work = undefined;
    this.#cancelTurn?.();
    this.#revocation.cancel();
  }

  #schedule(): void {
    if (!this.#isDue && this.#work === undefined) return;
    this.#cancelTurn ??= this.#server.timers.nextTurn(() => {
      this.#cancelTurn = undefined;
      if (!this.#awaitsGrant()) this.#runSlice();
    });
  }

  #awaitsGrant(): boolean {
    const { machine, timers, limits } = this.#server;
    if (machine.lastRequest !== "authRoleRevokePermission") return false;
    if (this.#revocation.index !== machine.appliedIndex) {
      this.#revocation.cancel();
      const cancel = timers.after(limits.electionTimeoutMs, () => {
        this.#revocation.isWaiting = false;
        this.#schedule();
      });
      this.#revocation = { index: machine.appliedIndex, isWaiting: true, cancel };
    }
    return this.#revocation.isWaiting;
  }

  #runSlice(): void {
    this.#unitsLeft = SLICE_UNITS;
    this.#work ??= this.#sweeping();
    if (this.#work.next().done === true) this.#work = undefined;
    this.#schedule();
  }

  *#sweeping(): Work<void> {
    this.#isDue = false;
    for (const reader of this.#readers) {
      const isPermitted = yield* this.#checking(reader);
      if (!this.#readers.has(reader)) continue;
      this.#unitsLeft -= STREAM_UNITS + (isPermitted ? 0 : END_UNITS * reader.watches);
      if (isPermitted) reader.drain();
      else reader.withdraw();
      if (this.#unitsLeft <= 0) yield;
    }
  }

  *#checking(reader: KeyReader): Work<boolean> {
    for (const range of reader.ranges()) {
      if (--this.#unitsLeft <= 0) yield;
      if (reader.access?.permits(range) === false) return false;
    }
    return true;
  }
}
