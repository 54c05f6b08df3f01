/**
 * Runs a built image without a container engine: as process 1, with the image's user, variables and working directory.
 * Its root is read-only, and its shell cannot be started. It shares the caller's network.
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { findOnPath, request, type Spawned, spawnLogged, tempFolder, waitUntil } from "@quorate/testkit";
import { run } from "./steps.ts";

export type Image = {
  /** This folder has the image's files. */
  readonly root: string;
  readonly config: {
    readonly User: string;
    readonly Env: readonly string[];
    readonly WorkingDir: string;
    readonly Entrypoint: readonly string[] | null;
    readonly Cmd: readonly string[] | null;
  };
};

/** The keys are tags. */
export type Images = Readonly<Record<string, Image>>;

export type ContainerSpec = {
  /** These follow the image's name in `docker run`. */
  readonly args?: readonly string[];
  /** Each has the form NAME=VALUE. */
  readonly env?: readonly string[];
  /** Maps a path in the container to a folder outside. */
  readonly volumes?: Readonly<Record<string, string>>;
};

const NAMESPACES = ["--mount", "--pid", "--kill-child"];
export const CAN_RUN_CONTAINERS: readonly string[] = ["unshare", "--net", ...NAMESPACES, "--mount-proc", "true"];
const READY_WITHIN_MS = 300_000;
const MOUNT = `root=$1; shift
mount --bind "$root" "$root"; mount -o remount,bind,ro "$root"
mount -t proc proc "$root/proc"; mount --bind /dev/null "$root/bin/sh"
mount -t tmpfs none "$root/dev"; touch "$root/dev/null"; mount --bind /dev/null "$root/dev/null"
while [ "$1" != -- ]; do mount --bind "$2" "$root$1"; shift 2; done; shift
exec "$@"`;

/** Runs a command that must succeed, and returns its output. */
export function runIn(image: Image, spec: ContainerSpec): Promise<string> {
  return run("unshare", unshareArguments(image, spec));
}

export class Container {
  readonly #unshare: Spawned;

  constructor(image: Image, spec: ContainerSpec) {
    this.#unshare = spawnLogged(["unshare", ...unshareArguments(image, spec)], join(tempFolder(), "log"));
  }

  /** Waits until an HTTP probe on loopback succeeds. */
  async passes(port: number, path: string): Promise<void> {
    const { child, output } = this.#unshare;
    await waitUntil(`${path} succeeds`, READY_WITHIN_MS, async () => {
      if (child.exitCode !== null || child.signalCode !== null) throw new Error(`it has exited:\n${output()}`);
      return (await request(port, "GET", path).catch(() => undefined))?.status === 200 || undefined;
    });
  }

  /** Signals process 1 of the container, because `unshare` does not pass signals on. */
  async stop(signal: NodeJS.Signals): Promise<void> {
    const { child, exited, output } = this.#unshare;
    const pid = readdirSync("/proc").find((name) => parentOf(name) === child.pid);
    if (pid === undefined) throw new Error(`it has exited:\n${output()}`);
    process.kill(Number(pid), signal);
    await exited;
  }
}

function parentOf(pid: string): number | undefined {
  try {
    return Number(/^PPid:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]);
  } catch {
    // The entry is not a process, or the process has exited.
    return undefined;
  }
}

/** Also creates the mount points and /etc/hosts, as an engine does. */
function unshareArguments({ root, config }: Image, { args, env = [], volumes = {} }: ContainerSpec): string[] {
  for (const path of ["proc", "dev", ...Object.keys(volumes)]) mkdirSync(join(root, path), { recursive: true });
  writeFileSync(join(root, "etc/hosts"), "127.0.0.1 localhost\n");
  const [uid, gid = "0"] = config.User.split(":");
  return [
    ...[...NAMESPACES, "sh", "-ec", MOUNT, "sh", root, ...Object.entries(volumes).flat(), "--"],
    ...["env", "-i", ...config.Env, ...env, findOnPath("unshare")!, `--root=${root}`, `--wd=${config.WorkingDir}`],
    // A change of the user would cancel the signal that ends the container together with this process.
    ...["setpriv", `--reuid=${uid}`, `--regid=${gid}`, "--clear-groups", "--pdeathsig=keep"],
    ...(config.Entrypoint ?? []),
    ...(args ?? config.Cmd ?? []),
  ];
}
