/**
 * Keeps each separately stored state together with its own snapshot.
 *
 * A `StateStore` knows a state only by its index. But several writers can have a state for one index: this replica, the
 * leader, and a deposed leader whose transfer is still running. Their machines may write different formats, and only
 * the snapshot says which. So a transfer must claim the index before it commits its state, and keeps the claim until
 * raft has seen its message. It gets no claim on a committed index, because raft would ignore the message, and a
 * snapshot with that index may already be on disk.
 */
import { EMPTY_BYTES } from "@quorate/base";
import { type Message, MessageType } from "@quorate/proto";
import { ReplicaError } from "../errors.ts";
import type { Host, Receiver, StateSink, StateStore } from "../ports.ts";
import { decodeReplicaSnapshot } from "./replica-snapshot.ts";

/** A transport may lose the message after it has delivered the state. The claim then ends after this long. */
const CLAIM_MS = 5_000;

/** `storedMs` is set only while the state is stored and its message has not arrived. */
type Claim = { readonly storing: Promise<void>; storedMs: number | undefined };

export type StateClaimsDeps = {
  readonly store: StateStore;
  readonly host: Pick<Host, "now" | "nextTurn">;
  /** Returns raft's commit index, or undefined unless raft is running. */
  readonly committed: () => number | undefined;
};

export class StateClaims {
  /** The store for this replica's own snapshots. Their indexes are committed, so they only wait for earlier claims. */
  readonly own: StateStore;
  readonly #deps: StateClaimsDeps;
  readonly #claims = new Map<number, Claim>();

  constructor(deps: StateClaimsDeps) {
    const { store } = deps;
    this.#deps = deps;
    this.own = {
      minBytes: store.minBytes,
      read: (index) => store.read(index),
      create: async (index) => {
        await this.#claims.get(index)?.storing.catch(() => undefined);
        return store.create(index);
      },
    };
  }

  /** Returns a receiver that also accepts streamed states. */
  extend(receiver: Receiver): Receiver {
    return {
      ...receiver,
      createState: async (index) => {
        const sink = await this.#deps.store.create(index);
        let aborting: Promise<void> | undefined;
        const abort = (): Promise<void> => (aborting ??= sink.abort());
        return {
          write: (chunk) => sink.write(chunk),
          commit: () => this.#commit(index, { commit: () => sink.commit(), abort }),
          abort,
        };
      },
      process: (message) => {
        const index = streamedIndexOf(message);
        if (index === undefined) receiver.process(message);
        else this.#redeem(index, () => receiver.process(message));
      },
    };
  }

  async #commit(index: number, sink: Omit<StateSink, "write">): Promise<void> {
    const { host, committed } = this.#deps;
    if (this.#isCommitted(index)) return sink.abort();
    for (const [claimed, { storedMs }] of this.#claims)
      if (storedMs !== undefined && host.now() - storedMs > CLAIM_MS) this.#claims.delete(claimed);
    if (this.#claims.has(index) || committed() === undefined) {
      await sink.abort();
      throw new ReplicaError("Busy", `the snapshot at index ${index} cannot be accepted now`);
    }
    const claim: Claim = { storing: Promise.resolve(sink.commit()), storedMs: undefined };
    this.#claims.set(index, claim);
    try {
      await claim.storing;
      claim.storedMs = host.now();
    } catch (error) {
      this.#claims.delete(index);
      throw error;
    }
  }

  /** Delivers the message of a streamed snapshot, and ends its claim. */
  #redeem(index: number, deliver: () => void): void {
    const claim = this.#claims.get(index);
    if (claim?.storedMs === undefined) {
      if (this.#isCommitted(index)) return deliver();
      throw new ReplicaError("Refused", `the snapshot at index ${index} came without its state`);
    }
    claim.storedMs = undefined;
    try {
      deliver();
    } finally {
      // Raft handles the message in the turn that it has just scheduled. If it accepts it, the index is then committed.
      this.#deps.host.nextTurn(() => this.#claims.delete(index));
    }
  }

  #isCommitted(index: number): boolean {
    return index <= (this.#deps.committed() ?? 0);
  }
}

function streamedIndexOf({ type, snapshot }: Message): number | undefined {
  if (type !== MessageType.MsgSnap || snapshot === undefined) return undefined;
  return decodeReplicaSnapshot(snapshot.data ?? EMPTY_BYTES).state === undefined ? snapshot.metadata.index : undefined;
}
