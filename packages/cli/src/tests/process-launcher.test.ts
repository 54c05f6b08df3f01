/** What the installed command keeps when it replaces its process with `execve`, and what it says on an old Node. */
import assert from "node:assert/strict";
import { type SpawnSyncOptions, spawnSync } from "node:child_process";
import { closeSync, openSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { skipWithoutLinux, tempFolder } from "@quorate/testkit";
import { INSTALLED } from "../testing/node-ctl.ts";

const DIST = join(INSTALLED, "../../dist");
const [SEMI_SPACE, OLD_SPACE] = ["--max-semi-space-size=16", "--initial-old-space-size=128"];
const CAN_REPLACE = process.platform !== "win32";

function script(text: string): string {
  const path = join(tempFolder(), "preload.cjs");
  writeFileSync(path, text);
  return path;
}

/** The value of an expression in the process that runs the member's program. */
function seenBy(expression: string, flags: readonly string[], options: SpawnSyncOptions = {}): unknown {
  const probe = script(`process.on("exit", () => console.log(JSON.stringify(${expression})));`);
  const { env = {} } = options;
  const { stdout, stderr, status } = spawnSync(process.execPath, [...flags, INSTALLED, "--version"], {
    ...options,
    env: { ...env, NODE_OPTIONS: `${env["NODE_OPTIONS"] ?? ""} --require ${JSON.stringify(probe)}` },
    encoding: "utf8",
  });
  assert.equal(status, 0, stderr);
  assert.match(stdout, /^etcd Version/);
  return JSON.parse(stdout.trim().split("\n").at(-1) ?? "");
}

describe("cli/process-launcher", () => {
  it("adds its heap flags to Node's own, and keeps the environment and argv0", () => {
    const own = ["--require", script("globalThis.isLoaded = true;"), "--max-old-space-size=100"];
    const expression = "[process.execArgv, globalThis.isLoaded, process.env.ETCD_NAME, process.argv0]";
    const seen = seenBy(expression, own, { env: { ETCD_NAME: "m1" }, argv0: "member" });
    assert.deepEqual(seen, [CAN_REPLACE ? [SEMI_SPACE, OLD_SPACE, ...own] : own, true, "m1", "member"]);
  });

  it("does not override a heap flag of the user", () => {
    const own = "--max_semi_space_size=2";
    const added = CAN_REPLACE ? [OLD_SPACE] : [];
    assert.deepEqual(seenBy("process.execArgv", [own]), [...added, own]);
    assert.deepEqual(seenBy("process.execArgv", [], { env: { NODE_OPTIONS: own } }), added);
  });

  it("keeps an inherited descriptor", { skip: skipWithoutLinux("/proc") }, (t) => {
    const descriptor = openSync(script("name: m1"), "r");
    t.after(() => closeSync(descriptor));
    const stdio = ["ignore", "pipe", "pipe", descriptor] as const;
    const target = 'require("fs").fstatSync(3).size';
    assert.equal(seenBy(target, [], { stdio: [...stdio] }), "name: m1".length);
  });

  it("keeps the channel to its parent", () => {
    const env = { NODE_CHANNEL_FD: "3" };
    assert.equal(seenBy("typeof process.send", [], { env, stdio: ["ignore", "pipe", "pipe", "pipe"] }), "function");
  });

  it("keeps the process that a debugger may be attached to", () => {
    assert.deepEqual(seenBy("process.execArgv", ["--inspect=127.0.0.1:0"]), ["--inspect=127.0.0.1:0"]);
  });

  it("runs where Node's permission model forbids the replacement", { skip: !CAN_REPLACE && "needs execve" }, () => {
    const flags = ["--permission", "--allow-fs-read=*", "--allow-addons"];
    assert.deepEqual(seenBy("process.execArgv", flags), flags);
  });

  it("names the versions of Node that it needs, on one that lacks a feature", () => {
    const message = /Quorate needs Node\.js 26 or later, and this is v\d+/;
    for (const feature of ["process.getBuiltinModule", "Map.prototype.getOrInsert"]) {
      const old = ["--require", script(`delete ${feature};`)];
      for (const path of [INSTALLED, join(DIST, "quorate.js"), join(DIST, "index.js"), join(DIST, "replicate.js")]) {
        const { status, stderr } = spawnSync(process.execPath, [...old, path, "--version"], { encoding: "utf8" });
        assert.equal(status, 1);
        assert.match(stderr, message);
      }
    }
  });
});
