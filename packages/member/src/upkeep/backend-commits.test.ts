import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MemoryBackend } from "@quorate/base";
import { BackendCommits } from "./backend-commits.ts";

const MIB = 1024 * 1024;
const KEY = Uint8Array.of(1);
const OPTIONS = { id: 1n, backendBatchMs: 100, backendBatchLimit: 1_000, backendDeferMs: 5_000, quotaBytes: 100 * MIB };

/** When the commit of one put starts, with a step every 50 ms. */
function committedAtMs(change: (backend: MemoryBackend) => void, options = {}, sizeBytes = MIB) {
  const backend = new MemoryBackend();
  const commits = new BackendCommits({ ...OPTIONS, ...options }, () => sizeBytes);
  backend.put("key", KEY, KEY);
  change(backend);
  for (let nowMs = 0; nowMs < 60_000; nowMs += 50) {
    commits.step(backend, { index: 1, term: 1 }, nowMs);
    if (backend.startedCommits === 0) continue;
    assert.equal(backend.isCommitRequested, false);
    return nowMs;
  }
  return undefined;
}

const nothing = () => {};

describe("member/upkeep/backend-commits", () => {
  it("defers a small commit of keys and leases", () => {
    assert.equal(
      committedAtMs((backend) => backend.put("lease", KEY, KEY)),
      5_000,
    );
  });

  it("keeps the batch interval for a commit that is requested, is not small, or changes other buckets", () => {
    assert.equal(
      committedAtMs((backend) => backend.requestCommit()),
      100,
    );
    assert.equal(
      committedAtMs((backend) => Object.assign(backend, { bufferedBytes: MIB })),
      100,
    );
    assert.equal(
      committedAtMs((backend) => backend.put("members", KEY, KEY)),
      100,
    );
    assert.equal(
      committedAtMs((backend) => backend.delete("alarm", KEY)),
      100,
    );
  });

  it("defers nothing near the quota", () => {
    assert.equal(committedAtMs(nothing, {}, 99.5 * MIB), 100);
  });

  it("keeps an operator's interval", () => {
    assert.equal(committedAtMs(nothing, { backendDeferMs: undefined }), 100);
    assert.equal(committedAtMs(nothing, { backendDeferMs: undefined, backendBatchMs: 20_000 }), 20_000);
  });
});
