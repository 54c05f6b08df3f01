/**
 * etcd's Lock service. Each waiter has a key under the lock's name, and the waiter with the oldest key holds the lock
 * (lock-queue.ts).
 */
import { EMPTY_BYTES } from "@quorate/base";
import {
  type LockRequest,
  type LockResponse,
  LockService as Methods,
  newDeleteRangeRequest,
  type UnlockRequest,
  type UnlockResponse,
} from "@quorate/proto";
import type { Call } from "../call/call.ts";
import { newHeader } from "../call/header.ts";
import type { MethodRegistry } from "../gates/method-registry.ts";
import { METHODS } from "../methods.ts";
import { failInner } from "./inner-failure.ts";
import type { Entry, LockQueue } from "./lock-queue.ts";

export class LockService {
  readonly #queue: LockQueue;

  constructor(queue: LockQueue) {
    this.#queue = queue;
  }

  register(registry: MethodRegistry): void {
    registry
      .unary(Methods.lock, METHODS.lock.lock, ({ name, lease }, call) => {
        this.#queue.enter({ name, lease, value: EMPTY_BYTES }, call, (entry) => this.#wait(entry, call));
      })
      .unary(Methods.unlock, METHODS.lock.unlock, (request, call) => this.#unlock(request, call));
  }

  #wait(entry: Entry, call: Call<LockRequest, LockResponse>): void {
    this.#queue.wait(entry, call, "SessionExpired", (revision) => {
      call.respond({ header: newHeader(this.#queue.server, revision), key: entry.key });
    });
  }

  /** As in etcd, deletes any key, even one that belongs to no lock. */
  #unlock({ key }: UnlockRequest, call: Call<UnlockRequest, UnlockResponse>): void {
    const { requests, server } = this.#queue;
    const request = { kind: "deleteRange", value: newDeleteRangeRequest({ key }) } as const;
    requests.propose(call.client.caller, request, (deleted) => {
      if (deleted.kind === "failed") return failInner(call, deleted.code);
      call.account?.settle(deleted);
      call.respond({ header: newHeader(server, deleted.revision) });
    });
  }
}
