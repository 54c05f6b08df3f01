/** `deploy renew` and `deploy revoke`. They use no network, so they also work after every certificate has expired. */
import type { X509Certificate } from "node:crypto";
import { join } from "node:path";
import { type Command, command } from "../ctl/command.ts";
import { usageError } from "../ctl/failure.ts";
import { toggle } from "../ctl/values.ts";
import { days, dir } from "./flags.ts";
import { hasExpired, RENEW_CA } from "./node-chain.ts";
import { ClusterFolder } from "./node-cluster-folder.ts";
import { namesIn } from "./node-files.ts";
import { parseName, SYSTEM_USERS } from "./plan.ts";

export const renew: Command = command({
  name: "renew",
  summary: "renew certificates",
  about:
    "Renews the certificates of the given members, applications, root or backup. Without names, it renews all that are not revoked. The earlier certificates stay valid, and are kept in the folder issued.",
  args: "[names...]",
  flags: {
    newKey: toggle("also replace the private keys"),
    ca: toggle("first renew the CA for ten years, with the same key"),
    days,
    dir,
  },
  examples: ["quorate deploy renew", "quorate deploy renew shop --new-key"],
  async run({ out }, names, flags) {
    const folder = ClusterFolder.existing(flags.dir, out);
    const { certificates } = folder;
    const renewed: { name: string; expires: string; folder: string }[] = [];
    await folder.locked(async () => {
      const plan = folder.plan();
      const chosen = names.length > 0 ? names.map((name) => folder.identity(plan, name)) : folder.identities(plan);
      if (flags.ca) {
        const isRenumbered = await certificates.renewCa(folder.identities(plan));
        out.note("The CA is renewed. Every machine and application needs the new ca.crt.");
        if (isRenumbered)
          out.note(
            "It has a new serial number. If you have signed certificates by hand, first read docs/guides/security.md#renewing-the-ca",
          );
      }
      for (const identity of chosen) {
        const { name } = identity;
        if (names.length === 0 && certificates.isRevoked(identity)) {
          out.note(`${name} is revoked, and was not renewed.`);
          continue;
        }
        const untilMs = await certificates.issue(identity, flags);
        if (untilMs === certificates.ca().untilMs)
          out.note(`Warning: ${name} expires early, together with the CA: ${RENEW_CA}`);
        renewed.push({
          name,
          expires: new Date(untilMs).toISOString().slice(0, 10),
          folder: folder.path(identity.folder),
        });
      }
      await folder.generate(plan);
    });
    if (out.isJson) return out.json({ renewed });
    out.table(["NAME", "EXPIRES", "FOLDER"], renewed.map(Object.values));
    if (renewed.some(({ name }) => name !== "root"))
      out.line("Copy and install the machines' folders again, and give the applications their new files.");
  },
});

export const revoke: Command = command({
  name: "revoke",
  summary: "revoke certificates",
  about:
    "Revokes the certificates of a member, an application, root or backup that are in the cluster's folder. A member refuses them once you have installed its folder again.",
  args: "<name>",
  flags: { oldKeys: toggle("revoke only the certificates of keys that have been replaced"), dir },
  examples: ["quorate deploy revoke shop --old-keys"],
  async run({ out }, [name = ""], { dir, oldKeys }) {
    const folder = ClusterFolder.existing(dir, out);
    const { certificates } = folder;
    await folder.locked(async () => {
      const plan = folder.plan();
      const chosen = certificatesToRevoke(folder, name, oldKeys);
      const revoked = chosen.filter((one) => certificates.canRevoke(one));
      await certificates.revoke(chosen, folder.identities(plan));
      for (const { serialNumber } of chosen.filter((one) => !revoked.includes(one) && !hasExpired(one)))
        out.note(`Warning: another CA has signed ${serialNumber}, which stays valid while members trust that CA.`);
      if (oldKeys)
        out.note(`To avoid an interruption, ${name} must have its new key before other machines get the list.`);
      else if (name === "root" || name === "backup" || plan.members.some((member) => member.name === name))
        out.note(`Warning: this cuts ${name} off. To keep using it, run: quorate deploy renew ${name} --new-key`);
      await folder.generate(plan);
      const count = revoked.length === 1 ? "1 certificate" : `${revoked.length} certificates`;
      const isApplication = ![...SYSTEM_USERS, ...namesIn(folder.path("machines"))].includes(name);
      out.result(
        { serials: revoked.map(({ serialNumber }) => serialNumber) },
        oldKeys
          ? `Revoked ${count} of the old keys of ${name}. Its current key stays valid.`
          : `Revoked ${count} of ${name}.`,
        "This takes effect when you copy and install every member's folder again.",
        "A certificate that this folder lacks stays valid, such as one from a newer copy of the folder.",
        isApplication
          ? `To end the access of every certificate and password of this name, run: quorate user delete ${name}`
          : "To end the access of such a certificate, replace the CA: docs/guides/security.md#replacing-the-ca",
      );
    });
  },
});

function certificatesToRevoke(folder: ClusterFolder, name: string, onlyOldKeys: boolean): X509Certificate[] {
  const { certificates } = folder;
  const plan = folder.plan();
  const identities = folder.identities(plan);
  // A removed member has no identity, but its folder stays.
  const owner = identities.find((one) => one.name === name) ?? { name, folder: join("machines", parseName(name)) };
  const known = certificates.knownOf(owner);
  if (known.length === 0) {
    const names = identities.map((one) => one.name).join(", ");
    throw usageError(
      `this folder has no certificate of ${name}: the names are ${names}\nTo end an application's access anyway, run: quorate user delete ${name}`,
    );
  }
  const chosen = onlyOldKeys ? certificates.issuedForOldKeys(folder.identity(plan, name)) : known;
  if (chosen.length > 0) return chosen;
  throw usageError(`${name} has no old key: first run \`quorate deploy renew ${name} --new-key\``);
}
