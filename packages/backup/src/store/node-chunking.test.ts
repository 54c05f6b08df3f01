/** The cost of reading from a store follows the bytes, however they are split. */
import { describe, it } from "node:test";
import { checkChunking } from "@quorate/testkit";
import { ChunkReader } from "./node-chunk-reader.ts";
import { readText } from "./node-open-store.ts";

const FILE = "backup/src/store/node-chunking";

describe("backup/store/node-chunking", () => {
  it("a block", () =>
    checkChunking(FILE, (splitter, payload) => new ChunkReader(splitter.stream(payload)).take(payload.length)));

  it("a text file", () =>
    checkChunking(FILE, async (splitter, payload) =>
      Buffer.from(await readText({ read: () => splitter.stream(payload) }, "name")),
    ));
});
