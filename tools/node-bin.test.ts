/** The commands in `bin/`, in a checkout that has not been built. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { tempFolder } from "@quorate/testkit";
import { ROOT } from "./tidy/repository.ts";

describe("bin/", () => {
  for (const [name, bundle] of [
    ["quorate", "quorate.js"],
    ["raftexample", "raftexample.js"],
    ["installed.cjs", "launch.cjs"],
  ]) {
    it(`${name} says how to build a checkout, and hides no other missing module`, () => {
      const cwd = tempFolder();
      for (const path of ["bin", "package.json"]) cpSync(join(ROOT, path), join(cwd, path), { recursive: true });
      const expectFailure = (message) => {
        const { status, stderr } = spawnSync(process.execPath, [`bin/${name}`], { cwd, encoding: "utf8" });
        assert.match(stderr, message);
        assert.equal(status, 1);
      };
      expectFailure(/^.*npm install && npm run build.*\n$/);
      mkdirSync(join(cwd, "dist"));
      writeFileSync(join(cwd, "dist", bundle), name.endsWith(".cjs") ? 'require("./lost.js")' : 'import "./lost.js"');
      expectFailure(/Cannot find module .*lost\.js/);
    });
  }
});
