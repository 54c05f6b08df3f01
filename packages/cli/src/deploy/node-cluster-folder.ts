/**
 * A cluster's folder on the admin machine. It holds cluster.json (the machines and ports), the CA, and a folder for
 * each machine and application. Everything but the keys is generated from cluster.json, so an interrupted command can
 * simply be run again.
 */

import { readFileSync } from "node:fs";
import { homedir } from "node:os";
import { join, resolve } from "node:path";
import { hasCode } from "@quorate/base";
import { pathExists } from "@quorate/files";
import { quote } from "@quorate/flags";
import { lockDataDir } from "@quorate/storage";
import { certificatesIn } from "@quorate/tls";
import { Failure, usageError } from "../ctl/failure.ts";
import type { Output } from "../ctl/output.ts";
import { doubtfulSetting, lostSetting } from "./env-file.ts";
import { type Merge, mergeVariables, mergeWhole } from "./merge.ts";
import { Certificates, CRL, type Identity, type IssueOptions } from "./node-certificates.ts";
import { namesIn, PRIVATE, PUBLIC, readText, requireText, update, write } from "./node-files.ts";
import { ARCHIVE_LINK, archiveFolder, PACKAGE } from "./node-program.ts";
import { MEMBER_USER, membersLackingAddresses, type Plan, parseName, parsePlan, planText } from "./plan.ts";
import {
  adminShell,
  backupSettings,
  backupUnit,
  memberSettings,
  memberUnit,
  prometheusConfig,
  STARTED,
} from "./settings.ts";

const PLAN = "cluster.json";
/** The operator may create this file, with settings for all members, including those that are added later. */
const SHARED_SETTINGS = "members.env";
const STARTED_TEXT = "The cluster has started, so a newly installed member must not form an empty cluster.\n";
/**
 * Certificates get staggered lifetimes, so that they do not all expire at once. Applications cycle through this many
 * different lifetimes. Without the cycle, every new application would get an ever longer lifetime.
 */
const APPLICATION_RANKS = 4;

export class ClusterFolder {
  readonly dir: string;
  readonly certificates: Certificates;
  readonly #out: Output;

  constructor(dir: string | undefined, out: Output) {
    this.dir = resolve(dir ?? join(homedir(), "quorate-cluster"));
    this.certificates = new Certificates(this.dir);
    this.#out = out;
  }

  static existing(dir: string | undefined, out: Output): ClusterFolder {
    const folder = new ClusterFolder(dir, out);
    if (folder.exists) return folder;
    throw usageError(
      `${folder.dir} has no ${PLAN}: run this as the user who ran \`quorate deploy init\`, or give that folder with --dir`,
    );
  }

  get exists(): boolean {
    return pathExists(this.path(PLAN));
  }

  path(...parts: string[]): string {
    return join(this.dir, ...parts);
  }

  plan(): Plan {
    return parsePlan(requireText(this.path(PLAN)), this.path(PLAN));
  }

  async markStarted(): Promise<void> {
    await write(this.path(STARTED), STARTED_TEXT, PUBLIC);
    await this.generate(this.plan());
  }

