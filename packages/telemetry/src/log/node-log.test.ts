import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { closeSync, constants, openSync, readFileSync, statSync } from "node:fs";
import { Socket } from "node:net";
import { join } from "node:path";
import { describe, it } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { hasCode } from "@quorate/base";
import { runCommand, skipWithoutLinux, tempFolder } from "@quorate/testkit";
import { openLog, reopenPipe } from "./node-log.ts";

const MODULE = JSON.stringify(join(import.meta.dirname, "node-log.ts"));
const NEEDS_PROC = { skip: skipWithoutLinux("/proc") };

/** The arguments for Node to run `body` with a log on standard error. */
function argsFor(body: string): string[] {
  const program = `import { openLog } from ${MODULE};
    const log = openLog({ level: "info", format: "console", outputs: ["stderr"] });
    const { logger } = log;
    ${body}`;
  return ["--input-type=module", "-e", program];
}

describe("telemetry/log/node-log", () => {
  const dir = tempFolder();

  it("appends to every file, batches a turn's lines, and writes urgent ones at once", async () => {
    const paths = [join(dir, "a.log"), join(dir, "b.log")];
    const log = openLog({ level: "info", format: "console", outputs: paths });
    const messages = (path: string) =>
      [...readFileSync(path, "utf8").matchAll(/server\t(\w+)\n/g)].map(([, word]) => word);
    log.logger.info("one");
    log.logger.info("two");
    assert.deepEqual(messages(paths[0] ?? ""), []);
    await turn();
    assert.deepEqual(messages(paths[0] ?? ""), ["one", "two"]);
    log.logger.info("three");
    log.logger.fatal("four");
    for (const path of paths) assert.deepEqual(messages(path), ["one", "two", "three", "four"]);
    log.logger.info("five");
    log.close();
    log.close();
    log.logger.fatal("late");
    for (const path of paths) assert.deepEqual(messages(path), ["one", "two", "three", "four", "five"]);
    // Seen on etcd 3.5.30.
    assert.equal(statSync(paths[0] ?? "").mode & 0o777, 0o666 & ~process.umask());
    const again = openLog({ level: "info", format: "console", outputs: paths.slice(0, 1) });
    again.logger.error("six");
    again.close();
    assert.equal(messages(paths[0] ?? "").at(-1), "six");
  });

  it("reports which file cannot be opened", () => {
    const path = join(dir, "no", "such.log");
    assert.throws(
      () => openLog({ level: "info", format: "json", outputs: [join(dir, "ok.log"), path] }),
      (error) => hasCode(error, "LogOpenFailed") && error.message.startsWith(`the log ${path} cannot be opened: `),
    );
  });

  it("keeps writing to the other outputs when one disk is full", { skip: skipWithoutLinux("/dev/full") }, () => {
    const path = join(dir, "other.log");
    const log = openLog({ level: "info", format: "json", outputs: ["/dev/full", path] });
    const messages = Array.from({ length: 100 }, (_, i) => `line ${i}`);
    for (const message of messages) log.logger.error(message);
    log.close();
    const lines = readFileSync(path, "utf8").trimEnd().split("\n");
    assert.deepEqual(
      lines.map((line) => JSON.parse(line).msg),
      messages,
    );
  });

  it("writes a fatal line before the process exits", async () => {
    const args = argsFor(`logger.info("first"); logger.fatal("last"); process.exit(3);`);
    const { exitCode, stderr } = await runCommand(process.execPath, args);
    assert.equal(exitCode, 3);
    assert.match(stderr, /first\n.*last\n$/);
  });

  it("flushes when the process exits, normally or by process.exit", async () => {
    for (const end of ["", "process.exit(0);"]) {
      const args = argsFor(`logger.info("only"); ${end}`);
      const { stderr } = await runCommand(process.execPath, args);
      assert.match(stderr, /only\n$/);
    }
  });

  it("reopens only pipes, and only if the system lists descriptors", NEEDS_PROC, () => {
    const fifo = join(dir, "again");
    spawnSync("mkfifo", [fifo]);
    const ends = [openSync(fifo, constants.O_RDONLY | constants.O_NONBLOCK), openSync(fifo, "w")] as const;
    const again = reopenPipe(ends[1]);
    assert.equal(typeof again, "number");
    assert.equal(reopenPipe(ends[1], "/no/such/folder"), undefined);
    const file = openSync(join(dir, "file.log"), "w");
    assert.equal(reopenPipe(file), undefined);
    for (const fd of [...ends, file, again]) if (fd !== undefined) closeSync(fd);
  });

  it("does not block on a full pipe: it keeps a bounded backlog and counts dropped lines", NEEDS_PROC, async () => {
    const fifo = join(dir, "fifo");
    spawnSync("mkfifo", [fifo]);
    const readEnd = openSync(fifo, constants.O_RDONLY | constants.O_NONBLOCK);
    const writeEnd = openSync(fifo, "w");
    // 8 MiB of lines into a pipe that nobody reads; "done" comes on the other stream.
    const args = argsFor(
      `for (let i = 0; i < 8192; i++) logger.info("x".repeat(1000));
      process.stdout.write("done");
      setInterval(() => logger.info("room again"), 20);
      process.on("SIGTERM", () => { log.close(); process.exit(0); });`,
    );
    const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", writeEnd] });
    closeSync(writeEnd);
    await new Promise((resolve) => child.stdout?.once("data", resolve));
    const reader = new Socket({ fd: readEnd, readable: true, writable: false });
    let text = "";
    for await (const chunk of reader) {
      text += String(chunk);
      if (/were dropped[\s\S]*room again/.test(text)) child.kill("SIGTERM");
    }
    const lines = text.split("\n");
    const dropped = lines
      .map((line) => Number(/^(\d+) log lines were dropped/.exec(line)?.[1] ?? 0))
      .reduce((a, b) => a + b);
    const kept = lines.filter((line) => line.endsWith("xxx")).length;
    assert.ok(kept > 500, `${kept} lines kept`);
    // Lines of the timer may be among the dropped.
    assert.ok(kept + dropped >= 8192, `${kept} kept, ${dropped} dropped`);
    assert.ok(kept < 4096, `${kept} lines kept`);
  });
});
