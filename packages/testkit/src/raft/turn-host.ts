/**
 * A host for raft's Node that runs turns when the test asks, saves to memory, and records everything. It has no clock:
 * the test decides what happens between two turns.
 */
import type { Message } from "@quorate/proto";
import {
  type Config,
  confChangeAsV2,
  confChangeOfEntry,
  type MemoryStorage,
  type Node,
  type NodeDeps,
  type Peer,
  type RaftError,
  type Ready,
  restartNode,
  startNode,
} from "@quorate/raft";
import { DEFAULT_RAFT_CONFIG, recordingLogger } from "./raft-fixtures.ts";
import { storageWith } from "./raw-member.ts";

export type TurnHostInit = Partial<Omit<Config, "storage" | "logger">> & {
  readonly voters?: readonly bigint[];
  readonly storage?: MemoryStorage;
  /** Bootstraps a cluster with these peers, instead of restarting from the storage. */
  readonly peers?: readonly Peer[];
  /** Leaves Readys to the test: nothing is saved, applied or advanced. */
  readonly manual?: boolean;
};

/** Bound on turns in a row. */
const MAX_TURNS = 1000;

export class TurnHost {
  readonly node: Node;
  readonly storage: MemoryStorage;
  readonly readys: Ready[] = [];
  readonly lines: string[] = [];
  readonly refused: { readonly error: RaftError; readonly m: Message }[] = [];
  /** The scheduled turns; never more than one. */
  turns: (() => void)[] = [];

  /** A host whose node has campaigned and settled. */
  static leader(init: TurnHostInit = {}): TurnHost {
    const host = new TurnHost(init);
    host.node.campaign();
    host.settle();
    return host;
  }

  constructor({ voters = [1n], storage = storageWith(voters), peers, manual = false, ...config }: TurnHostInit = {}) {
    this.storage = storage;
    const full: Config = {
      ...DEFAULT_RAFT_CONFIG,
      ...config,
      storage,
      logger: recordingLogger(this.lines),
    };
    const deps: NodeDeps = {
      schedule: (turn) => this.turns.push(turn),
      onReady: (ready) => {
        this.readys.push(ready);
        if (!manual) this.work(ready);
      },
      onRefused: (error, m) => this.refused.push({ error, m }),
    };
    this.node = peers === undefined ? restartNode(full, deps) : startNode(full, peers, deps);
  }

  /** Runs turns until none is due. */
  settle(): void {
    for (let n = 0; this.turns.length > 0; n++) {
      if (n === MAX_TURNS) throw new Error(`${MAX_TURNS} turns without becoming idle`);
      for (const turn of this.turns.splice(0)) turn();
    }
  }

  /** Saves, applies and advances one Ready. */
  work(ready: Ready): void {
    this.storage.save(ready);
    for (const entry of ready.committedEntries) {
      const change = confChangeOfEntry(entry);
      if (change !== undefined) this.node.applyConfChange(confChangeAsV2(change));
    }
    this.node.advance();
  }

  /** Payloads of all entries handed out to be applied so far. */
  appliedTexts(): string[] {
    const entries = this.readys.flatMap(({ committedEntries }) => committedEntries);
    return entries.filter(({ data }) => data !== undefined).map(({ data }) => new TextDecoder().decode(data));
  }
}
