/**
 * A directory of `MemoryDisk`: the names that lookups see, the durable names, and the unsynced changes in between, in
 * order. Each change survives a power loss or not, independently; a rename is one change.
 */
import type { Random } from "@quorate/base";
import { MemoryFile, type PowerLossOptions } from "./memory-file.ts";

export type DirNode = { live: Map<string, Node>; durable: Map<string, Node>; pending: NameChange[] };
export type Node = MemoryFile | DirNode;
type NameChange = (names: Map<string, Node>) => void;

export function newDir(): DirNode {
  return { live: new Map(), durable: new Map(), pending: [] };
}

export function isFile(node: Node): node is MemoryFile {
  return node instanceof MemoryFile;
}

/** The change is visible at once, and durable after the next sync. */
export function change(dir: DirNode, apply: NameChange): void {
  apply(dir.live);
  dir.pending.push(apply);
}

/** The directory as a power loss leaves it, and everything in it. */
export function survivingDir(dir: DirNode, random: Random, options: PowerLossOptions): DirNode {
  const names = new Map(dir.durable);
  for (const apply of dir.pending) if (random.below(2) === 0) apply(names);
  const survived = newDir();
  for (const [name, node] of names) {
    survived.live.set(name, isFile(node) ? node.survivor(random, options) : survivingDir(node, random, options));
  }
  survived.durable = new Map(survived.live);
  return survived;
}

/** A copy of the directory with everything in it durable. */
export function settledDir(dir: DirNode): DirNode {
  const settled = newDir();
  for (const [name, node] of dir.live) settled.live.set(name, isFile(node) ? node.settled() : settledDir(node));
  settled.durable = new Map(settled.live);
  return settled;
}
