/** Runs the manual's commands that build, install or start Quorate, as they are written. */
import { copyFileSync, mkdtempSync } from "node:fs";
import { basename, delimiter, join } from "node:path";
import { urlOf } from "@quorate/harness";
import { environment, examplesRunBy, freePort, spawnLogged, waitUntil } from "@quorate/testkit";

type Places = { readonly clone: string; readonly tarball: string; readonly folder: string };
type Shell = { readonly cwd: string; readonly env: NodeJS.ProcessEnv };

const WITHIN_MS = 600_000;
/** What a command that runs until Ctrl-C prints once it serves. */
const SERVING = /Ctrl-C stops them|ready to serve client requests/;
/** One package's tests are enough to show that the command works. */
const ONE_PACKAGE = "npm test -- packages/base/";

export async function trySetupExamples(
  { clone, tarball, folder }: Places,
  tell: (what: string, action: () => Promise<void>) => Promise<void>,
): Promise<void> {
  for (const { page, line, text } of examplesRunBy("suites/install/manual-setup.ts")) {
    const own = mkdtempSync(join(folder, "example-"));
    const inClone = { cwd: clone, env: environment(process.execPath) };
    const shell = text.includes(".tgz") ? await besideTarball(tarball, own) : inClone;
    await tell(`${page}:${line}`, async () => {
      await runUntilServing(text.replace("npm test", ONE_PACKAGE), shell, `${own}.log`);
    });
  }
}

/** A global installation stays in `cwd`, and a member gets free ports. */
async function besideTarball(tarball: string, cwd: string): Promise<Shell> {
  copyFileSync(tarball, join(cwd, basename(tarball)));
  const [client, peer] = [urlOf(await freePort()), urlOf(await freePort())];
  const inherited = environment(process.execPath);
  const env = {
    ...inherited,
    npm_config_prefix: join(cwd, "global"),
    PATH: [join(cwd, "global/bin"), inherited["PATH"]].join(delimiter),
    ETCD_LISTEN_CLIENT_URLS: client,
    ETCD_ADVERTISE_CLIENT_URLS: client,
    ETCD_LISTEN_PEER_URLS: peer,
    ETCD_INITIAL_ADVERTISE_PEER_URLS: peer,
  };
  return { cwd, env };
}

/** The script must succeed, or serve. Then its process group gets Ctrl-C, as from a terminal. Returns its output. */
export async function runUntilServing(script: string, shell: Shell, logFile: string): Promise<string> {
  const { child, exited, output } = spawnLogged(["bash", "-ec", script], logFile, { ...shell, detached: true });
  const hasExited = (): boolean => child.exitCode !== null || child.signalCode !== null;
  try {
    await waitUntil("it ends or serves", WITHIN_MS, () => hasExited() || SERVING.test(output()) || undefined);
    if (hasExited() && child.exitCode !== 0) throw new Error(`it failed:\n${output()}`);
    return output();
  } finally {
    if (!hasExited()) process.kill(-child.pid!, "SIGINT");
    await exited;
  }
}
