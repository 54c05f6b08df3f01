import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { ownToolchain, packBuilt, tempFolder } from "@quorate/testkit";
import { checkLinks } from "../tidy/docs.ts";
import { ROOT } from "../tidy/repository.ts";

describe("tools/package/node-pages: the package", () => {
  it("holds every page that its pages link to", () => {
    const paths = packBuilt(ownToolchain(), ROOT, tempFolder()).paths.filter(
      (path) => !path.startsWith("node_modules/ws/"),
    );
    const isPacked = (target: string): boolean => paths.some((path) => `${path}/`.startsWith(`${target}/`));
    const broken = paths
      .filter((path) => path.endsWith(".md"))
      .flatMap((path) => checkLinks(path, readFileSync(join(ROOT, path), "utf8"), isPacked));
    assert.deepEqual(broken, []);
  });
});
