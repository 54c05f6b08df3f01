/** Works out the memory limits of a process from its cgroup files and from Node's options. */

/** Returns undefined for a file that cannot be read. */
export type ReadText = (path: string) => string | undefined;

const MIB = 1024 * 1024;
/** V8's young generation is three times the size of a semi-space. */
const SEMI_SPACES = 3;

/** The lowest hard limit of the process's cgroup (v1 or v2) and its ancestors; Infinity if there is none. */
export function cgroupLimitBytes(read: ReadText): number {
  const files = (read("/proc/self/cgroup") ?? "").split("\n").flatMap(limitFilesOf);
  return Math.min(...files.map((file) => Number(read(file))).filter((bytes) => bytes > 0));
}

/**
 * Returns the limit files of a cgroup and all its ancestors, including the root. The root matters in containers. A
 * container's own cgroup is often mounted as the root, and the cgroup's full path then does not exist.
 */
function limitFilesOf(line: string): string[] {
  const [, controllers, path] = /^\d+:([^:]*):(.*)$/.exec(line) ?? [];
  if (controllers === undefined || path === undefined) return [];
  const names = path.split("/");
  const groups = names.map((_, depth) => names.slice(0, depth + 1).join("/"));
  if (controllers === "") return groups.map((group) => `/sys/fs/cgroup${group}/memory.max`);
  if (!controllers.split(",").includes("memory")) return [];
  return groups.map((group) => `/sys/fs/cgroup/memory${group}/memory.limit_in_bytes`);
}

/**
 * Returns the size limit of V8's old generation. The process dies when it reaches this limit. The heap limit that V8
 * reports is too high, because it includes the young generation. In a small heap, the young generation can be the
 * larger part.
 * @param nodeOptions NODE_OPTIONS, followed by Node's command line.
 */
export function oldSpaceLimitBytes(heapLimitBytes: number, nodeOptions: string): number {
  const bytesOf = (flag: string): number => {
    const matches = [...nodeOptions.replaceAll("_", "-").matchAll(new RegExp(`--${flag}=(\\d+)`, "g"))];
    return Number(matches.at(-1)?.[1] ?? 0) * MIB;
  };
  const limit = bytesOf("max-old-space-size") || heapLimitBytes - SEMI_SPACES * bytesOf("max-semi-space-size");
  return limit > 0 ? Math.min(limit, heapLimitBytes) : heapLimitBytes;
}
