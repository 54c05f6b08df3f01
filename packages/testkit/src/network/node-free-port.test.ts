import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { describe, it } from "node:test";
import { promisify } from "node:util";
import { freePort } from "./node-free-port.ts";

/** More than two blocks. */
const COUNT = 120;

describe("testkit/node-free-port", () => {
  it("returns no port twice, to concurrent callers or to another process", async () => {
    const ours = await Promise.all(Array.from({ length: COUNT }, freePort));
    // With this process's id, the child tries the same blocks first.
    const program = `Object.defineProperty(process, "pid", { value: ${process.pid} });
      const { freePort } = await import(${JSON.stringify(new URL("node-free-port.ts", import.meta.url))});
      process.stdout.write(JSON.stringify(await Promise.all(Array.from({ length: ${COUNT} }, freePort))));`;
    const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "-e", program]);
    assert.equal(new Set([...ours, ...JSON.parse(stdout)]).size, 2 * COUNT);
  });
});
