import assert from "node:assert/strict";
import { chmodSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { gunzipSync } from "node:zlib";
import { tempFolder } from "@quorate/testkit";
import { openLog } from "./node-log.ts";
import { RotatingFile } from "./node-rotating-file.ts";
import type { LogRotation } from "./rotation.ts";

const ROTATION: LogRotation = {
  maxBytes: 10,
  maxAgeMs: Number.POSITIVE_INFINITY,
  maxBackups: Number.POSITIVE_INFINITY,
  isLocalTime: false,
  compresses: false,
};
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

describe("telemetry/log/node-rotating-file", () => {
  const open = (rotation: Partial<LogRotation> = {}, folder = join(tempFolder(), "logs")) => {
    const failures: string[] = [];
    const deps = { wallMs: () => 0, onFailure: (why: string): void => void failures.push(why) };
    return { file: new RotatingFile(join(folder, "a.log"), { ...ROTATION, ...rotation }, deps), folder, failures };
  };
  /** The contents of each file of a directory, by name. */
  const held = (folder: string): Record<string, string> =>
    Object.fromEntries(
      readdirSync(folder)
        .sort()
        .map((name) => [name, readFileSync(join(folder, name), "latin1")]),
    );

  it("rotates a file that would grow too large, including a preexisting one", async () => {
    const { file, folder } = open();
    for (const text of ["1234", "567890", "x", "a line that is longer than a file\n", "y"]) {
      assert.equal(file.write(bytes(text)), text.length);
    }
    file.close();
    const again = open({}, folder).file;
    again.write(bytes("1234567890"));
    again.close();
    await Promise.all([file.cleaned(), again.cleaned()]);
    assert.deepEqual(held(folder), {
      "a-1970-01-01T00-00-00.000.log": "1234567890",
      "a-1970-01-01T00-00-00.001.log": "x",
      "a-1970-01-01T00-00-00.002.log": "a line that is longer than a file\n",
      "a-1970-01-01T00-00-00.003.log": "y",
      "a.log": "1234567890",
    });
  });

  it("compresses backups, keeps the newest, and preserves their mode", async () => {
    const { file, folder } = open({ compresses: true, maxBackups: 2 });
    assert.equal(statSync(join(folder, "a.log")).mode & 0o777, 0o600);
    chmodSync(join(folder, "a.log"), 0o640);
    for (const text of ["first....", "second...", "third....", "fourth..."]) file.write(bytes(text));
    await file.cleaned();
    file.close();
    const names = readdirSync(folder).sort();
    assert.deepEqual(names, ["a-1970-01-01T00-00-00.001.log.gz", "a-1970-01-01T00-00-00.002.log.gz", "a.log"]);
    assert.equal(gunzipSync(readFileSync(join(folder, names[0] ?? ""))).toString(), "second...");
    for (const name of names) assert.equal(statSync(join(folder, name)).mode & 0o777, 0o640);
  });

  it("removes what an interrupted compression has left, whether its backup is kept or not", async () => {
    const { file, folder } = open({ compresses: true, maxBackups: 2 });
    await file.cleaned();
    for (const year of [1968, 1969])
      for (const end of ["log", "log.gz.tmp"]) writeFileSync(join(folder, `a-${year}-01-01T00-00-00.000.${end}`), "x");
    for (const text of ["first....", "second..."]) file.write(bytes(text));
    await file.cleaned();
    file.close();
    const names = readdirSync(folder).sort();
    assert.deepEqual(names, ["a-1969-01-01T00-00-00.000.log.gz", "a-1970-01-01T00-00-00.000.log.gz", "a.log"]);
  });

  it("keeps writing if rotation fails, and reports the failure", async () => {
    const { file, folder, failures } = open();
    file.write(bytes("1234567890"));
    rmSync(folder, { recursive: true });
    writeFileSync(folder, "no folder any more");
    file.write(bytes("x"));
    file.write(bytes("y"));
    await file.cleaned();
    assert.equal(failures.filter((why) => /^the log file could not be rotated: /.test(why)).length, 1);
    file.close();
  });

  it("rotates a log's file outputs at line boundaries", () => {
    const folder = tempFolder();
    const path = join(folder, "a.log");
    const log = openLog({ level: "info", format: "json", outputs: [path], rotation: { ...ROTATION, maxBytes: 1_000 } });
    // An error is written at once, with the backlog.
    for (let n = 0; n < 50; n++) log.logger.error(`line ${n}`);
    log.close();
    const names = readdirSync(folder).sort();
    assert.ok(names.length > 4, `${names}`);
    // The active file sorts last by name.
    const texts = names.map((name) => readFileSync(join(folder, name), "utf8"));
    for (const text of texts) assert.ok(text.length <= 1_000 && text.endsWith("}\n"), text);
    const lines = texts.join("").trimEnd().split("\n");
    assert.deepEqual(
      lines.map((line) => (JSON.parse(line) as { msg: string }).msg),
      Array.from({ length: 50 }, (_, n) => `line ${n}`),
    );
  });
});
