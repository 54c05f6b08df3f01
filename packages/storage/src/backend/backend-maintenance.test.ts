import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { BackendMaintenance, type MaintainedBackend, StoppedError } from "./backend-maintenance.ts";
import type { ImageExport } from "./export/image-protocol.ts";

describe("storage/backend/backend-maintenance", () => {
  it("answers who waits for a commit out of the backend that was put in place meanwhile", async () => {
    const [old, next] = [new Bench("old", 5), new Bench("next", 100)];
    const maintenance = new BackendMaintenance<MaintainedBackend>(old);
    const image = maintenance.exportImage(8);
    const hash = maintenance.hash(9);
    assert.equal(old.requests, 2, "a commit that somebody waits for is not deferred");
    maintenance.replace(next);
    assert.equal((await image).byteLength, 100);
    assert.equal((await hash).hash, 100);
    assert.deepEqual(old.done, []);
  });

  it("waits for the commit that it was asked for, and for no later one", async () => {
    const backend = new Bench("one", 5);
    const maintenance = new BackendMaintenance<MaintainedBackend>(backend);
    const [early, late] = [maintenance.exportImage(7), maintenance.exportImage(8)];
    backend.commit(7);
    maintenance.committed();
    assert.equal((await early).byteLength, 7);
    assert.equal(backend.requests, 3, "the remaining wait asks for the next commit");
    backend.commit(9);
    maintenance.committed();
    assert.equal((await late).byteLength, 9);
  });

  it("defragments the new backend where the old one was to be, and is not committed to any more", async () => {
    const [old, next] = [new Bench("old", 5), new Bench("next", 100)];
    const maintenance = new BackendMaintenance<MaintainedBackend>(old);
    const done = maintenance.defragment();
    await nextTurn();
    maintenance.replace(next);
    await done;
    assert.deepEqual([old.done, next.done], [[], ["defragment"]]);
  });

  it("begins again what the end of a replaced backend has cut off", async () => {
    const [old, next] = [new Bench("old", 5), new Bench("next", 100)];
    const maintenance = new BackendMaintenance<MaintainedBackend>(old);
    old.hash = () => new Promise((_, reject) => old.onClose(() => reject(new Error("closed"))));
    const hash = maintenance.hash(5);
    await nextTurn();
    maintenance.replace(next);
    maintenance.retire(old, () => undefined);
    assert.equal((await hash).hash, 100);
  });

  it("keeps a replaced backend until its last reader has gone", async () => {
    const [old, next] = [new Bench("old", 5), new Bench("next", 100)];
    const maintenance = new BackendMaintenance<MaintainedBackend>(old);
    const leave = old.read();
    maintenance.replace(next);
    const removed = new Promise<void>((resolve) => maintenance.retire(old, resolve));
    await nextTurn();
    assert.deepEqual(old.done, []);
    leave();
    await removed;
    assert.deepEqual(old.done, ["close"]);
  });

  it("tells everyone who waits that it has stopped", async () => {
    const maintenance = new BackendMaintenance<MaintainedBackend>(new Bench("one", 5));
    const waiting = [maintenance.exportImage(8), maintenance.hash(8), maintenance.defragment()];
    await nextTurn();
    await maintenance.close();
    for (const work of [...waiting, maintenance.exportImage(1)]) await assert.rejects(work, StoppedError);
  });
});

/** A backend whose image is as long as its last commit, and which never flushes by itself. */
class Bench implements MaintainedBackend {
  readonly done: string[] = [];
  requests = 0;
  readonly #name: string;
  #index: number;
  #readers: Promise<void> = Promise.resolve();
  #onClose: (() => void)[] = [];

  constructor(name: string, index: number) {
    this.#name = name;
    this.#index = index;
  }

  expediteCommit() {
    this.requests++;
  }

  get committed() {
    return { index: this.#index, term: 1 };
  }

  commit(index: number): void {
    this.#index = index;
  }

  /** Simulates a reader until the returned function is called. */
  read(): () => void {
    let leave = (): void => undefined;
    this.#readers = new Promise((resolve) => {
      leave = resolve;
    });
    return leave;
  }

  onClose(act: () => void): void {
    this.#onClose.push(act);
  }

  whenRead(): Promise<void> {
    return this.#readers;
  }

  flushed(): Promise<void> {
    return new Promise((_, reject) => this.onClose(() => reject(new Error(`${this.#name} is closed`))));
  }

  async defragment() {
    this.done.push("defragment");
    return { sizeBytesBefore: 2, sizeBytesAfter: 1 };
  }

  async exportImage() {
    return { applied: this.committed, byteLength: this.#index } as unknown as ImageExport;
  }

  hash() {
    return Promise.resolve({ hash: this.#index, applied: this.committed });
  }

  async close(): Promise<void> {
    this.done.push("close");
    for (const act of this.#onClose.splice(0)) act();
  }
}
