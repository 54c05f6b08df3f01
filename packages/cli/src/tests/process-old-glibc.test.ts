/** A copy of LMDB's binary that asks for a future glibc fails to load, as the real one does on an old system. */
import assert from "node:assert/strict";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { skipWithoutLinux, tempFolder } from "@quorate/testkit";
import { Ctl, INSTALLED } from "../testing/node-ctl.ts";

const BINARY = join(INSTALLED, `../../node_modules/@lmdb/lmdb-linux-${process.arch}/node.napi.glibc.node`);
const skip = skipWithoutLinux("glibc", ["getconf", "GNU_LIBC_VERSION"]);

describe("cli/process-old-glibc", () => {
  it("needs no later glibc than the manual says", { skip }, () => {
    const minors = Array.from(readFileSync(BINARY, "latin1").matchAll(/GLIBC_2\.(\d+)/g), ([, minor]) => Number(minor));
    assert.equal(Math.max(...minors), 34);
  });

  it("names the cause in one line, and writes nothing", { skip }, async () => {
    const folder = tempFolder();
    mkdirSync(join(folder, "build/Release"), { recursive: true });
    const future = readFileSync(BINARY, "latin1").replaceAll("GLIBC_2.34", "GLIBC_9.99");
    writeFileSync(join(folder, "build/Release/lmdb.node"), future, "latin1");
    const { code, err } = await new Ctl({ LMDB_PREBUILD: folder }).run(`--data-dir=${folder}/data`);
    assert.match(err, /^Error: .*LMDB needs glibc 2\.34.*GLIBC_9\.99' not found.*\n$/);
    assert.deepEqual([code, existsSync(join(folder, "data"))], [1, false]);
  });
});
