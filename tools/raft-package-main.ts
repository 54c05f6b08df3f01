/**
 * Runs before and after `npm pack -w @quorate/raft`. The library's dependencies are not published, so they are packed
 * inside it, where Node and TypeScript look first; npm omits `node_modules` only at a package's root. If npm is killed
 * between the two runs, the next build cleans up.
 */
import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";

const PACKAGES = join(import.meta.dirname, "../../packages");
const INSIDE = join(PACKAGES, "raft/dist/node_modules");
const UNDERNEATH = ["base", "proto"];
/** What only developers need. */
const LEFT_OUT = /\.(test\..*|map|tsbuildinfo)$/;

rmSync(INSIDE, { recursive: true, force: true });
if (process.argv[2] === "fill") {
  for (const name of UNDERNEATH) {
    for (const part of ["package.json", "dist"]) {
      cpSync(join(PACKAGES, name, part), join(INSIDE, "@quorate", name, part), {
        recursive: true,
        filter: (path) => !LEFT_OUT.test(path),
      });
    }
  }
}
