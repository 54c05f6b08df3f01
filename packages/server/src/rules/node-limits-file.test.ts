import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { appendFileSync, mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { type LimitRule, newRate, parseNetwork } from "@quorate/api";
import { newLimitRule } from "@quorate/api/testing";
import { examplesRunBy, skipWithoutLinux, tempFolder } from "@quorate/testkit";
import { createConfigHost } from "../config/node-config-host.ts";
import { readConfig } from "../config/read-config.ts";
import { LIMITS_FORMAT, readLimits } from "./limits-file.ts";
import { FollowedFile } from "./node-followed-file.ts";
import { parseRuleFile } from "./node-rule-file.ts";

const FIRST = "rules:\n  - name: a\n    calls-per-second: 5\n";
const SECOND = "  - name: b\n    prefix: /caf\u00e9/\n    max-keys: 7\n";

function parse(content: string | Uint8Array): readonly LimitRule[] | string {
  const parsed = parseRuleFile(Buffer.from(content), "f", readLimits);
  return "problem" in parsed ? parsed.problem : parsed.value.rules;
}

/** Follows a file as a member does. `loads` has the names of the rules of each reload. */
function follow(file: string) {
  const reading = readConfig([`--limits=${file}`], {}, createConfigHost("0"));
  assert.ok(reading.kind === "run" && reading.config.limits !== undefined);
  const loads: string[] = [];
  const errors: string[] = [];
  const logger = {
    info() {},
    warn() {},
    error: (_line: string, fields?: object) => void errors.push(JSON.stringify(fields)),
  };
  const apply = (rules: readonly LimitRule[]): void => void loads.push(rules.map(({ name }) => name).join());
  const limits = new FollowedFile({ source: reading.config.limits, format: LIMITS_FORMAT, logger, apply });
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
    const examples = examplesRunBy("packages/server/src/rules/node-limits-file.test.ts");
    for (const { text } of examples) assert.ok(Array.isArray(parse(text)), String(parse(text)));
  });

  it("reads a file as editors save it", () => {
    const text = FIRST + SECOND;
    const crlf = text.replaceAll("\n", "\r\n");
    assert.equal(parse(text).length, 2);
    for (const saved of [`\ufeff${text}`, crlf, text.trimEnd(), `---\n${text}\n\n`])
      assert.deepEqual(parse(saved), parse(text));
    for (const empty of ["", "\ufeff", "\r\n", "# later\n", "---\n", "rules:\n#  - name: a\n", "rules: []"])
      assert.deepEqual(parse(empty), [], JSON.stringify(empty));
  });

  it("reads a file as people and templates write it", () => {
    const text = `rules:
  - name: a
    address: [10.0.0.1, "::1"]
    only: reads
    calls-per-second: 1000000
    bytes-per-second: 10MiB
    burst: 5s
`;
    assert.equal(parse(text).length, 1);
    for (const [plain, ...forms] of [
      ["1000000", "1e+06", "1000000.0", '"1000000 "', "1M", "1000k/s", "|\n      1000000"],
      ["10MiB", "1.048576e+07", "10 mib", "10Mi", "10\u00a0MiB/s"],
      ["calls-per-second", "callsPerSecond", "CALLS_PER_SECOND"],
      ["address", "addresses"],
      ['[10.0.0.1, "::1"]', "10.0.0.1, [::1]", "[10.0.0.1 ::1]"],
      ["reads", "Read"],
      ["5s", "5 s", "5s\n---\n# The end.", "5s\n  - # name: b", "5s\n    max-keys: null", "5s\n    <<: {burst: 9s}"],
      ["rules:", "", "---\n# Source: chart\n---\nrules:", "x-defaults: &defaults {burst: 1s}\nrules:"],
    ] as const)
      for (const form of forms) assert.deepEqual(parse(text.replace(plain, form)), parse(text), form);
    assert.deepEqual(parse("rules: {}"), []);
    const third = newLimitRule({ name: "a", rate: newRate({ callsPerSecond: 1 / 3 }) });
    assert.deepEqual(parse(FIRST.replace("5", `${1 / 3}`)), [third]);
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
      ["    bytes-per-second: 10Mb", "must be a size"],
      ["    bytes-per-second: 500m", "must be a size"],
      ["    max-queued-calls: 1,000", "must be a number"],
      ["    max-queued-calls: 1e999", "must be a number"],
      ["    callsPerSecond: 6", "given twice"],
      ["    user: {{ .Values.user }}", "template expression"],
      ['    address: ""', "address has no value"],
      ["    mode:", "mode has no value"],
      ["--- {rules: []}", "a second document"],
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
    assert.match(String(parse(`mode:\u00a0report # for now\n${FIRST}`)), /^f:1:6: .*no-break space/);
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

  it("does not read a pipe or a device again", { skip: skipWithoutLinux("mkfifo") }, async () => {
    const file = newFile(FIRST);
    const { loads, errors, poll } = follow(file);
    for (const create of [() => symlinkSync("/dev/null", file), () => execFileSync("mkfifo", [file])]) {
      rmSync(file);
      create();
      await poll(10);
      assert.deepEqual([loads, errors], [[], []]);
    }
  });

  it("keeps the rules while the file is missing or bad, and says so once", async () => {
    const file = newFile(FIRST);
    const { loads, errors, limits, poll } = follow(file);
    rmSync(file);
    await poll(10);
    writeFileSync(file, `${FIRST}    brust: 1s`);
    await poll(10);
    assert.deepEqual([loads.length, errors.length, limits.problem === undefined], [0, 2, false]);
    assert.match(errors.join("\n"), /ENOENT.*\n.*limits.yaml:4:\d+: unknown key/);
    writeFileSync(file, FIRST);
    await poll(2);
    assert.deepEqual([loads, limits.problem === undefined], [["a"], true]);
  });
});
