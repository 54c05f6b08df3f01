#!/usr/bin/env node
// The command `quorate` as npm installs it. A member needs the flags of Node that are in the first line of the program
// beside this file, but not every `env` accepts them there. So Node replaces itself with one that has the flags, before
// anything is open, and the process stays the same (cli/src/launch/node-relaunch.ts). A client command needs no flags.
const { existsSync, readFileSync } = require("node:fs");

if (!existsSync(`${__dirname}/../dist/launch.cjs`)) {
  console.error("Quorate is not built yet. Run this in the checkout: npm install && npm run build");
  process.exit(1);
}
const { launch } = require("../dist/launch.cjs");

launch(() => readFileSync(`${__dirname}/quorate`, "utf8").split("\n", 1)[0].split(" ").slice(3));
