import assert from "node:assert/strict";
import { appendFileSync, mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { type LimitRule, newLimitRule, newRate, parseNetwork } from "@quorate/api";
import { examplesRunBy, tempFolder } from "@quorate/testkit";
import { parseRuleFile } from "../config/file/node-rule-file.ts";
import { createConfigHost } from "../config/node-config-host.ts";
import { readConfig } from "../config/read-config.ts";
import { readLimits } from "./limits-config.ts";
import { LimitsFile } from "./node-limits-file.ts";

const FIRST = "rules:\n  - name: a\n    calls-per-second: 5\n";
const SECOND = "  - name: b\n    prefix: /caf\u00e9/\n    max-keys: 7\n";

function parse(content: string | Uint8Array): readonly LimitRule[] | string {
  const parsed = parseRuleFile(Buffer.from(content), "f", readLimits);
  return "problem" in parsed ? parsed.problem : parsed.value;
}

/** Follows a file as a member does. `loads` has the names of the rules of each reload. */
function follow(file: string) {
  const reading = readConfig([`--limits=${file}`], {}, createConfigHost("0"));
  assert.ok(reading.kind === "run" && reading.config.limits !== undefined);
  const loads: string[] = [];
  const errors: string[] = [];
  const logger = { info() {}, error: (_line: string, fields?: object) => void errors.push(JSON.stringify(fields)) };
  const limits = new LimitsFile(reading.config.limits, logger, (rules) =>
    loads.push(rules.map(({ name }) => name).join()),
  );
  const poll = async (times: number): Promise<void> => {
    for (let i = 0; i < times; i++) await limits.poll();
  };
  return { loads, errors, limits, poll };
}

function newFile(text: string): string {
  const file = join(tempFolder(), "limits.yaml");
  writeFileSync(file, text);
  return file;
}

describe("server/limits/file", () => {
  it("reads every key", () => {
    const text = `rules:
      - {name: a, user: [007, no], address: "::1", prefix: [x, ""], only: reads, per: address, calls-per-second: 0.5,
         bytes-per-second: 1.5 MiB, burst: 1m, max-queued-calls: 0, max-queued-bytes: 2kB}
      - {name: b, mode: report, prefix: /q/, max-keys: 1_000, max-bytes: 1Gi}`;
    const range = { from: "/q/", to: "/q0", single: false };
    const rate = { callsPerSecond: 0.5, bytesPerSecond: 1_572_864, burstMs: 60_000, maxQueuedCalls: 0 };
    assert.deepEqual(parse(text), [
      newLimitRule({
        name: "a",
        users: ["007", "no"],
        networks: [parseNetwork("::1")!],
        prefixes: [
          { from: "x", to: "y", single: false },
          { from: "", to: "\u0100", single: false },
        ],
        only: "reads",
        rate: newRate({ ...rate, maxQueuedBytes: 2_000, per: "address" }),
      }),
      newLimitRule({
        name: "b",
        isEnforced: false,
        prefixes: [range],
        quota: { range, maxKeys: 1_000, maxBytes: 2 ** 30 },
      }),
    ]);
  });

  it("enforces no rule of a file that only reports", () => {
    const rate = newRate({ callsPerSecond: 5 });
    assert.deepEqual(parse(`mode: report\n${FIRST}    mode: enforce`), [
      newLimitRule({ name: "a", isEnforced: false, rate }),
    ]);
  });

  it("reads the examples of the manual", () => {
    const examples = examplesRunBy("packages/server/src/limits/node-limits-file.test.ts");
    for (const { text } of examples) assert.ok(Array.isArray(parse(text)), String(parse(text)));
  });

  it("reads a file as editors save it", () => {
    const text = FIRST + SECOND;
    const crlf = text.replaceAll("\n", "\r\n");
    const utf16 = Buffer.from(`\ufeff${crlf}`, "utf16le");
    assert.equal(parse(text).length, 2);
    for (const saved of [`\ufeff${text}`, crlf, utf16, Buffer.from(utf16).swap16(), text.trimEnd(), `---\n${text}\n\n`])
      assert.deepEqual(parse(saved), parse(text));
    for (const empty of ["", "\ufeff", "\r\n", "# later\n", "---\n", "rules:\n#  - name: a\n", "rules: []"])
      assert.deepEqual(parse(empty), [], JSON.stringify(empty));
  });

  it("names the line and the cause of a mistake", () => {
    for (const [line, cause] of [
      ["    calls-per-sec: 1", "unknown key"],
      ["    calls-per-second: 6", "duplicate key"],
      ["\tuser: x", "invalid YAML"],
      ["    user:", "user has no value"],
      ["    user: []", "empty list"],
      ["    address: db.example.com", "no IP address"],
      ["    bytes-per-second: 0", "above 0"],
      ["    bytes-per-second: 10Mbit", "must be a size"],
      ["    max-queued-calls: -1", "must be a number"],
      ["    max-queued-calls: 1.5", "whole number"],
      ["    burst: 100", "must be a duration"],
      ["    max-keys: 1", "exactly one prefix"],
      ["    only: deletes", "reads or writes"],
      ["  - {name: a, calls-per-second: 1}", "two rules"],
      ["  - {name: b}", "limits nothing"],
      ["  - {name: b c}", "a name has"],
      ["  - {max-keys: 1}", "needs a name"],
      ["  - {name: b, prefix: x, max-keys: 1, user: u}", "user cannot be in a rule with a quota"],
      ["  - {name: b, prefix: x, max-keys: 1, per: user}", "per needs"],
    ])
      assert.match(String(parse(`${FIRST}${line}\n`)), new RegExp(`^f:4:\\d+: .*${cause}`));
  });

  it("refuses to start with a bad or missing file", () => {
    for (const [file, cause] of [
      [newFile(`${FIRST}    per: key`), /limits.yaml:4:10: per must be/],
      [join(tempFolder(), "no"), /ENOENT/],
    ] as const) {
      const reading = readConfig([`--limits=${file}`], {}, createConfigHost("0"));
      assert.match(reading.kind === "refuse" ? reading.message : "", cause);
    }
  });

  it("follows a save by rename, and ignores one that changes no rule", async () => {
    const file = newFile(FIRST);
    const { loads, poll } = follow(file);
    appendFileSync(file, "# a comment\n");
    await poll(2);
    writeFileSync(`${file}.tmp`, FIRST + SECOND);
    renameSync(`${file}.tmp`, file);
    await poll(10);
    assert.deepEqual(loads, ["a,b"]);
  });

  it("follows the symlink swap of a ConfigMap", async () => {
    const folder = tempFolder();
    const publish = (version: string, text: string): void => {
      mkdirSync(join(folder, version));
      writeFileSync(join(folder, version, "limits.yaml"), text);
      symlinkSync(version, join(folder, "..data_tmp"));
      renameSync(join(folder, "..data_tmp"), join(folder, "..data"));
    };
    publish("..1", FIRST);
    symlinkSync("..data/limits.yaml", join(folder, "limits.yaml"));
    const { loads, poll } = follow(join(folder, "limits.yaml"));
    publish("..2", FIRST + SECOND);
    rmSync(join(folder, "..1"), { recursive: true });
    await poll(2);
    assert.deepEqual(loads, ["a,b"]);
  });

  it("lifts nothing while a file is truncated and written, and everything once it stays empty", async () => {
    const file = newFile(FIRST + SECOND);
    const { loads, errors, poll } = follow(file);
    for (const [text, polls] of [
      ["", 5],
      [FIRST, 5],
      [FIRST + SECOND.slice(0, 20), 1],
      [FIRST + SECOND, 10],
    ] as const) {
      writeFileSync(file, text);
      await poll(polls);
    }
    assert.deepEqual([loads.length, errors.length], [0, 0]);
    writeFileSync(file, "");
    await poll(6);
    assert.deepEqual(loads, [""]);
  });

  it("keeps the rules while the file is missing or bad, and says so once", async () => {
    const file = newFile(FIRST);
    const { loads, errors, limits, poll } = follow(file);
    rmSync(file);
    await poll(10);
    writeFileSync(file, `${FIRST}    brust: 1s`);
    await poll(10);
    assert.deepEqual([loads.length, errors.length, limits.isValid], [0, 2, false]);
    assert.match(errors.join("\n"), /ENOENT.*\n.*limits.yaml:4:\d+: unknown key/);
    writeFileSync(file, FIRST);
    await poll(2);
    assert.deepEqual([loads, limits.isValid], [["a"], true]);
  });
});
