/** Finds the programs of a run: etcd, Quorate and h2load. Reports a missing one in one sentence. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { etcdRelease, etcdVersion, findEtcdProgram, findOnPath } from "@quorate/testkit";

/** A server that takes etcd's flags. */
export type System = {
  readonly name: string;
  readonly command: string;
  /** Before the flags: the script and Node's own options. */
  readonly args: readonly string[];
};

/** An error that is shown without a stack, such as a missing program and how to install it. */
export class PlainError extends Error {}

const ROOT = resolve(import.meta.dirname, "../..");
/** Enough of a file to hold its shebang. */
const SHEBANG_BYTES = 128;

/**
 * Finds etcd 3.5.
 * @throws PlainError
 */
export function findEtcd(): System {
  const command = findEtcdProgram("etcd");
  if (command === undefined)
    throw new PlainError("no etcd: run .ci/install etcd, or name the folder of one in QUORATE_ETCD_DIR");
  return etcdAt(command, etcdRelease("3.5").version);
}

/**
 * Finds etcd 3.7. Falls back to `findEtcd`, with a note.
 * @throws PlainError
 */
export function findEtcd37(): System {
  const { program, skip, version } = etcdRelease("3.7");
  if (skip === false) return etcdAt(program[0], version);
  const fallback = findEtcd();
  process.stderr.write(`note: using ${fallback.name} instead of etcd 3.7: ${skip}\n`);
  return fallback;
}

function etcdAt(command: string, expectedVersion: string): System {
  const version = etcdVersion(command);
  if (version !== expectedVersion)
    process.stderr.write(`note: etcd is ${version}, the goals are set against ${expectedVersion}\n`);
  return { name: `etcd ${version}`, command, args: [] };
}

/**
 * Finds bin/quorate, or the program that QUORATE_SUBJECT names.
 * @throws PlainError
 */
export function findSubject(nodeFlags: readonly string[] = []): System {
  const named = process.env["QUORATE_SUBJECT"];
  if (named === undefined) return findServer("quorate", join(ROOT, "bin/quorate"), nodeFlags);
  return findServer(`subject ${basename(named)}`, named, nodeFlags);
}

/**
 * Finds a server by its file. A file with a Node shebang is run by this Node, with the shebang's flags and `nodeFlags`.
 * @throws PlainError if it is missing, or if `nodeFlags` are given for another kind of program.
 */
export function findServer(name: string, file: string, nodeFlags: readonly string[] = []): System {
  const path = resolve(file);
  let head: string;
  try {
    head = readFileSync(path).subarray(0, SHEBANG_BYTES).toString("latin1");
  } catch {
    throw new PlainError(`no server at ${path}`);
  }
  const shebang = /^#!.*\bnode\b(.*)/.exec(head);
  if (path.endsWith(".js") || path.endsWith(".mjs") || shebang !== null) {
    const own = (shebang?.[1] ?? "").split(/\s+/).filter((flag) => flag !== "");
    return { name, command: process.execPath, args: [...own, ...nodeFlags, path] };
  }
  if (nodeFlags.length > 0) throw new PlainError(`${path} is no Node program: there is nothing to profile`);
  return { name, command: path, args: [] };
}

/** @throws PlainError */
export function findH2load(): string {
  const found = findOnPath("h2load");
  if (found !== undefined) return found;
  if (process.getuid?.() === 0) {
    process.stderr.write("installing nghttp2-client for h2load\n");
    try {
      execFileSync("apt-get", ["install", "-y", "-q", "nghttp2-client"], { stdio: "ignore", timeout: 120_000 });
    } catch {
      // Reported below as missing, whatever the cause.
    }
    const installed = findOnPath("h2load");
    if (installed !== undefined) return installed;
  }
  throw new PlainError("no h2load on the PATH: install Debian's nghttp2-client");
}
