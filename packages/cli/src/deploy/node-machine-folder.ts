/**
 * Reads a machine's folder, and checks that it is safe to install. A mistake would take effect immediately, because a
 * running member reloads its certificates. The folder of another cluster could cut the member off from its peers, and
 * an old copy of the right folder could undo a revocation.
 */

import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { pathExists } from "@quorate/files";
import { type KeyPair, parseCertificates, serialOf } from "@quorate/tls";
import { usageError } from "../ctl/failure.ts";
import { lostSetting, variablesOf } from "./env-file.ts";
import { changedVariables, type Merge, mergeVariables, mergeWhole } from "./merge.ts";
import { CRL } from "./node-certificates.ts";
import { chainProblem } from "./node-chain.ts";
import { namesIn, readRevoked, readText, requirePair, requireText } from "./node-files.ts";
import { roleProblem } from "./node-roles.ts";
import { parseName } from "./plan.ts";
import { ETC, STARTED } from "./settings.ts";

export type MachineFolder = {
  readonly dir: string;
  readonly service: "quorate" | "quorate-backup";
  /** The member's name, or "backup". */
  readonly name: string;
  readonly settings: string;
  readonly unit: string;
  readonly ca: string;
  readonly pair: KeyPair;
  readonly crl: Uint8Array;
  readonly hasClusterStarted: boolean;
};

export type InstalledPaths = Readonly<Record<"etc" | "bases" | "settings" | "unit", string>>;

export function installedPaths(root: string, { service }: MachineFolder): InstalledPaths {
  return {
    etc: join(root, ETC),
    bases: join(root, ETC, ".installed"),
    settings: join(root, "etc/default", service),
    unit: join(root, "etc/systemd/system", `${service}.service`),
  };
}

export function readMachineFolder(dir: string): MachineFolder {
  const service = (["quorate", "quorate-backup"] as const).find((one) => pathExists(join(dir, `${one}.env`)));
  if (service === undefined)
    throw usageError(
      `${dir} is not a machine's folder: \`quorate deploy init\` writes those to quorate-cluster/machines`,
    );
  const settings = requireText(join(dir, `${service}.env`));
  const name = service === "quorate" ? parseName(variablesOf(settings).get("ETCD_NAME") ?? "") : "backup";
  return {
    dir,
    service,
    name,
    settings,
    unit: requireText(join(dir, `${service}.service`)),
    ca: requireText(join(dir, "ca.crt")),
    pair: requirePair(join(dir, name)),
    crl: readFileSync(join(dir, CRL)),
    hasClusterStarted: pathExists(join(dir, STARTED)),
  };
}

/** Returns the text of the installed unit and its drop-ins. */
export function unitText({ unit }: InstalledPaths): string {
  const dropIns = namesIn(`${unit}.d`).filter((file) => file.endsWith(".conf"));
  return [unit, ...dropIns.map((file) => join(`${unit}.d`, file))].map(readText).join("\n");
}

export async function checkInstallable(folder: MachineFolder, paths: InstalledPaths): Promise<void> {
  const problem =
    caProblem(folder, paths) ??
    syntaxProblem(folder, paths) ??
    settingsProblem(folder, paths) ??
    trustProblem(folder, paths) ??
    revocationProblem(folder, paths) ??
    (await handshakeProblem(folder, paths));
  if (problem !== undefined) throw usageError(`${problem}\nNothing was changed.`);
}

/**
 * Detects the folder of another cluster. Even during a CA rotation, the old and new ca.crt have a CA in common. The
 * file that was last installed counts too, because the current one may have been overwritten by mistake.
 */
function caProblem({ dir, ca }: MachineFolder, { etc, bases }: InstalledPaths): string | undefined {
  const casIn = (folder: string): X509Certificate[] => parseCertificates(readText(join(folder, "ca.crt")) ?? "");
  const [installed, given] = [casIn(etc), parseCertificates(ca)];
  if (given.length === 0) return `${join(dir, "ca.crt")} holds no certificate`;
  const isGiven = (one: X509Certificate): boolean => given.some(({ publicKey }) => publicKey.equals(one.publicKey));
  if (installed.length === 0 || [...installed, ...casIn(bases)].some(isGiven)) return undefined;
  return `${dir} belongs to another cluster: its CA is not in ${join(etc, "ca.crt")}`;
}

