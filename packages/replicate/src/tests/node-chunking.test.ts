/** The cost of states and backups follows the bytes, however they are split. */
import { describe, it } from "node:test";
import { checkChunking } from "@quorate/testkit";
import { BackupReader, encodeBackup } from "../backup/backup-format.ts";
import { collect, oneChunk, saveIfLarge } from "../snapshots/state-stream.ts";

const FILE = "replicate/src/tests/node-chunking";

describe("replicate/node-chunking", () => {
  it("a state that is collected", () => checkChunking(FILE, (splitter, payload) => collect(splitter.stream(payload))));

  it("a small state that is saved", () =>
    checkChunking(FILE, (splitter, payload) => saveIfLarge(splitter.stream(payload), undefined, 1)));

  it("a backup that is read", () =>
    checkChunking(FILE, async (splitter, payload) => {
      const backup = await collect(encodeBackup({ header: {}, data: Uint8Array.of(1), state: oneChunk(payload) }));
      return collect((await new BackupReader(splitter.stream(backup)).read()).state);
    }));
});
