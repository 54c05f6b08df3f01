/** The `deploy install` command. It never restarts a member, so it can run on all machines at once with no outage. */

import { chmodSync, chownSync, mkdirSync, rmSync, statSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { pathExists } from "@quorate/files";
import { type Command, command } from "../ctl/command.ts";
import { usageError } from "../ctl/failure.ts";
import type { Output } from "../ctl/output.ts";
import { option } from "../ctl/values.ts";
import { driftNotes, localEditWarning } from "./drift.ts";
import { doubtfulSetting, variablesOf } from "./env-file.ts";
import { notEmpty } from "./flags.ts";
import { CLUSTER_STATE, decideJoinOnly } from "./join-only.ts";
import { changedVariables, type Merge, mergeVariables, mergeWhole } from "./merge.ts";
import { CRL } from "./node-certificates.ts";
import { PRIVATE, PUBLIC, readText, requireText, update, write } from "./node-files.ts";
import {
  checkInstallable,
  hasOlderCertificate,
  type InstalledPaths,
  installedPaths,
  type MachineFolder,
  readMachineFolder,
  unitText,
} from "./node-machine-folder.ts";
import {
  type Account,
  checkSystem,
  ensureAccount,
  ensureProgram,
  isOwnAddress,
  runIdOf,
  systemctl,
} from "./node-system.ts";
import { backupPaths } from "./settings.ts";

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
    await checkInstallable(folder, paths);
    if (hasOlderCertificate(folder, paths))
      out.note(
        `Warning: ${folder.name}.crt is older than the certificate that it replaces. If ${dir} is an old copy, install the current folder.`,
      );
    // With a stricter umask, the service could not read its files.
    process.umask(0o022);
    if (root !== undefined) {
      await installFiles(folder, paths, undefined, out);
      return out.result({}, `Installed the files of ${folder.name} below ${root}.`);
    }
    await checkAddress(folder, paths);
    const account = ensureAccount();
    await ensureProgram(account);
    mkdirSync(paths.etc, { recursive: true, mode: 0o700 });
    chownSync(paths.etc, 0, account.gid);
    chmodSync(paths.etc, ETC_MODE);
    const hasChanged = await installFiles(folder, paths, account, out);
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
  account: Account | undefined,
  out: Output,
): Promise<boolean> {
  const { name, pair, crl } = folder;
  const [oldSettings = "", oldUnit] = [readText(paths.settings), unitText(paths)];
  const editable = (path: string, text: string, merge: Merge, mode: number): Promise<void> => {
    mkdirSync(dirname(path), { recursive: true });
    return update({ path, basePath: join(paths.bases, basename(path)), merge, mode }, text, out);
  };
  await editable(join(paths.etc, "ca.crt"), folder.ca, mergeWhole, PUBLIC);
  await installKey(join(paths.etc, `${name}.key`), pair.key, account);
  await write(join(paths.etc, `${name}.crt`), `${pair.cert}\n`, PUBLIC);
  // Write the revocation list after the new certificate, because the list may revoke the old certificate.
  await write(join(paths.etc, CRL), crl, PUBLIC);
  // The settings file is private, because operators add secrets to it, such as the credentials of a bucket.
  await editable(paths.settings, folder.settings, mergeVariables, PRIVATE);
  await editable(paths.unit, folder.unit, mergeWhole, PUBLIC);
  if (folder.service === "quorate") await installJoinOnly(folder, paths, oldSettings === "", out);
  else await installBackupPaths(paths);
  const settings = requireText(paths.settings);
  for (const note of driftNotes(name, paths.settings, {
    before: oldSettings,
    after: settings,
    folder: folder.settings,
  }))
    out.note(note);
  const doubt = doubtfulSetting(settings);
  if (doubt !== undefined) out.note(`Warning: ${paths.settings}: ${doubt}`);
  if (readText(paths.unit) !== folder.unit) out.note(localEditWarning(paths.unit));
  const changed = changedVariables(oldSettings, settings);
  return oldUnit !== unitText(paths) || changed.some((variable) => !FOR_EMPTY_MEMBER.test(variable));
}

/** Also repairs the owner and the mode of a key whose content is unchanged. */
async function installKey(path: string, key: string, account: Account | undefined): Promise<void> {
  const wanted = account === undefined ? PRIVATE : GROUP_READABLE;
  await write(path, key, wanted);
  const { mode, uid, gid } = statSync(path);
  if (account !== undefined && (uid !== 0 || gid !== account.gid)) chownSync(path, 0, account.gid);
  // With --root, it is the operator who lets the service's group read the key, and we must not undo that.
  const readers = wanted & 0o440;
  if ((mode & readers) !== readers || (mode & 0o777 & ~GROUP_READABLE) !== 0) chmodSync(path, wanted);
}

async function installJoinOnly(
  { name, hasClusterStarted }: MachineFolder,
  paths: InstalledPaths,
  isFirst: boolean,
  out: Output,
): Promise<void> {
  const record = join(paths.bases, "join-only");
  const before = { settings: requireText(paths.settings), wasSet: !isFirst && pathExists(record) };
  const { settings, wasSet } = decideJoinOnly(before, unitText(paths), hasClusterStarted);
  // In this order, an interruption never looks as if the operator had removed the setting.
  if (!wasSet) rmSync(record, { force: true });
  if (settings !== before.settings) {
    await write(paths.settings, settings, PRIVATE);
    out.note(
      wasSet
        ? `Without data, ${name} waits to join the existing cluster. If all members are lost, see the end of ${paths.settings}.`
        : `Removed ${CLUSTER_STATE}, so that ETCD_RESTORE_FROM takes effect.`,
    );
  }
  if (wasSet) await write(record, `${CLUSTER_STATE} is not added again while this file exists.\n`, PRIVATE);
}

function installBackupPaths({ unit, settings }: InstalledPaths): Promise<void> {
  mkdirSync(`${unit}.d`, { recursive: true });
  const variables = [...variablesOf(requireText(settings))].map(([name, value]) => [name, asPath(value)] as const);
  return write(`${unit}.d/deploy-paths.conf`, backupPaths(new Map(variables)), PUBLIC);
}

/** Returns the normalized path of an absolute path or a `file:` URL, and any other text unchanged. */
function asPath(value: string): string {
  try {
    return resolve(value.startsWith("/") ? value : fileURLToPath(value));
  } catch {
    return value;
  }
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
