import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, symlinkSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { describe, it } from "node:test";
import { LabMember, newPlace } from "@quorate/harness";
import { listenOnLoopback, skipWithoutLinux, tempFolder } from "@quorate/testkit";

const BIN = join(import.meta.dirname, "../../../../bin");

describe("cli/process-title", { skip: skipWithoutLinux("/proc") }, () => {
  for (const program of ["quorate", "installed.cjs"]) {
    it(`shows as etcd, with its arguments, if bin/${program} is linked so`, async (t) => {
      const root = tempFolder();
      const link = join(root, "etcd");
      symlinkSync(join(BIN, program), link);
      const member = new LabMember(await newPlace(root, "m1"), "spawned", [process.execPath, link]);
      await member.serveFor(t, [`--initial-cluster=m1=${member.peerUrl}`]);
      const { pid, spawnargs } = member.process.child;
      assert.equal(readFileSync(`/proc/${pid}/comm`, "utf8"), "etcd\n");
      const shown = readFileSync(`/proc/${pid}/cmdline`, "utf8").replaceAll("\0", " ").trim();
      assert.equal(shown, spawnargs.slice(1).join(" "));
    });
  }

  for (const program of ["quorate", "installed.cjs"]) {
    it(`shows no password or token of a command that bin/${program} runs as a separate program`, async (t) => {
      const silent = createServer((socket) => socket.on("error", () => {}).resume());
      t.after(() => silent.close());
      const endpoints = `--endpoints=127.0.0.1:${await listenOnLoopback(silent)}`;
      const flags = ["--user=root:secret", "--auth-jwt-token", "secret", "--dial-timeout=60s", "--command-timeout=60s"];
      const child = spawn(process.execPath, [join(BIN, program), "migrate", "check", endpoints, ...flags]);
      t.after(() => child.kill());
      await once(silent, "connection");
      assert.match(readFileSync(`/proc/${child.pid}/cmdline`, "utf8"), /--user=root:xxxxx --auth-jwt-token xxxxx /);
    });
  }
});
