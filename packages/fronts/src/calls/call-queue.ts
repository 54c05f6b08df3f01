/** Calls of the JSON gateway at a time. More wait in line, as in etcd, whose gateway is one client with `--max-concurrent-streams` calls. */
import type { AnswerStream, BodyTaker } from "@quorate/http";
import { Semaphore } from "./semaphore.ts";

export class CallLine {
  readonly #calls: Semaphore;

  constructor(maxCalls: number) {
    this.#calls = new Semaphore(maxCalls);
  }

  /** @param open begins the call, at once or in its turn. What its client sends until then is held. */
  serve(answer: AnswerStream, open: () => BodyTaker): BodyTaker {
    let taker: BodyTaker | undefined;
    let hasEnd = false;
    const held: Uint8Array[] = [];
    const permit = this.#calls.acquire(1, () => {
      taker = open();
      for (const chunk of held.splice(0)) taker.data(chunk);
      if (hasEnd) taker.end();
      answer.resume();
    });
    if (permit.isGranted) taker = open();
    else answer.pause();
    return {
      data: (chunk) => {
        if (taker === undefined) held.push(chunk);
        else taker.data(chunk);
      },
      end: () => {
        hasEnd = true;
        taker?.end();
      },
      drained: () => taker?.drained(),
      over: () => {
        taker?.over();
        this.#calls.release(permit);
      },
    };
  }
}
