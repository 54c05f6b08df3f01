/**
 * `node dist/fill-cache.js` writes the code caches into the package itself, for an archive or an image that will run on
 * a read-only file system. It runs a member and the client commands once, and keeps the caches that they save. The
 * member listens only on Unix sockets in a temporary folder.
 */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { chmodSync, copyFileSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { messageOf } from "@quorate/base";
import { SHIPPED_CACHE_FOLDER } from "./launch/node-code-cache.ts";

const QUORATE = join(import.meta.dirname, "quorate.js");
const SHIPPED = join(import.meta.dirname, SHIPPED_CACHE_FOLDER);
const [CLIENT_URL, PEER_URL] = ["unix://localhost:2379", "unix://localhost:2380"];
const MEMBER_FLAGS = [
  ...["--listen-client-urls", CLIENT_URL, "--advertise-client-urls", CLIENT_URL],
  ...["--listen-peer-urls", PEER_URL, "--initial-advertise-peer-urls", PEER_URL],
  `--initial-cluster=default=${PEER_URL}`,
];
/** Each client program needs its own cache. The first command runs ctl-main, and the second runs etcdctl-main. */
const COMMANDS = [
  ["put", "key", "value"],
  ["get", "key", "--write-out=fields"],
];
const READY_LINE = "ready to serve client requests";

async function runPrograms(folder: string): Promise<void> {
  const options = { cwd: folder, env: { XDG_CACHE_HOME: folder } };
  const member = spawn(process.execPath, [QUORATE, ...MEMBER_FLAGS], options);
  const closed = once(member, "close");
  try {
    await new Promise<void>((resolve, reject) => {
      let log = "";
      member.stderr.on("data", (chunk) => {
        log += chunk;
        if (log.includes(READY_LINE)) resolve();
      });
      closed.then(() => reject(new Error(`the member did not start:\n${log}`)), reject);
    });
    for (const words of COMMANDS) {
      const flags = [`--endpoints=${CLIENT_URL}`, "--dial-timeout=1m", "--command-timeout=1m"];
      const { status, stderr } = spawnSync(process.execPath, [QUORATE, ...words, ...flags], options);
      if (status !== 0) throw new Error(`quorate ${words.join(" ")} failed: ${stderr}`);
    }
  } finally {
    member.kill("SIGKILL");
    await closed;
  }
}

/**
 * Copies the saved caches into the package. Whatever the umask, all users can read them and only the owner can write
 * them.
 */
function keepCaches(saved: string): void {
  mkdirSync(SHIPPED, { recursive: true });
  chmodSync(SHIPPED, 0o755);
  for (const name of readdirSync(saved)) {
    copyFileSync(join(saved, name), join(SHIPPED, name));
    chmodSync(join(SHIPPED, name), 0o644);
  }
}

const folder = mkdtempSync(join(tmpdir(), "quorate-cache-"));
try {
  // Delete the shipped caches first, because a program that finds one does not save a new cache.
  rmSync(SHIPPED, { recursive: true, force: true });
  await runPrograms(folder);
  keepCaches(join(folder, "quorate"));
} catch (error) {
  process.stderr.write(`Error: cannot fill ${SHIPPED}: ${messageOf(error)}\n`);
  process.exitCode = 1;
} finally {
  rmSync(folder, { recursive: true, force: true });
}
