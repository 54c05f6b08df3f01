/**
 * Starts the thread of a backend's writer, and runs tasks on it. Starting a thread costs more than exporting or copying
 * a small file, so such jobs run beside the writer. A defragmented copy's writer outlives the original's writer, so no
 * task owns the thread: it exits after its last task.
 */
import { EventEmitter } from "node:events";
import { MessageChannel, type MessagePort } from "node:worker_threads";
import { assert } from "@quorate/base";
import type { Thread } from "../../node-start-thread.ts";
import { startLmdbThread } from "../lmdb/node-lmdb-thread.ts";
import type { BackendTask } from "./backend-protocol.ts";

export type ThreadRequest = (BackendTask & { readonly port: MessagePort }) | { readonly kind: "exit" };

export class BackendThread {
  readonly #worker = startLmdbThread(new URL("./node-backend-worker-main.ts", import.meta.url), {});
  /** The tasks that have not emitted `exit` yet. */
  readonly #tasks = new Set<Thread>();
  #isEnding = false;

  constructor() {
    this.#worker.on("error", (error) => {
      for (const task of this.#tasks) task.emit("error", error);
    });
    this.#worker.on("exit", () => {
      this.#isEnding = true;
      for (const task of this.#tasks) this.#end(task);
    });
  }

  /** True once the thread accepts no more tasks. */
  get isEnding(): boolean {
    return this.#isEnding;
  }

  /** Starts a task, which must close all that it opens and then its port. The result behaves like a thread. */
  run(request: BackendTask): Thread {
    assert(!this.#isEnding, "a task starts on a running thread");
    const { port1: outer, port2: port } = new MessageChannel();
    const task = Object.assign(new EventEmitter(), { postMessage: outer.postMessage.bind(outer) });
    outer.on("message", (message) => task.emit("message", message));
    outer.on("close", () => {
      if (this.#tasks.size > 1) return this.#end(task);
      // The last task ends only when the thread has exited, so a closed backend leaves no thread behind.
      this.#isEnding = true;
      this.#worker.postMessage({ kind: "exit" } satisfies ThreadRequest);
    });
    this.#tasks.add(task);
    this.#worker.postMessage({ ...request, port } satisfies ThreadRequest, [port]);
    return task;
  }

  #end(task: Thread): void {
    this.#tasks.delete(task);
    task.emit("exit");
  }
}
