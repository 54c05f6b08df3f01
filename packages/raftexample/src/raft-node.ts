/**
 * The raft node of this service: it takes proposals from proposeC, gives them to raft's Node, and publishes what was committed on commitC. Steps 3
 * and 4 of the path of a write; 17 to 21, what each Ready asks for, are the loop's that it is made of.
 */
import { ReadyLoop, type ReadyLoopDeps, type StartPoint } from "@quorate/replicate";
import type { Channel } from "./channel.ts";
import type { Commit, ProposeRequest } from "./kv-store.ts";

export { SNAPSHOT_CATCH_UP_ENTRIES } from "@quorate/replicate";

export type RaftNodeDeps = Omit<ReadyLoopDeps, "publish"> & {
  readonly commitC: Channel<Commit>;
  readonly proposeC: Channel<ProposeRequest>;
};

export class RaftNode extends ReadyLoop {
  readonly #deps: RaftNodeDeps;

  constructor(deps: RaftNodeDeps, start: StartPoint) {
    super({ ...deps, publish: (entries) => deps.commitC.send(entries) }, start);
    this.#deps = deps;
  }

  /** Connects proposeC to raft (steps 3 and 4). From here on Readys may come in through `serveReady`. */
  serveChannels(): void {
    const { node, proposeC, trace, memberId } = this.#deps;
    proposeC.receive(({ data, taken, dropped }) => {
      if (trace.active) trace.emit("raftNode.serveChannels", memberId, {});
      if (trace.active) trace.emit("raftNode.propose", memberId, {});
      node.propose(data, (error) => {
        if (error === undefined) taken?.();
        else dropped(error.message);
      });
    });
  }
}
