import assert from "node:assert/strict";
import fs, { mkdirSync, renameSync, rmSync, symlinkSync, utimesSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { beforeEach, describe, it } from "node:test";
import { tempFolder } from "@quorate/testkit";
import { RenewedFiles } from "./index.ts";

describe("tls/node-renewed-files", () => {
  /** Two files that are consistent if their contents are equal. */
  let folder: string;
  let said: string[];
  let files: RenewedFiles<string>;
  beforeEach(() => {
    folder = tempFolder();
    mkdirSync(join(folder, "first"), { recursive: true });
    symlinkSync("first", join(folder, "now"));
    for (const name of ["a", "b"]) {
      writeFileSync(join(folder, "first", name), "1");
      symlinkSync(`now/${name}`, join(folder, name));
    }
    said = [];
    files = new RenewedFiles<string>({
      paths: [join(folder, "a"), join(folder, "b")],
      first: { texts: ["1", "1"], value: "1" },
      read: ([a = "", b]) => {
        if (a !== b || a === "") throw new Error(`${a} is not ${b}`);
        return a;
      },
      onRenewed: (value) => said.push(value),
      onFailure: (why) => said.push(why),
    });
  });
  const write = (name: string, text: string): void => writeFileSync(join(folder, name), text);

  it("returns the same value while nothing changes", () => {
    assert.equal(files.current(), "1");
    for (const name of ["a", "b"]) write(name, "1");
    assert.equal(files.current(), "1");
    assert.deepEqual(said, []);
  });

  it("reads the files again after an error that has passed", (t) => {
    for (const name of ["a", "b"]) write(name, "2");
    const laterMs = Date.now() + 60_000;
    t.mock.method(Date, "now", () => laterMs);
    const failing = t.mock.method(fs, "readFileSync", () => assert.fail("EMFILE"));
    syncBuiltinESMExports();
    const during = files.current();
    failing.mock.restore();
    syncBuiltinESMExports();
    assert.deepEqual([during, files.current(), said], ["1", "2", ["EMFILE", "2"]]);
  });

  it("detects overwritten files immediately, however often they change", () => {
    for (let n = 2; n < 100; n++) {
      const text = String(n % 10);
      write("a", text);
      write("b", text);
      // Like tools that preserve the modification time.
      utimesSync(join(folder, "a"), 1, 1);
      assert.equal(files.current(), text);
    }
  });

  it("detects files replaced by a rename", () => {
    for (const name of ["a", "b"]) {
      write("new", "2");
      renameSync(join(folder, "new"), join(folder, name));
    }
    assert.equal(files.current(), "2");
  });

  it("detects a changed symlink in their path", () => {
    mkdirSync(join(folder, "second"));
    for (const name of ["a", "b"]) write(`second/${name}`, "2");
    assert.equal(files.current(), "1");
    symlinkSync("second", join(folder, "next"));
    renameSync(join(folder, "next"), join(folder, "now"));
    assert.equal(files.current(), "2");
    rmSync(join(folder, "first"), { recursive: true });
    assert.equal(files.current(), "2");
    assert.deepEqual(said, ["2"]);
  });

  it("keeps the old value while the new files are incomplete, and reports each cause once", () => {
    const looks = (): void => {
      for (let n = 0; n < 10; n++) assert.equal(files.current(), "1");
    };
    write("a", "2");
    looks();
    write("a", "");
    looks();
    rmSync(join(folder, "b"));
    looks();
    assert.equal(said.length, 3);
    assert.deepEqual(said.slice(0, 2), ["2 is not 1", " is not 1"]);
    assert.match(said[2] ?? "", /ENOENT.*b'/);
    write("b", "2");
    write("a", "2");
    assert.equal(files.current(), "2");
    assert.deepEqual(said.slice(3), ["2"]);
  });
});
