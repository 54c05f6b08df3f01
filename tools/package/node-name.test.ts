/** An unrelated program has the name `quorate` on npm. Nothing of ours may download it or publish under its name. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { environment, skipWithoutLinux, tempFolder } from "@quorate/testkit";
import { parse } from "yaml";
import { ROOT, readTexts } from "../tidy/repository.ts";

type Manifest = { readonly name: string; readonly private?: boolean; readonly bin: unknown };
type Workflow = { readonly jobs: { readonly pack: { readonly steps: readonly { id?: string; run?: string }[] } } };

/** Matches a command or an import that asks a registry for one of our names. An alias for another package is allowed. */
const DOWNLOAD =
  /(\b(npx|bunx|(npm|pnpm|yarn|bun|deno) (i|install|add|update|exec|x|dlx))( -\S+)* |npm:)@?(quorate|raftexample)(?![\w-]|@npm:)/;
const MANIFEST = readFileSync(join(ROOT, "package.json"), "utf8");
const skip = skipWithoutLinux("the release workflow's shell");

/** Runs the release workflow's naming step on a copy of package.json. Returns undefined if the step fails. */
function releasedAs(name: string): Manifest | undefined {
  const { jobs } = parse(readFileSync(join(ROOT, ".github/workflows/release.yml"), "utf8")) as Workflow;
  const script = jobs.pack.steps.find(({ id }) => id === "name")?.run ?? "";
  const cwd = tempFolder();
  writeFileSync(join(cwd, "package.json"), MANIFEST);
  const env = { ...environment(process.execPath), NPM_PACKAGE_NAME: name };
  if (spawnSync("bash", ["-ec", script], { cwd, env }).status !== 0) return undefined;
  return JSON.parse(readFileSync(join(cwd, "package.json"), "utf8")) as Manifest;
}

describe("tools/package/node-name", () => {
  const own = JSON.parse(MANIFEST) as Manifest;

  it("neither prints nor documents a command that downloads the unrelated package", () => {
    const texts = [...readTexts(/(\.(tsx?|c?js|md|ya?ml|service|html)|zh-CN\.json|Dockerfile)$/)];
    assert.deepEqual(
      texts.filter(([, text]) => DOWNLOAD.test(text)).map(([path]) => path),
      [],
    );
  });

  it("cannot be published from a checkout", () => {
    assert.equal(own.private, true);
  });

  it("is released under the owner's name, with the same commands", { skip }, () => {
    const released = releasedAs("@owner/database");
    assert.deepEqual([released?.name, released?.private, released?.bin], ["@owner/database", undefined, own.bin]);
  });

  it("is not released without a name of its own", { skip }, () => {
    for (const name of ["", " ", "quorate", "quorate "]) assert.equal(releasedAs(name)?.name, undefined, `"${name}"`);
  });
});
