/** Explains an EACCES: who owns the file or folder that is in the way, who this process is, and what to do. */
import { existsSync, lstatSync, realpathSync, statSync } from "node:fs";
import { dirname, resolve, sep } from "node:path";
import { messageOf } from "@quorate/base";
import { nearestExisting } from "./node-files.ts";

type User = { readonly uid: number; readonly gid: number };

/** How Node, and the `Disk` of the storage package, name the path that was denied. */
const NODE_TEXT = /EACCES: permission denied, \w+ '(.+?)'/;
const DISK_TEXT = /^(?:.*: )?(.+): \w+ failed with EACCES/;

/**
 * Returns the text to append to the error's message, or "" if access to a file was not the problem. It reads the
 * message, because an error loses its cause when it comes from another thread.
 * @param ownDirs the directories that are meant to belong to this process's user. Only for them it suggests a command.
 */
export function denialAdvice(error: unknown, ownDirs: readonly string[] = []): string {
  const message = messageOf(error);
  const [path, uid, gid] = [
    (NODE_TEXT.exec(message) ?? DISK_TEXT.exec(message))?.[1],
    process.geteuid?.(),
    process.getegid?.(),
  ];
  if (path === undefined || uid === undefined || gid === undefined) return "";
  // What is inside a folder that cannot be entered seems not to exist, so this finds that folder too.
  const obstacle = nearestExisting(path);
  const stats = statSync(obstacle, { throwIfNoEntry: false });
  if (stats === undefined) return "";
  const facts = `${obstacle} belongs to user ${stats.uid} and has mode ${(stats.mode & 0o777).toString(8)}`;
  const dirs = ownDirs.map((dir) => resolve(dir));
  const remedy = stats.uid === uid ? "allow the access with chmod" : remedyFor(obstacle, { uid, gid }, dirs);
  return `; ${facts}, and this process runs as user ${uid}: ${remedy}`;
}

function remedyFor(obstacle: string, { uid, gid }: User, ownDirs: readonly string[]): string {
  const asRoot = (command: string): string =>
    `run \`${command}\` as root; for a bind mount, on the host and with its path`;
  const own = ownDirs.find((dir) => `${obstacle}${sep}`.startsWith(`${dir}${sep}`));
  if (own !== undefined) return asRoot(`chown -R ${uid}:${gid} ${topOf(obstacle, own)}`);
  // A parent such as /var/lib must keep its owner. A new directory in it helps only if this user may enter the parent.
  const missing = ownDirs.find((dir) => nearestExisting(dir) === obstacle && existsSync(`${obstacle}${sep}.`));
  if (missing !== undefined) return asRoot(`install -d -m 700 -o ${uid} -g ${gid} ${missing}`);
  return "run it as the owner, or allow the access with chown or chmod";
}

/** `chown -R` follows no link. So this returns the target of the last link from `dir` to `path`, or else `dir`. */
function topOf(path: string, dir: string): string {
  if (lstatSync(path).isSymbolicLink()) return realpathSync(path);
  return path === dir ? dir : topOf(dirname(path), dir);
}
