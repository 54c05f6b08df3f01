/** `deploy renew` and `deploy revoke`. They use no network, so they also work after every certificate has expired. */
import { type Command, command } from "../ctl/command.ts";
import { usageError } from "../ctl/failure.ts";
import { toggle } from "../ctl/values.ts";
import { days, dir } from "./flags.ts";
import { ClusterFolder } from "./node-cluster-folder.ts";
import { namesIn } from "./node-files.ts";

export const renew: Command = command({
  name: "renew",
  summary: "renew certificates",
  about:
    "Renews the certificates of the given members, applications, root or backup. Without names, it renews all that are not revoked. The earlier certificates stay valid, and are kept in the folder issued.",
  args: "[names...]",
  flags: { newKey: toggle("also replace the private keys"), days, dir },
  examples: ["quorate deploy renew", "quorate deploy renew shop --new-key"],
  async run({ out }, names, flags) {
    const folder = ClusterFolder.existing(flags.dir, out);
    const { certificates } = folder;
    const renewed: { name: string; expires: string; folder: string }[] = [];
    await folder.locked(async () => {
      const plan = folder.plan();
      const chosen = names.length > 0 ? names.map((name) => folder.identity(plan, name)) : folder.identities(plan);
      for (const identity of chosen) {
        const { name } = identity;
        if (names.length === 0 && certificates.isRevoked(identity)) {
          out.note(`${name} is revoked, and was not renewed.`);
          continue;
        }
        const untilMs = await certificates.issue(identity, flags);
        if (untilMs === certificates.ca().untilMs) out.note(`Warning: ${name} expires early, together with the CA.`);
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
    "Revokes all certificates of a member, an application, root or backup. A member refuses them once you have installed its folder again.",
  args: "<name>",
  flags: { oldKeys: toggle("revoke only the certificates of keys that have been replaced"), dir },
  examples: ["quorate deploy revoke shop --old-keys"],
  async run({ out }, [name = ""], { dir, oldKeys }) {
    const folder = ClusterFolder.existing(dir, out);
    const { certificates } = folder;
    await folder.locked(async () => {
      const plan = folder.plan();
      const names = namesIn(folder.path("issued"));
      if (!names.includes(name))
        throw usageError(`no certificate was issued to ${name}: the names are ${names.join(", ")}`);
      const chosen = oldKeys ? certificates.issuedForOldKeys(folder.identity(plan, name)) : certificates.issuedTo(name);
      if (chosen.length === 0)
        throw usageError(`${name} has no old key: first run \`quorate deploy renew ${name} --new-key\``);
      await certificates.revoke(chosen);
      if (oldKeys)
        out.note(`To avoid an interruption, ${name} must have its new key before other machines get the list.`);
      else if (name === "root" || name === "backup" || plan.members.some((member) => member.name === name))
        out.note(`Warning: this cuts ${name} off. To keep using it, run: quorate deploy renew ${name} --new-key`);
      await folder.generate(plan);
      out.result(
        { serials: chosen.map(({ serialNumber }) => serialNumber) },
        oldKeys ? `Revoked the old keys of ${name}. Its current key stays valid.` : `Revoked all keys of ${name}.`,
        "This takes effect when you copy and install every member's folder again.",
      );
    });
  },
});
