import assert from "node:assert/strict";
import { it } from "node:test";
import { MemoryBackend } from "@quorate/base";
import { EntryType, newEntry } from "@quorate/proto";
import { replicaObstacle } from "./membership.ts";

it("cli/export refuses a log that adds a replica, even if the backend has none", () => {
  const obstacleOf = (type: EntryType) => replicaObstacle(new MemoryBackend(), [newEntry({ type })]);
  assert.equal(obstacleOf(EntryType.EntryConfChange), undefined);
  assert.match(obstacleOf(EntryType.EntryConfChangeV2) ?? "", /read replicas/);
});
