/** The `deploy install` command. It never restarts a member, so it can run on all machines at once with no outage. */
import { chmodSync, chownSync, mkdirSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { type Command, command } from "../ctl/command.ts";
import { usageError } from "../ctl/failure.ts";
import type { Output } from "../ctl/output.ts";
import { option } from "../ctl/values.ts";
import { notEmpty } from "./flags.ts";
import { changedVariables, type Merge, mergeVariables, mergeWhole, variablesOf } from "./merge.ts";
import { CRL } from "./node-certificates.ts";
import { PRIVATE, PUBLIC, readText, requireText, update, write } from "./node-files.ts";
import {
  checkInstallable,
  type InstalledPaths,
  installedPaths,
  type MachineFolder,
  readMachineFolder,
} from "./node-machine-folder.ts";
import { checkSystem, ensureAccount, ensureProgram, isOwnAddress, runIdOf, systemctl } from "./node-system.ts";
import { JOIN_ONLY } from "./settings.ts";

/** With the set-group-ID bit, a new key belongs to the service's group from the moment that it is created. */
const ETC_MODE = 0o2750;
const GROUP_READABLE = 0o640;
/** A member reads these settings only when it starts without data, so a change needs no restart. */
const FOR_EMPTY_MEMBER = /^ETCD_(INITIAL_CLUSTER|JOIN|REPLACE|RESTORE)/;

export const install: Command = command({
  name: "install",
  summary: "install a machine's folder, and start its service",
  about:
    "Creates the system user quorate, links the program into /usr/local/bin, and installs the folder's certificate, settings and unit. It then starts the member or the backup, without waiting. Run it as root, and again whenever the folder has changed. It keeps your edits, and never restarts a running member.",
  args: "<folder>",
  flags: { root: option("DIR", "only write the files, below DIR instead of /", notEmpty) },
  examples: ["quorate deploy install m1"],
  async run({ out }, [dir = ""], { root }) {
    if (root === undefined) checkSystem();
    const folder = readMachineFolder(resolve(dir));
    const paths = installedPaths(root ?? "/", folder);
    checkInstallable(folder, paths);
    // With a stricter umask, the service could not read its files.
    process.umask(0o022);
    if (root !== undefined) {
      await installFiles(folder, paths, PRIVATE, out);
      return out.result({}, `Installed the files of ${folder.name} below ${root}.`);
    }
    await checkAddress(folder, paths);
    const account = ensureAccount();
    await ensureProgram(account);
    mkdirSync(paths.etc, { recursive: true, mode: 0o700 });
    chownSync(paths.etc, 0, account.gid);
    chmodSync(paths.etc, ETC_MODE);
    const hasChanged = await installFiles(folder, paths, GROUP_READABLE, out);
    out.result({ service: folder.service }, `Installed ${folder.name}. ${await start(folder, paths, hasChanged)}`);
  },
});

/** Catches a folder that was copied to the wrong machine. An address that was installed before is not checked again. */
async function checkAddress({ dir, service, settings }: MachineFolder, { bases }: InstalledPaths): Promise<void> {
  const variable = service === "quorate" ? "ETCD_LISTEN_PEER_URLS" : "METRICS_ADDRESS";
  if (!changedVariables(readText(join(bases, service)) ?? "", settings).includes(variable)) return;
  const [, ipv6, ipv4] =
    /^(?:https?:\/\/)?(?:\[(.*?)\]|([\d.]+)):/.exec(variablesOf(settings).get(variable) ?? "") ?? [];
  const address = ipv6 ?? ipv4;
  if (address === undefined || (await isOwnAddress(address))) return;
  const listeners = service === "quorate" ? "the ETCD_LISTEN_ settings" : variable;
  throw usageError(
    `${dir} is for the machine ${address}, but this machine does not have that address\nBehind NAT, use 0.0.0.0 in ${listeners} of ${service}.env.`,
  );
}

/** Returns whether a running service needs a restart to use the new files. */
async function installFiles(
  folder: MachineFolder,
  paths: InstalledPaths,
  keyMode: number,
  out: Output,
): Promise<boolean> {
  const { name, pair, crl } = folder;
  const [oldSettings = "", oldUnit] = [readText(paths.settings), readText(paths.unit)];
  const editable = (path: string, text: string, merge: Merge, mode: number): Promise<void> => {
    mkdirSync(dirname(path), { recursive: true });
    return update({ path, basePath: join(paths.bases, basename(path)), merge, mode }, text, out);
  };
  // A machine that is added to an existing cluster may only join it. Without this rule, replacing all machines would
  // create an empty cluster without auth. To restore a backup, the operator must remove the JOIN_ONLY setting. So the
  // setting is written only once and is not part of the generated text, where a later install could bring it back.
  if (oldSettings === "" && folder.hasClusterStarted) {
    mkdirSync(dirname(paths.settings), { recursive: true });
    await write(paths.settings, folder.settings + JOIN_ONLY, PRIVATE);
    out.note(`${name} waits to join the existing cluster. If all members are lost, see the end of ${paths.settings}.`);
  }
  await editable(join(paths.etc, "ca.crt"), folder.ca, mergeWhole, PUBLIC);
  await write(join(paths.etc, `${name}.key`), pair.key, keyMode);
  await write(join(paths.etc, `${name}.crt`), `${pair.cert}\n`, PUBLIC);
  // Write the revocation list after the new certificate, because the list may revoke the old certificate.
  await write(join(paths.etc, CRL), crl, PUBLIC);
  // The settings file is private, because operators add secrets to it, such as the credentials of a bucket.
  await editable(paths.settings, folder.settings, mergeVariables, PRIVATE);
  await editable(paths.unit, folder.unit, mergeWhole, PUBLIC);
  const changed = changedVariables(oldSettings, requireText(paths.settings));
  return oldUnit !== readText(paths.unit) || changed.some((variable) => !FOR_EMPTY_MEMBER.test(variable));
}

/** Enables and starts the service, and returns a sentence about its state. */
async function start({ service }: MachineFolder, { bases }: InstalledPaths, hasChanged: boolean): Promise<string> {
  systemctl("daemon-reload");
  systemctl("enable", service);
  const runId = runIdOf(service);
  if (runId === undefined) {
    systemctl("start", "--no-block", service);
    return `The service is starting, and \`sudo journalctl -u ${service}\` shows its log.`;
  }
  // Remember that the running process has outdated settings, by saving its systemd invocation ID in a file. A restart
  // changes the ID. Until then, every later install asks for the restart again.
  const outdated = join(bases, `${service}.outdated`);
  if (hasChanged) await write(outdated, runId, PRIVATE);
  if (readText(outdated) !== runId) return "The service is running, and needs no restart.";
  if (service === "quorate")
    return "To apply the new settings, run `sudo systemctl restart quorate` on one member at a time.";
  systemctl("restart", "--no-block", service);
  return "The service is restarting with its new settings.";
}
