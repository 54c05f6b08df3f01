/** The interface through which raft reads what the application has saved. Raft never writes to it. */
import type { ConfState, Entry, HardState, Snapshot } from "@quorate/proto";
import type { Index, Term } from "./types.ts";

/**
 * Stable storage of one member's log. Calls are synchronous, so they should be served from memory or a cache. After any
 * error other than those named here, the member must stop.
 */
export interface Storage {
  /** The saved HardState and configuration; both are empty on the first start. */
  initialState(): { readonly hardState: HardState; readonly confState: ConfState };

  /**
   * Entries in [lo, hi), limited to `maxSize` encoded bytes, but at least one entry.
   * @throws RaftError `Compacted` if lo is compacted, `Unavailable` if hi - 1 is past the end.
   * @throws RaftError `LogTemporarilyUnavailable` while applied entries are being loaded from disk. Only a leader reads
   * applied entries, to send them to a follower. The leader retries after the follower's next heartbeat response, or on
   * `RawNode.entriesAvailable`.
   */
  entries(lo: Index, hi: Index, maxSize: number): Entry[];

  /**
   * Term of the entry at `index`, which may be anything in [firstIndex() - 1, lastIndex()].
   * @throws RaftError `Compacted` or `Unavailable` outside of that range.
   */
  term(index: Index): Term;

  /** Index of the last entry. If there are no entries, it is the index of the snapshot. */
  lastIndex(): Index;

  /** Index of the first entry that may still be read. */
  firstIndex(): Index;

  /**
   * The most recent snapshot.
   * @throws RaftError `SnapshotTemporarilyUnavailable` while one is being created; raft retries later.
   */
  snapshot(): Snapshot;
}
