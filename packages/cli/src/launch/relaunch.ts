/** Decides whether the installed `quorate` command re-executes itself, and which Node flags it adds. */

export type Launched = {
  readonly execArgv: readonly string[];
  readonly nodeOptions: string;
  /** The targets, such as file paths, of the descriptors above 2 that `execve` would close. */
  readonly descriptors: readonly string[];
};

/** Returns the flags of the new process, or undefined to continue in this one. The user's own flags take precedence. */
export function relaunchFlags(wanted: readonly string[], launched: Launched): string[] | undefined {
  const { execArgv, nodeOptions, descriptors } = launched;
  const given = [...nodeOptions.split(/\s+/), ...execArgv].map(nameOf);
  const missing = wanted.filter((flag) => !given.includes(nameOf(flag)));
  const hasInspector = given.some((name) => /^--inspect(-brk|-wait)?$/.test(name));
  if (missing.length === 0 || hasInspector || hasInherited(descriptors)) return undefined;
  return [...missing, ...execArgv];
}

function nameOf(flag: string): string {
  return flag.replace(/=.*|"/gs, "").replaceAll("_", "-");
}

/**
 * Returns true if any descriptor was inherited from the parent process. Node itself opens only event queues, /dev/null
 * and pipes. Node holds both ends of its own pipes, so a pipe that appears only once was inherited.
 */
function hasInherited(descriptors: readonly string[]): boolean {
  return descriptors.some((target) => {
    if (target.startsWith("pipe:")) return descriptors.indexOf(target) === descriptors.lastIndexOf(target);
    return !target.startsWith("anon_inode:") && target !== "/dev/null";
  });
}
