/** The code cache of real programs. A program that accepts a complete cache saves none, which shows what it loaded. */
import assert from "node:assert/strict";
import {
  appendFileSync,
  chmodSync,
  chownSync,
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { after, before, describe, it } from "node:test";
import { initialCluster, LabMember, newPlace } from "@quorate/harness";
import { commandOutput, runCommand, tempFolder } from "@quorate/testkit";
import { INSTALLED } from "../testing/node-ctl.ts";

const ROOT = join(INSTALLED, "../..");
const HEAP_FLAGS = ["--max-semi-space-size=16", "--initial-old-space-size=128"];
const NOBODY = 65534;
const notRoot = process.geteuid?.() !== 0 && "needs Linux with root, to give a file away";

function cacheIn(home, program) {
  const folder = join(home, ".cache/quorate");
  return join(
    folder,
    readdirSync(folder).find((name) => name.startsWith(program)),
  );
}

/** The time tells two files apart that had the same inode. */
function identityOf(file) {
  const { ino, mtimeMs } = statSync(file);
  return `${ino} ${mtimeMs}`;
}

function copyOfPackage() {
  const root = tempFolder();
  for (const path of ["bin", "package.json"]) cpSync(join(ROOT, path), join(root, path), { recursive: true });
  const isNeeded = (path) => !["types", "ui", "cache"].includes(basename(path));
  cpSync(join(ROOT, "dist"), join(root, "dist"), { recursive: true, filter: isNeeded });
  symlinkSync(join(ROOT, "node_modules"), join(root, "node_modules"));
  return root;
}

async function startMember(HOME, { root = ROOT, nodeFlags = [], dataDir } = {}) {
  const place = { ...(await newPlace(tempFolder(), "m1")), ...(dataDir && { dataDir }) };
  const program = [process.execPath, ...nodeFlags, join(root, "bin/quorate")];
  const member = new LabMember(place, "spawned", program, { spawn: { env: { HOME } } });
  await member.start([initialCluster([place])]);
  await member.ready();
  return member;
}

const runMember = async (HOME, options) => (await startMember(HOME, options)).stop();

describe("cli/process-code-cache", { skip: process.platform === "win32" && "Windows has no code cache" }, () => {
  const memberHome = tempFolder();
  let member: LabMember;
  before(async () => {
    member = await startMember(memberHome, { nodeFlags: HEAP_FLAGS });
  });
  after(() => member.dispose());

  async function run(HOME, words, root = ROOT) {
    const flags = [`--endpoints=${member.clientUrl}`, "--dial-timeout=1m", "--command-timeout=1m"];
    const args = [join(root, "bin/installed.cjs"), ...words, ...flags];
    return (await runCommand(process.execPath, args, { env: { HOME } })).exitCode;
  }

  /** Saves a complete cache, changes something, and says whether the next command loads the cache. */
  async function isLoadedAfter(change, root = ROOT) {
    const home = tempFolder();
    assert.equal(await run(home, ["put", "k", "v"], root), 0);
    const file = cacheIn(home, "ctl-main");
    change(file);
    const changed = identityOf(file);
    assert.equal(await run(home, ["get", "k"], root), 0);
    return identityOf(file) === changed;
  }

  it("is saved by a member, and fits with and without the heap flags, since the launcher resets them", async () => {
    await runMember(memberHome);
    const saved = identityOf(cacheIn(memberHome, "server-main"));
    await runMember(memberHome, { nodeFlags: HEAP_FLAGS });
    assert.equal(identityOf(cacheIn(memberHome, "server-main")), saved);
  });

  it("is not saved in a member's data directory", async () => {
    const [dataDir, home] = [tempFolder(), join(tempFolder(), "link")];
    symlinkSync(dataDir, home);
    await runMember(home, { dataDir });
    assert.ok(!existsSync(join(dataDir, ".cache")));
  });

  it("is saved by a command that fails, and replaced once by one that succeeds", async () => {
    const home = tempFolder();
    const identities = [];
    for (const [words, code] of [
      [["get", "missing"], 1],
      [["get", "missing"], 1],
      [["put", "k", "v"], 0],
      [["get", "k"], 0],
    ]) {
      assert.equal(await run(home, words), code);
      identities.push(identityOf(cacheIn(home, "ctl-main")));
    }
    const [failed, , succeeded] = identities;
    assert.notEqual(failed, succeeded);
    assert.deepEqual(identities, [failed, failed, succeeded, succeeded]);
  });

  it("is not loaded if one of its bytes has changed, which V8 would not notice", async () => {
    const flip = (file) => {
      const bytes = readFileSync(file);
      bytes[bytes.length >> 1] ^= 1;
      writeFileSync(file, bytes);
    };
    assert.equal(await isLoadedAfter(flip), false);
  });

  it("is not loaded for another program of the same length", async () => {
    const root = copyOfPackage();
    const script = join(root, "dist/ctl-main.script.js");
    const edit = () => writeFileSync(script, readFileSync(script, "latin1").replace('"use strict"', "'use strict'"));
    assert.equal(await isLoadedAfter(edit, root), false);
  });

  it("belongs to one build of Node, wherever that is unpacked", async () => {
    const [HOME, folder] = [tempFolder(), tempFolder()];
    const [node, moved, preload] = ["node", "moved", "preload.cjs"].map((name) => join(folder, name));
    const cachesAfter = async (execPath, v8 = process.versions.v8, isShared = false) => {
      const config = { ...process.config, variables: { ...process.config.variables, node_shared: isShared } };
      const fake = { execPath, config, versions: { ...process.versions, v8 } };
      writeFileSync(
        preload,
        `Object.defineProperties(process, Object.getOwnPropertyDescriptors(${JSON.stringify(fake)}))`,
      );
      await commandOutput(process.execPath, ["-r", preload, INSTALLED, "get", "--help"], { env: { HOME } });
      return readdirSync(join(HOME, ".cache/quorate")).length;
    };
    writeFileSync(node, "a build");
    assert.equal(await cachesAfter(node), 1);
    cpSync(node, moved);
    utimesSync(moved, 1, 1);
    assert.equal(await cachesAfter(moved), 1);
    assert.equal(await cachesAfter(node, `${process.versions.v8}1`), 2);
    appendFileSync(node, " with a patch");
    assert.equal(await cachesAfter(node), 3);
    assert.equal(await cachesAfter(join(folder, "deleted")), 3);
    assert.equal(await cachesAfter(node, undefined, true), 4);
    utimesSync(node, 1, 1);
    assert.equal(await cachesAfter(node, undefined, true), 5);
  });

  it("is not loaded if the group may write it", async () => {
    assert.equal(await isLoadedAfter((file) => chmodSync(file, 0o620)), false);
  });

  it("is loaded from another user only if that user owns the program", { skip: notRoot }, async () => {
    const root = copyOfPackage();
    const giveAway = (file) => chownSync(file, NOBODY, NOBODY);
    assert.equal(await isLoadedAfter(giveAway, root), false);
    giveAway(join(root, "dist/ctl-main.script.js"));
    assert.equal(await isLoadedAfter(giveAway, root), true);
  });

  it("is shipped in the package by fill-cache, and loaded from there unless others may write the folder", async () => {
    const [root, home] = [copyOfPackage(), tempFolder()];
    await commandOutput(process.execPath, [join(root, "dist/fill-cache.js")], { timeoutMs: 120_000 });
    await runMember(home, { root, nodeFlags: HEAP_FLAGS });
    assert.equal(await run(home, ["put", "k", "v"], root), 0);
    assert.equal(await run(home, ["endpoint", "health"], root), 0);
    assert.deepEqual(readdirSync(home), []);
    chmodSync(join(root, "dist/cache"), 0o757);
    assert.equal(await run(home, ["get", "k"], root), 0);
    const file = cacheIn(home, "ctl-main");
    assert.deepEqual(readdirSync(dirname(file)), [basename(file)]);
  });
});
