/**
 * Durability bugs: something is acknowledged or deleted before what it depends on is durable, or damage goes
 * undetected.
 */
import type { Mutant } from "../mutant.ts";

const SMALL_SEGMENTS = { segmentBytes: 16 * 1024 };

/**
 * Applies what is committed without waiting for this member's own disk: half of the bug of a leader that answers too
 * soon.
 */
const APPLIES_UNSTABLE = [
  {
    module: "raft/src/ready.ts",
    find: "committedEntries: r.log.nextCommittedEntries(!asyncStorageWrites)",
    replace: "committedEntries: r.log.nextCommittedEntries(true)",
  },
  {
    module: "raft/src/ready.ts",
    find: "r.log.hasNextCommittedEntries(!asyncStorageWrites)",
    replace: "r.log.hasNextCommittedEntries(true)",
  },
  {
    module: "raft/src/raw-node.ts",
    find: "entriesSize(ready.committedEntries), !this.#asyncStorageWrites)",
    replace: "entriesSize(ready.committedEntries), true)",
  },
] as const;

export const DISK_MUTANTS: readonly Mutant[] = [
  {
    name: "leader-acks-before-sync",
    bug: "etcd #14370: a leader counted its own entries, and answered its clients, before they were synced.",
    expects: "C5 durability; C9 nothing acknowledged that is not durable on that member",
    module: "member/src/raft-driver.ts",
    find: "effects.appends.push(append);",
    replace: `
        const isEarly = (response) => response.to === this.#id && response.type === MessageType.MsgAppResp;
        const responses = append.responses.filter((response) => !isEarly(response));
        effects.appends.push({ ...append, responses });
        this.respond(append.responses.filter(isEarly), effects);`,
    also: APPLIES_UNSTABLE,
    hint: { voters: 1, favour: ["crash", "crashInDisk"] },
  },
  {
    name: "follower-acks-before-sync",
    bug: "etcd #14143: a follower acknowledged entries before it synced them, and a power loss dropped them.",
    expects: "C9 nothing acknowledged that is not durable on that member",
    module: "member/src/raft-driver.ts",
    find: "effects.appends.push(append);",
    replace: `
        const isEarly = (response) => response.to !== this.#id && response.type === MessageType.MsgAppResp;
        const responses = append.responses.filter((response) => !isEarly(response));
        effects.appends.push({ ...append, responses });
        this.respond(append.responses.filter(isEarly), effects);`,
    hint: { favour: ["crash", "crashInDisk"] },
  },
  {
    name: "votes-unsynced",
    bug: "Jepsen etcd, raft thesis 3.8: term and vote were written but not synced before the vote was sent, so a member voted twice.",
    expects: "C9 term and vote durable before a message that depends on them is sent",
    module: "raft/src/split-ready.ts",
    find: "return { hardState, entries, snapshot, mustSync, responses:",
    replace:
      "return { hardState, entries, snapshot, mustSync: snapshot !== undefined || entries.length > 0, responses:",
    hint: { favour: ["crash", "isolate", "transfer"] },
  },
  {
    name: "votes-asked-for-before-sync",
    bug: "etcd-io/raft with asynchronous writes, and ours: a candidate asked for votes before its own vote was durable, and could lead twice in one term.",
    expects: "C9 term and vote durable before a message that depends on them is sent",
    module: "raft/src/outbox.ts",
    find: "return config.asyncStorageWrites && !config.unsafeEarlyVoteRequests;",
    replace: "return false;",
    hint: { favour: ["crash", "isolate", "transfer"] },
  },
  {
    name: "wal-append-unsynced",
    bug: "etcd #14143: writes to the WAL counted as durable without a sync.",
    expects: "C5 durability; C9 nothing acknowledged that is not durable on that member",
    module: "storage/src/wal/wal.ts",
    find: "sync(): void { this.#guard(() => this.#datasync()); }",
    replace: "sync() { this.#durableIndex = this.#lastIndex; }",
    hint: { favour: ["crash", "crashInDisk"] },
  },
  {
    name: "wal-cut-unsynced",
    bug: "etcd #14143: the WAL moved to a new segment without syncing the last entries of the full one.",
    expects: "C5 durability; C9 nothing acknowledged that is not durable on that member",
    module: "storage/src/wal/wal.ts",
    find: "full.truncate(this.#offset); full.sync();",
    replace: "full.truncate(this.#offset);",
    hint: { favour: ["crash", "crashInDisk"], disk: SMALL_SEGMENTS },
  },
  {
    name: "wal-segment-name-unsynced",
    bug: "etcd #14143: a new segment was renamed without a sync of the directory, so a power loss dropped the file.",
    expects: "C5 durability; C9 nothing acknowledged that is not durable on that member",
    module: "storage/src/wal/spare.ts",
    find: "this.#disk.rename(this.#path, path); this.#disk.syncDir(this.#dir);",
    replace: "this.#disk.rename(this.#path, path);",
    hint: { favour: ["crash", "crashInDisk"], disk: SMALL_SEGMENTS },
  },
  {
    name: "commit-recorded-before-entries",
    bug: "etcd #15069: a torn last write made the log unusable, because the HardState in it already named its entries as committed.",
    expects: "C5 a member starts again after a power loss",
    module: "storage/src/wal/wal.ts",
    find: "this.#isCommitHeldBack = commit > this.#durableIndex;",
    replace: "this.#isCommitHeldBack = false;",
    hint: { favour: ["crash", "crashInDisk"] },
    firstSeed: 50,
  },
  {
    name: "snapshot-file-unsynced",
    bug: "etcd #14143: a received snapshot was recorded in the log before the bytes of its file were synced.",
    expects: "C5 a member starts again after a power loss",
    module: "storage/src/snap/snapshot-writer.ts",
    find: "file.sync(); file.close();",
    replace: "file.close();",
    hint: { favour: ["crash", "crashInDisk", "isolate"], member: { snapshotCount: 10, catchUpEntries: 2 } },
  },
  {
    name: "snapshot-name-unsynced",
    bug: "etcd #14143: a snapshot file was renamed without a sync of the directory, so the WAL referred to a missing file.",
    expects: "C5 a member starts again after a power loss",
    module: "storage/src/snap/snapshot-writer.ts",
    find: ".tmp`, this.#path); this.#disk.syncDir(this.#dir);",
    replace: ".tmp`, this.#path);",
    hint: { favour: ["crash", "crashInDisk", "isolate"], member: { snapshotCount: 10, catchUpEntries: 2 } },
  },
  {
    name: "checksum-unchecked",
    bug: "etcd #11924: the checksum of a WAL record was not verified.",
    expects: "C5 damage is detected, never served; C6 equal hashes",
    module: "storage/src/wal/decoder.ts",
    find: "return sum === record.crc ? undefined :",
    replace: "return sum >= 0 ? undefined :",
    hint: { favour: ["damage"] },
    firstSeed: 27,
  },
];