function settingsProblem({ dir, service, name, settings }: MachineFolder, paths: InstalledPaths): string | undefined {
  const installed = readText(paths.settings) ?? "";
  const variables = variablesOf(installed);
  const installedName = variables.get("ETCD_NAME") ?? name;
  if (installedName !== name) return `${dir} is for ${name}, but ${paths.settings} says that this is ${installedName}`;
  if (pathExists(join(paths.bases, service))) return undefined;
  const given = variablesOf(settings);
  const conflicts = changedVariables(installed, settings).filter((one) => variables.has(one) && given.has(one));
  if (conflicts.length === 0) return undefined;
  return `${paths.settings} was written by hand, and differs in ${conflicts.join(", ")}: edit the folder's ${service}.env to match, or move that file away`;
}

function syntaxProblem({ dir, service, settings }: MachineFolder, paths: InstalledPaths): string | undefined {
  const file = join(dir, `${service}.env`);
  const inFolder = lostSetting(settings);
  if (inFolder !== undefined)
    return `${file}: ${inFolder}\nIf members.env has that setting, copy all of its lines from there instead.`;
  if (!pathExists(paths.settings)) return undefined;
  // Unlike the folder's file, the installed one reaches systemd with its line ends and byte order mark unchanged.
  const installed = readFileSync(paths.settings, "utf8");
  if (installed.includes("\\\r"))
    return `${paths.settings} has CRLF after a backslash, where systemd ends the value: save it with LF`;
  if (/^\ufeff[ \t]*\w/.test(installed))
    return `${paths.settings} has a byte order mark, for which systemd ignores the first line: save it without one`;
  const remaining = lostSetting(afterInstall(paths.settings, paths.bases, settings, mergeVariables));
  if (remaining === undefined) return undefined;
  const problem = lostSetting(requireText(paths.settings)) ?? remaining;
  return `${paths.settings}: ${problem}\nIf ${file} has that setting, copy all of its lines from there instead.`;
}

/** Checks the certificate against the CAs that the machine will have, which are its own if they were edited there. */
function trustProblem({ name, pair, ca }: MachineFolder, { etc, bases }: InstalledPaths): string | undefined {
  const path = join(etc, "ca.crt");
  const text = afterInstall(path, bases, ca, mergeWhole);
  const problem = chainProblem(`${name}.crt`, pair.cert, text);
  if (problem === undefined) return undefined;
  const advice =
    text === ca ? "Then copy the folder again." : `You have edited ${path}: remove it to use the folder's.`;
  return `${problem}\n${advice}`;
}

function handshakeProblem(folder: MachineFolder, paths: InstalledPaths): Promise<string | undefined> {
  return roleProblem({
    ...folder,
    ca: afterInstall(join(paths.etc, "ca.crt"), paths.bases, folder.ca, mergeWhole),
    variables: variablesOf(afterInstall(paths.settings, paths.bases, folder.settings, mergeVariables)),
    units: `${folder.unit}\n${unitText(paths)}`,
  });
}

/** Returns the text that a file will have, with the edits that were made on this machine. */
function afterInstall(path: string, bases: string, next: string, merge: Merge): string {
  return merge({ base: readText(join(bases, basename(path))), current: readText(path) ?? next, next }).text;
}

/** An older certificate is not refused, because the operator may want to undo a renewal. */
export function hasOlderCertificate({ name, pair }: MachineFolder, { etc }: InstalledPaths): boolean {
  const [installed] = parseCertificates(readText(join(etc, `${name}.crt`)) ?? "");
  if (installed === undefined) return false;
  const given = new X509Certificate(pair.cert);
  const gain = (date: "validFrom" | "validTo"): number => Date.parse(given[date]) - Date.parse(installed[date]);
  return (gain("validFrom") || gain("validTo")) < 0;
}

function revocationProblem({ dir, name, pair }: MachineFolder, { etc }: InstalledPaths): string | undefined {
  const { serialNumber } = new X509Certificate(pair.cert);
  const revoked = readRevoked(join(dir, CRL));
  if (revoked.has(serialOf(serialNumber)))
    return `${name}.crt is revoked: run \`quorate deploy renew ${name} --new-key\`, and copy the folder again`;
  if ([...readRevoked(join(etc, CRL))].some((serial) => !revoked.has(serial)))
    return `${dir} is an old copy, which lacks a revocation of ${join(etc, CRL)}: copy the folder again\nIf you have restored the cluster's folder, see docs/reference/deployment.md#a-lost-admin-machine`;
  return undefined;
}
