import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { newPutRequest } from "@quorate/proto";
import { LoneMember } from "./testing/lone-member.ts";

describe("member/backend-commits", () => {
  it("commits a full write buffer at once, and applies nothing until it has space", () => {
    const lone = new LoneMember().elect();
    const backend = Object.assign(lone.backend, { bufferedBytes: 64 * 1024 * 1024 });
    assert.equal(backend.startedCommits, 0);
    const answers = lone.ask({ kind: "put", value: newPutRequest({ key: Uint8Array.of(1) }) });
    assert.deepEqual([answers.length, backend.startedCommits], [0, 1]);
    assert.notEqual(lone.step().stepAgainMs, undefined);
    backend.bufferedBytes = 0;
    lone.step();
    assert.equal(answers.length, 1);
  });
});
