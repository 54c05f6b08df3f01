#!/usr/bin/env node
// The command `quorate` as npm installs it. Node's flags stand in the first line of the program beside this file, and not every `env` takes
// them there; so Node puts one with the flags in its own place, before anything is open: the process stays the same. Node 20 and Windows cannot
// do that, and go on without. A client command needs no flags, and must start quickly.
import { dispatch } from "../dist/dispatch.js";

if (dispatch(process.argv.slice(2)).program !== "ctl") {
  const { readFileSync } = process.getBuiltinModule("node:fs");
  const [, , , ...flags] = readFileSync(new URL("quorate", import.meta.url), "utf8")
    .split("\n", 1)[0]
    .split(" ");
  const hasFlags = flags.every((flag) => process.execArgv.includes(flag));
  // This file runs again, by the path that it was called with: that path names the process.
  if (!hasFlags && process.execve !== undefined && process.platform !== "win32")
    process.execve(process.execPath, [process.execPath, ...flags, ...process.argv.slice(1)]);
}
await import("../dist/quorate.js");
