/** Storage and transport in memory, for tests: a whole cluster in one process, without files and sockets. */
import { type Entry, type HardState, type Message, MessageType, newHardState, type Snapshot } from "@quorate/proto";
import type { OpenStorage, OpenTransport, Receiver, ReplicaStorage } from "./ports.ts";

/** A storage that keeps its contents when it is closed and reopened, as a disk does. */
export function memoryStorage(): OpenStorage {
  const log = new MemoryLog();
  return () => Promise.resolve(log.open());
}

class MemoryLog {
  #isNew = true;
  #snapshot: Snapshot | undefined;
  #peerInfo: Uint8Array | undefined;
  #stopRecord: Uint8Array | undefined;
  #hardState: HardState = newHardState();
  /** The log's entries, without gaps. The first entry may precede the snapshot's index. */
  #entries: Entry[] = [];

  open(): ReplicaStorage {
    const index = this.#snapshot?.metadata.index ?? 0;
    const restored = {
      isNew: this.#isNew,
      snapshot: this.#snapshot,
      hardState: this.#hardState,
      entries: this.#entries.filter((entry) => entry.index > index),
      peerInfo: this.#peerInfo,
    };
    return {
      restored,
      dropRestoredEntries: () => {
        restored.entries = [];
      },
      savePeerInfo: async (peerInfo) => {
        this.#isNew = false;
        this.#peerInfo = peerInfo;
      },
      stopRecord: {
        save: async (bytes) => {
          this.#stopRecord = bytes;
        },
        read: async () => this.#stopRecord,
        remove: async () => {
          this.#stopRecord = undefined;
        },
      },
      save: async (hardState, entries) => this.#save(hardState, entries),
      saveSnapshot: async (snapshot) => this.#saveSnapshot(snapshot),
      release: async (upTo) => {
        this.#entries = this.#entries.filter((entry) => entry.index > upTo);
      },
      close: async () => undefined,
    };
  }

  #save(hardState: HardState | undefined, entries: readonly Entry[]): void {
    this.#isNew = false;
    this.#hardState = hardState ?? this.#hardState;
    const [first] = entries;
    if (first === undefined) return;
    const at = first.index - (this.#entries[0]?.index ?? first.index);
    this.#entries.length = Math.max(0, at);
    for (const entry of entries) this.#entries.push(entry);
  }

  #saveSnapshot(snapshot: Snapshot): void {
    this.#isNew = false;
    this.#snapshot = snapshot;
    const { index, term } = snapshot.metadata;
    // If the log lacks the snapshot's last entry, the snapshot came from the leader and replaces the whole log.
    if (!this.#entries.some((entry) => entry.index === index && entry.term === term)) this.#entries = [];
  }
}

export type MemoryNetwork = {
  /** Pass it as the `transport` option of each replica. */
  readonly transport: OpenTransport;
  /** Drops all messages from and to this replica, until `heal`. */
  readonly cut: (id: number) => void;
  readonly heal: (id: number) => void;
};

export function memoryNetwork(): MemoryNetwork {
  /** A message reaches only the replicas of its sender's cluster. */
  const clusters = new Map<bigint, Map<bigint, Receiver>>();
  const isolated = new Set<bigint>();
  const heal = (id: number): void => void isolated.delete(BigInt(id));
  const deliver = (from: bigint, receiver: Receiver, m: Message, peer: Receiver | undefined): void => {
    const isDelivered = !isolated.has(from) && !isolated.has(m.to) && tryProcess(peer, m);
    if (!isDelivered) receiver.reportUnreachable(m.to);
    if (m.type === MessageType.MsgSnap) receiver.reportSnapshot(m.to, isDelivered ? "finish" : "failure");
  };
  return {
    transport: async ({ id, clusterId }, receiver) => {
      const receivers = clusters.getOrInsertComputed(clusterId, () => new Map<bigint, Receiver>());
      receivers.set(id, receiver);
      return {
        send: (messages) => {
          for (const m of messages) deliver(id, receiver, m, receivers.get(m.to));
        },
        addPeer: () => undefined,
        removePeer: () => undefined,
        close: async () => {
          if (receivers.get(id) === receiver) receivers.delete(id);
        },
      };
    },
    cut: (id) => void isolated.add(BigInt(id)),
    heal,
  };
}

function tryProcess(receiver: Receiver | undefined, m: Message): boolean {
  if (receiver === undefined || receiver.isIdRemoved(m.from)) return false;
  try {
    receiver.process(m);
    return true;
  } catch {
    // The receiver is starting, stopping or overloaded.
    return false;
  }
}
