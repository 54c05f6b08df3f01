/** A world that a test drives by hand: streams wait until the test responds. */
import { fail, Prng } from "@quorate/base";
import { Recorder } from "../../run/recorder.ts";
import { silentTraceSink, type TraceSink } from "../../trace/trace-event.ts";
import { EventQueue } from "../../world/event-queue.ts";
import type { ClientWorld, Connection, StreamHandlers } from "../client-world.ts";

export type ScriptedStream = {
  readonly member: bigint;
  readonly requests: unknown[];
  readonly handlers: StreamHandlers<unknown>;
  isCancelled: boolean;
};

export class ScriptedWorld implements ClientWorld {
  readonly queue: EventQueue = new EventQueue();
  readonly history: Recorder = new Recorder(this.queue);
  readonly streams: ScriptedStream[] = [];
  readonly trace: TraceSink = silentTraceSink;
  ids: readonly bigint[] = [1n, 2n, 3n];

  get nowMs(): number {
    return this.queue.nowMs;
  }

  after(ms: number, run: () => void): () => void {
    return this.queue.after(ms, run);
  }

  random(client: number): Prng {
    return new Prng(client);
  }

  members(): readonly bigint[] {
    return this.ids;
  }

  endpoints(): readonly string[] {
    return [];
  }

  memberAt(): undefined {
    return undefined;
  }

  pass(ms: number): void {
    const untilMs = this.nowMs + ms;
    this.queue.runTo(untilMs);
  }

  connect(member: bigint): Connection {
    return {
      member,
      unary: () => fail("only streams are scripted"),
      close: () => {},
      stream: (_method, handlers) => {
        const stream: ScriptedStream = {
          member,
          requests: [],
          handlers: handlers as StreamHandlers<unknown>,
          isCancelled: false,
        };
        this.streams.push(stream);
        return {
          send: (request) => {
            stream.requests.push(request);
          },
          cancel: () => {
            stream.isCancelled = true;
          },
        };
      },
    };
  }
}
