/**
 * Limits the concurrent calls of the JSON gateway, and queues the rest. etcd behaves the same way: its gateway is a
 * single gRPC client, so `--max-concurrent-streams` limits all gateway calls together.
 */
import type { ResponseStream, StreamListener } from "@quorate/http";
import { Semaphore } from "./semaphore.ts";

export class CallQueue {
  readonly #calls: Semaphore;

  constructor(maxCalls: number) {
    this.#calls = new Semaphore(maxCalls);
  }

  /**
   * @param open starts the call when it is admitted. Until then the request body is buffered.
   */
  serve(stream: ResponseStream, open: () => StreamListener): StreamListener {
    let listener: StreamListener | undefined;
    let hasEnd = false;
    const held: Uint8Array[] = [];
    const permit = this.#calls.acquire(1, () => {
      listener = open();
      for (const chunk of held.splice(0)) listener.data(chunk);
      if (hasEnd) listener.end();
      stream.resume();
    });
    if (permit.isGranted) listener = open();
    else stream.pause();
    return {
      data: (chunk) => {
        if (listener === undefined) held.push(chunk);
        else listener.data(chunk);
      },
      end: () => {
        hasEnd = true;
        listener?.end();
      },
      drained: () => listener?.drained(),
      over: () => {
        listener?.over();
        this.#calls.release(permit);
      },
    };
  }
}
