/**
 * Runs a container's command without a container engine: in a network namespace of its own on a bridge, with its volume
 * at its mount path, a read-only root and user 1000. The caller must be in the private namespaces of `UNSHARE`.
 */
import { execFileSync } from "node:child_process";
import { appendFileSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, isAbsolute, join, resolve } from "node:path";
import { type Spawned, spawnLogged } from "@quorate/testkit";
import type { Container } from "./containers.ts";

export const QUORATE: string = join(import.meta.dirname, "../../../bin/quorate");
export const UNSHARE: readonly string[] = ["unshare", "--map-root-user", "--net", "--mount"];
/** Succeeds if this user may do everything that is needed below. */
export const CAN_SANDBOX: readonly string[] = [
  ...UNSHARE,
  "sh",
  "-ec",
  `mount -t tmpfs none /run; ip netns add a; ip link add br0 type bridge; ip link add v0 type veth peer name v1 netns a
   nsenter --net=/run/netns/a mount -o remount,bind,ro /; unshare --map-user=1000 true
   mount -t tmpfs none /var/lib; test -e "$0"; test -e "$1"`,
  QUORATE,
  process.execPath,
];

/** The containers share these caches. They are on a tmpfs, because the containers' root is read-only. */
const XDG_CACHE_HOME = "/run/code-cache";
const NODE_COMPILE_CACHE = "/run/compile-cache";
const AS_USER = "unshare --map-user=1000 --map-group=1000";
const SUBNET = "10.0.0";
/** The containers reach the test's own process at this address. */
export const GATEWAY: string = `${SUBNET}.254`;
const ENTER = `mount --bind "$1" "$2"; mount -o remount,bind,rw "$2"; cd "$2"; mount -o remount,bind,ro /; shift 2
while [ "$1" != -- ]; do mkdir -p "$1"; mount --bind -o ro "$2" "$1"; shift 2; done; shift
exec ${AS_USER} "$@"`;

export class Sandbox {
  readonly #root: string;
  readonly #resolvConf = execFileSync("realpath", ["-m", "/etc/resolv.conf"], { encoding: "utf8" }).trim();
  #hosts = 0;

  /** @param root For volumes and logs. */
  constructor(root: string) {
    this.#root = root;
    appendFileSync(join(root, "hosts"), "127.0.0.1 localhost\n");
    shell(`mount --bind "$1/hosts" /etc/hosts; mount -t tmpfs none /run; mount -t tmpfs none /var/lib`, root);
    shell(`ip link set lo up; ip link add bridge0 up address ${macOf(GATEWAY)} type bridge`);
    shell(`ip address add ${GATEWAY}/24 dev bridge0`);
    shell(`mkdir -m 700 ${XDG_CACHE_HOME}`);
    // A member exits by a signal, and then Node saves no cache.
    shell(`NODE_COMPILE_CACHE=${NODE_COMPILE_CACHE} ${AS_USER} "$1" --version`, QUORATE);
  }

  /** From now on this process and new containers resolve names as a pod does, with a DNS server at `GATEWAY`. */
  useDns(search: readonly string[]): void {
    const [file, system] = [join(this.#root, `resolv-${search[0]}`), this.#resolvConf];
    writeFileSync(file, `nameserver ${GATEWAY}\nsearch ${search.join(" ")}\noptions ndots:5\n`);
    // With systemd-resolved the system's file is under /run, which is empty here.
    shell(`case "$2" in /run/*) mkdir -p "$(dirname "$2")"; touch "$2";; esac; mount --bind "$1" "$2"`, file, system);
  }

  /** Gives the container a name, its volume and an address, which it returns. `reused` is that of a removed one. */
  create(container: Container, reused?: string): string {
    const { host, mountPath } = container;
    const n = ++this.#hosts;
    const address = reused ?? `${SUBNET}.${n}`;
    shell(
      `ip netns add "$1"; ip link add veth${n} up master bridge0 type veth peer name eth0 address ${macOf(address)} netns "$1"
       nsenter --net="/run/netns/$1" sh -ec 'ip link set lo up; ip link set eth0 up; ip address add ${address}/24 dev eth0'`,
      host,
    );
    appendFileSync(join(this.#root, "hosts"), `${address} ${host}\n`);
    mkdirSync(mountPath, { recursive: true });
    mkdirSync(this.volumeOf(container), { recursive: true });
    // As in Docker, a named volume exists as soon as any container that mounts it does.
    for (const source of Object.values(container.mounts ?? {}))
      if (!isAbsolute(source)) mkdirSync(join(this.#root, source), { recursive: true });
    return address;
  }

  /** Nothing responds at the container's address afterwards. Its volume stays. */
  remove({ host }: Container): void {
    shell(`nsenter --net="/run/netns/$1" ip link delete eth0`, host);
  }

  volumeOf({ host, volume = host }: Pick<Container, "host" | "volume">): string {
    return join(this.#root, volume);
  }

  emptyVolume(container: Container): void {
    rmSync(this.volumeOf(container), { recursive: true, force: true });
    mkdirSync(this.volumeOf(container));
  }

  /** Runs the image's entry point with the container's arguments, or `command`. */
  run(container: Container, command: readonly string[] = [QUORATE, ...container.args]): Spawned {
    const { host, mountPath, env, mounts = {} } = container;
    const enter = ["nsenter", `--net=/run/netns/${host}`, "unshare", "--mount", "sh", "-ec", ENTER, "sh"];
    const PATH = `${dirname(process.execPath)}:${process.env["PATH"]}`;
    const volume = this.volumeOf(container);
    const readOnly = Object.entries(mounts).flatMap(([path, source]) => [path, resolve(this.#root, source)]);
    const paths = [volume, mountPath, ...readOnly, "--"];
    return spawnLogged([...enter, ...paths, ...command], `${volume}.log`, {
      env: { ...env, PATH, NODE_COMPILE_CACHE, XDG_CACHE_HOME },
    });
  }
}

/** An address always has the same MAC address, so that the neighbours' ARP caches stay valid when it is reused. */
function macOf(address: string): string {
  return `02:00:00:00:00:${Number(address.split(".")[3]).toString(16)}`;
}

function shell(script: string, ...args: readonly string[]): void {
  execFileSync("sh", ["-ec", script, "sh", ...args]);
}
