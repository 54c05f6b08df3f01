/** When `npm run build` builds. It runs with the real compiler, in a checkout of a few lines. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, utimesSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { before, describe, it } from "node:test";
import { environment, tempFolder } from "@quorate/testkit";
import { ROOT } from "./tidy/repository.ts";

const PROJECTS = ["packages/cli", "packages/raftexample", "tools", "bench"];
const OPTIONS = { composite: true, outDir: "dist", lib: ["es5"], types: [], skipLibCheck: true };
const BUNDLER = `import { mkdirSync, writeFileSync } from "node:fs";
if (process.env.INTERRUPT) process.kill(process.ppid, "SIGKILL");
if (process.env.EDIT) writeFileSync("bench/a.ts", "export const edited = 1;");
mkdirSync("dist", { recursive: true });
writeFileSync("dist/quorate.js", "");`;

describe("tools/build", () => {
  const root = tempFolder();
  const remove = (path) => rmSync(join(root, path));
  function write(path, text) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  /** Writes a file with an old time, as `mv x.bak x` and `rsync -a` do. */
  function restore(path, text) {
    write(path, text);
    utimesSync(join(root, path), new Date("2020-01-01"), new Date("2020-01-01"));
  }
  function builds(variables = {}, flags = []) {
    const env = { ...environment(process.execPath), npm_lifecycle_event: "build", ...variables };
    const { status, stderr } = spawnSync(process.execPath, [...flags, "tools/build.js"], { cwd: root, env });
    assert.equal(status === 0, variables.INTERRUPT === undefined, String(stderr));
    return stderr.includes("building Quorate");
  }

  before(() => {
    for (const name of ["build.js", "build-stamp.js", "global-git-install.js"])
      cpSync(join(ROOT, "tools", name), join(root, "tools", name));
    write("package.json", JSON.stringify({ type: "module", workspaces: [] }));
    write("tsconfig.json", JSON.stringify({ files: [], references: PROJECTS.map((path) => ({ path })) }));
    for (const project of PROJECTS) {
      write(`${project}/tsconfig.json`, JSON.stringify({ compilerOptions: OPTIONS }));
      write(`${project}/a.ts`, "export const a = 1;");
    }
    write("tools/dist/bundle-main.js", BUNDLER);
    write("node_modules/.package-lock.json", "{}");
    symlinkSync(join(ROOT, "node_modules/typescript"), join(root, "node_modules/typescript"), "junction");
    assert.ok(builds());
  });

  it("does not build after an install that changed nothing, or for a user's own files", () => {
    write("node_modules/.package-lock.json", "{}");
    write("first.mjs", "");
    write("data/member-1.log", "");
    assert.equal(builds(), false);
  });

  const OTHER_NODE = '--import=data:text/javascript,Object.defineProperty(process,"version",{value:"v99.0.0"})';
  for (const [cause, change] of Object.entries({
    "a changed file": () => write("packages/cli/a.ts", "export const a = 2;"),
    "a changed file with an older time": () => restore("packages/cli/a.ts", "export const a = 3;"),
    "a file that is restored after an interrupted build": () => {
      write("packages/cli/a.ts", "export const a = 4;");
      builds({ INTERRUPT: "1" });
      restore("packages/cli/a.ts", "export const a = 3;");
    },
    "an added file": () => write("packages/cli/page.css", ""),
    "a deleted file": () => remove("packages/cli/page.css"),
    "a change of the tour's text": () => write("docs/guides/walkthrough.md", ""),
    "another lockfile": () => write("package-lock.json", "{}"),
    "another Node": () => assert.ok(builds({}, [OTHER_NODE])),
    "a missing bundle": () => remove("dist/quorate.js"),
    "a missing compiled file": () => remove("bench/dist/a.js"),
    "packing, which always builds": () => assert.ok(builds({ npm_lifecycle_event: "prepack" })),
    "an interrupted build": () => {
      write("package-lock.json", "[]");
      builds({ INTERRUPT: "1" });
    },
    "an edit during a build": () => {
      write("package-lock.json", "{ }");
      builds({ EDIT: "1" });
    },
  })) {
    it(`builds once after ${cause}`, () => {
      change();
      assert.deepEqual([builds(), builds()], [true, false]);
      assert.ok(existsSync(join(root, "dist/quorate.js")));
      const read = (path) => readFileSync(join(root, path), "utf8").trim();
      for (const project of PROJECTS) assert.equal(read(`${project}/dist/a.js`), read(`${project}/a.ts`));
    });
  }

  it("follows a shared configuration that has an older time", () => {
    write("bench/tsconfig.json", JSON.stringify({ extends: "../tsconfig.base.json", compilerOptions: OPTIONS }));
    write("bench/a.ts", "export const a = 1; // comment");
    for (const removeComments of [false, true]) {
      restore("tsconfig.base.json", JSON.stringify({ compilerOptions: { removeComments } }));
      builds();
      assert.equal(readFileSync(join(root, "bench/dist/a.js"), "utf8").includes("comment"), !removeComments);
    }
  });
});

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
