import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { endBySignal } from "./node-end-by-signal.ts";

describe("telemetry/process/node-end-by-signal", () => {
  // node-run.test.ts checks from outside that other processes die from the signal itself.
  for (const self of [
    { pid: 1, platform: "linux" },
    { pid: 4711, platform: "win32" },
  ] as const) {
    it(`exits with 0 as process ${self.pid} on ${self.platform}`, () => {
      const exit = (code: number): never => {
        throw new Error(`exit ${code}`);
      };
      assert.throws(() => endBySignal("SIGTERM", exit, self), /^Error: exit 0$/);
    });
  }
});