  savePlan(plan: Plan): Promise<void> {
    for (const { name, addresses } of membersLackingAddresses(plan))
      this.#out.note(
        `Warning: peers will refuse ${name} unless it has both an IPv4 and an IPv6 address. Add the other one: quorate deploy member ${name}=${addresses.join(",")},ADDRESS`,
      );
    return write(this.path(PLAN), planText(plan), PUBLIC);
  }

  /** Runs `work` with the folder locked, because two concurrent commands could lose a key or a revocation. */
  async locked(work: () => Promise<void>): Promise<void> {
    const lock = await lockDataDir(this.dir).catch((error: unknown) => {
      throw hasCode(error, "Locked") ? new Failure(`another command is using ${this.dir}: try again`) : error;
    });
    try {
      await work();
    } finally {
      await lock.release();
    }
  }

  /**
   * Lists the owners of all certificates, and ranks them in the order of expiry. The members come first, because expiry
   * alerts cover only the members' certificates. An alert thus fires before any certificate expires.
   */
  identities(plan: Plan, applications: readonly string[] = this.applications()): Identity[] {
    const client = (name: string, folder: string, offset: number): Identity => {
      return { name, commonName: name, addresses: [], folder, rank: plan.members.length + offset };
    };
    const application = (name: string, i: number): Identity => {
      const identity = client(parseName(name), join("apps", name), 2 + (i % APPLICATION_RANKS));
      return this.certificates.lacksCommonName(identity) ? { ...identity, commonName: undefined } : identity;
    };
    return [
      ...plan.members.map(({ name, addresses }, rank) => {
        return { name, commonName: MEMBER_USER, addresses, folder: join("machines", name), rank };
      }),
      client("backup", join("machines", "admin"), 0),
      client("root", ".", 1),
      ...applications.map(application),
    ];
  }

  identity(plan: Plan, name: string): Identity {
    const all = this.identities(plan);
    const found = all.find((identity) => identity.name === name);
    if (found !== undefined) return found;
    throw usageError(`there is no certificate ${quote(name)}: the names are ${all.map((one) => one.name).join(", ")}`);
  }

  applications(): string[] {
    return namesIn(this.path("apps")).filter((name) => pathExists(this.path("apps", name, `${name}.crt`)));
  }

  /** Throws if another member or application has this name, because certificates are renewed and revoked by name. */
  checkNameIsFree(kind: "machines" | "apps", name: string): void {
    for (const other of ["machines", "apps"]) {
      const taken = namesIn(this.path(other)).find((one) => one.toLowerCase() === name.toLowerCase());
      if (taken !== undefined && (other !== kind || taken !== name))
        throw usageError(`the name ${name} is already used by ${this.path(other, taken)}`);
    }
  }

  /** Brings all generated files up to date with the plan, the CA and the revocation list. */
  async generate(plan: Plan, options: IssueOptions = {}): Promise<void> {
    // Copy only the certificates from ca.crt. Some tools also store the CA's private key in that file.
    const cas = `${certificatesIn(requireText(this.path("ca.crt"))).join("\n")}\n`;
    for (const identity of this.identities(plan)) {
      await this.certificates.ensure(identity, options);
      if (identity.folder !== ".") await this.#update(join(identity.folder, "ca.crt"), cas);
    }
    const crl = readFileSync(this.path(CRL));
    const unit = requireText(join(PACKAGE, "contrib/quorate.service"));
    const shared = this.#sharedSettings();
    const suffix = shared ? `\n# From ${SHARED_SETTINGS}\n${shared}\n` : "";
    for (const member of plan.members) {
      const folder = join("machines", member.name);
      await this.#update(join(folder, "quorate.env"), memberSettings(plan, member) + suffix, mergeVariables, PRIVATE);
      await this.#update(join(folder, "quorate.service"), memberUnit(unit));
      await write(this.path(folder, CRL), crl, PUBLIC);
      if (pathExists(this.path(STARTED))) await write(this.path(folder, STARTED), STARTED_TEXT, PUBLIC);
    }
    // The backup service does not read the revocation list, but `deploy install` needs it to refuse a revoked key.
    await write(this.path("machines/admin", CRL), crl, PUBLIC);
    await this.#update("machines/admin/quorate-backup.env", backupSettings(plan), mergeVariables, PRIVATE);
    await this.#update("machines/admin/quorate-backup.service", backupUnit(unit));
    await this.#update("env.sh", adminShell(plan, this.dir), mergeVariables, PRIVATE);
    const rules = join(archiveFolder() === undefined ? PACKAGE : ARCHIVE_LINK, "contrib/prometheus/alerts.yaml");
    await this.#update("prometheus.yml", prometheusConfig(plan, rules));
  }

  /** A faulty line gets only a warning here, because it must not hold up a revocation. */
  #sharedSettings(): string {
    const text = readText(this.path(SHARED_SETTINGS)) ?? "";
    const problem = lostSetting(text) ?? doubtfulSetting(text);
    if (problem !== undefined) this.#out.note(`Warning: ${this.path(SHARED_SETTINGS)}: ${problem}`);
    // A blank line after a backslash ends the value, so it must stay.
    return text.trim() + (/\\\n[ \t]*\n\s*$/.test(text) ? "\n" : "");
  }

  #update(file: string, text: string, merge: Merge = mergeWhole, mode = PUBLIC): Promise<void> {
    return update({ path: this.path(file), basePath: this.path(".generated", file), mode, merge }, text, this.#out);
  }
}
