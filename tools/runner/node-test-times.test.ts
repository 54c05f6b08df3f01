import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { commandOutput, skipWithoutLinux, tempFolder } from "@quorate/testkit";
import { divideTimes, parseTimes, timesTable } from "./test-times.ts";

describe("tools/runner/test-times", () => {
  it("divides the times of a process among its files, and shows the slowest first", () => {
    const shared = divideTimes({ wallMs: 8_000, cpuMs: 4_000 }, new Map(Object.entries({ a: 10, b: 30 })));
    const single = divideTimes({ wallMs: 3_000, cpuMs: 5_000 }, new Map([["c", 0]]));
    assert.deepEqual(timesTable([...shared, ...single], 2), [
      " wall s   CPU s",
      "    6.0     3.0  b",
      "    3.0     5.0  c",
    ]);
  });

  it("reads its own tables, and names a malformed line", () => {
    const text = timesTable([{ file: "suite a", wallMs: 1_500, cpuMs: 500 }]).join("\r\n");
    assert.deepEqual([...parseTimes("t", text)], [["suite a", { wallMs: 1_500, cpuMs: 500 }]]);
    assert.throws(() => parseTimes("t", `${text}\n=======`), /t:3: expected wall seconds/);
  });

  it("counts the CPU time of a child process", { skip: skipWithoutLinux("/proc") }, async () => {
    const path = join(tempFolder(), "cpu-ms");
    const program = `(await import(process.argv[1])).saveCpuTimeAtExit(process.argv[2]);
      const busy = "while (process.cpuUsage().user + process.cpuUsage().system < 550_000);";
      (await import("node:child_process")).execFileSync(process.execPath, ["-e", busy]);`;
    const args = ["--input-type=module", "-e", program, import.meta.resolve("./test-cpu-time.ts"), path];
    await commandOutput(process.execPath, args);
    assert.ok(Number(readFileSync(path, "utf8")) >= 500);
  });
});
