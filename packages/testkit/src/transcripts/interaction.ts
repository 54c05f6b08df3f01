/**
 * Interaction scripts: any number of raft members driven by hand, one directive at a time, through the public API of
 * raft. It replays etcd-io/raft's own transcripts; nothing here knows any particular one.
 */
import { hasCode, messageOf } from "@quorate/base";
import { type Message, messageTypeName, newMessage } from "@quorate/proto";
import {
  describeMessage,
  describeReady,
  isEmptySnapshot,
  isLocalMessageTarget,
  mustSync,
  type Ready,
  storedHardState,
} from "@quorate/raft";
import type { InteractionNode } from "./interaction-node.ts";
import { InteractionOutput } from "./interaction-output.ts";

/** A directive that failed; the message is the directive's output. */
export class InteractionError extends Error {
  override readonly name = "InteractionError";
}

/** Returns etcd's text for an error. etcd does not say why it has dropped a proposal. */
export function describeError(error: unknown): string {
  return hasCode(error, "ProposalDropped") ? "raft proposal dropped" : messageOf(error);
}

export class Interaction {
  readonly output: InteractionOutput = new InteractionOutput();
  readonly nodes: InteractionNode[] = [];
  /** The undelivered messages of all members, in the order in which they were sent. */
  #inFlight: Message[] = [];

  node(id: bigint): InteractionNode {
    const node = this.nodes[Number(id) - 1];
    if (node === undefined) throw new InteractionError(`node ${id} does not exist`);
    return node;
  }

  queue(m: Message): void {
    this.#inFlight.push(m);
  }

  /** Handles one Ready: saves, applies, queues the messages and advances, or passes the work to the storage threads. */
  processReady(node: InteractionNode): void {
    const ready = node.raw.ready();
    this.output.write(describeReady(withEtcdMustSync(node, ready)));
    if (!node.isAsync) {
      save(node, ready);
      node.apply(ready.committedEntries);
    }
    for (const m of ready.messages) {
      if (isLocalMessageTarget(m.to))
        (messageTypeName(m.type) === "MsgStorageAppend" ? node.appendWork : node.applyWork).push(m);
      else this.queue(m);
    }
    if (!node.isAsync) node.raw.advance();
  }

  /** Runs the oldest append job. */
  processAppend(node: InteractionNode): void {
    const m = node.appendWork.shift();
    if (m === undefined) return this.output.write("no append work to perform");
    const responses = this.#printJob(m);
    save(node, { hardState: storedHardState(m), entries: m.entries, snapshot: m.snapshot });
    for (const response of responses) this.queue(response);
  }

  /** Runs the oldest apply job. */
  processApply(node: InteractionNode): void {
    const m = node.applyWork.shift();
    if (m === undefined) return this.output.write("no apply work to perform");
    const responses = this.#printJob(m);
    node.apply(m.entries);
    for (const response of responses) this.queue(response);
  }

  #printJob(m: Message): readonly Message[] {
    this.output.write(`Processing:\n${describeMessage(newMessage({ ...m, responses: [] }))}\nResponses:\n`);
    for (const response of m.responses) this.output.write(`${describeMessage(response)}\n`);
    return m.responses;
  }

  /**
   * Delivers, or drops, the messages to one recipient, and returns their number. Local messages are never dropped.
   * @param type only messages of this type, if set.
   */
  deliver(to: bigint, { drop, type }: { readonly drop: boolean; readonly type?: string | undefined }): number {
    const matches = (m: Message): boolean => {
      if (m.to !== to || (type !== undefined && messageTypeName(m.type) !== type)) return false;
      return !(drop && (m.from === m.to || isLocalMessageTarget(m.from) || isLocalMessageTarget(m.to)));
    };
    const taken = this.#inFlight.filter(matches);
    this.#inFlight = this.#inFlight.filter((m) => !matches(m));
    for (const m of taken) {
      if (drop) {
        this.output.write(`dropped: ${describeMessage(m)}\n`);
        continue;
      }
      this.output.write(`${describeMessage(m)}\n`);
      try {
        this.node(to).raw.step(m);
      } catch (error) {
        this.output.write(`${describeError(error)}\n`);
      }
    }
    return taken.length;
  }

  /** True if something is in flight to this member. */
  hasMessagesFor(id: bigint): boolean {
    return this.#inFlight.some((m) => m.to === id);
  }

  /** Runs until idle, in rounds: Readys, deliveries, append jobs, apply jobs. */
  stabilize(nodes: readonly InteractionNode[]): void {
    for (let busy = true; busy;) {
      busy = false;
      const round = (is: (n: InteractionNode) => boolean, title: string, act: (n: InteractionNode) => void): void => {
        for (const node of nodes) {
          if (!is(node)) continue;
          busy = true;
          this.output.write(`> ${node.id} ${title}\n`);
          this.output.indented(() => act(node));
        }
      };
      round(
        (n) => n.raw.hasReady(),
        "handling Ready",
        (n) => this.processReady(n),
      );
      round(
        (n) => this.hasMessagesFor(n.id),
        "receiving messages",
        (n) => void this.deliver(n.id, { drop: false }),
      );
      for (const thread of ["append", "apply"] as const) {
        const hasWork = (n: InteractionNode): boolean => n[`${thread}Work`].length > 0;
        round(hasWork, `processing ${thread} thread`, (n) => {
          while (hasWork(n)) {
            if (thread === "append") this.processAppend(n);
            else this.processApply(n);
          }
        });
      }
    }
  }
}

/** The same Ready with etcd's `mustSync`, which leaves snapshots out. */
function withEtcdMustSync(node: InteractionNode, ready: Ready): Ready {
  const before = node.lastHardState;
  node.lastHardState = ready.hardState ?? before;
  return { ...ready, mustSync: mustSync(node.lastHardState, before, ready.entries.length) };
}

type Saved = Pick<Ready, "hardState" | "entries" | "snapshot">;

function save(node: InteractionNode, { hardState, entries, snapshot }: Saved): void {
  if (hardState !== undefined) node.storage.setHardState(hardState);
  if (snapshot !== undefined && !isEmptySnapshot(snapshot)) {
    if (entries.length > 0) throw new InteractionError("can't apply snapshot and entries at the same time");
    node.restore(snapshot);
  } else {
    node.storage.append(entries);
  }
}
