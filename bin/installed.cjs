#!/usr/bin/env node
// The command `quorate` as npm installs it. A member needs the flags of Node that are in the first line of the program
// beside this file, but not every `env` accepts them there. So Node replaces itself with one that has the flags, before
// anything is open, and the process stays the same. Node 20 and Windows cannot do that, and continue without them.
// A client command needs no flags.
const { readFileSync } = require("node:fs");
const { launch } = require("../dist/launch.cjs");

launch(() => {
  const [, , , ...flags] = readFileSync(`${__dirname}/quorate`, "utf8").split("\n", 1)[0].split(" ");
  const hasFlags = flags.every((flag) => process.execArgv.includes(flag));
  // This file runs again, by the path that it was called with: that path names the process.
  if (!hasFlags && process.execve !== undefined && process.platform !== "win32")
    process.execve(process.execPath, [process.execPath, ...flags, ...process.argv.slice(1)]);
});
