import assert from "node:assert/strict";
import { readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { LabMember, newPlace } from "@quorate/harness";
import { skipWithoutLinux, tempFolder } from "@quorate/testkit";

const BIN = join(import.meta.dirname, "../../../../bin");

describe("cli/process-title", { skip: skipWithoutLinux("/proc") }, () => {
  for (const program of ["quorate", "installed.cjs", "installed.js"]) {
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
});
