/** `deploy init` and `deploy member`, which update cluster.json and the machines' folders. They use no network. */
import { pathExists } from "@quorate/files";
import { type Command, command } from "../ctl/command.ts";
import { Failure, usageError } from "../ctl/failure.ts";
import type { Output } from "../ctl/output.ts";
import { option, toggle } from "../ctl/values.ts";
import { movedAdvice } from "./drift.ts";
import { days, dir } from "./flags.ts";
import { RENEW_CA } from "./node-chain.ts";
import { ClusterFolder } from "./node-cluster-folder.ts";
import {
  checkPlan,
  hostPort,
  lastingAddresses,
  type Member,
  type Plan,
  parseAddress,
  parseMembers,
  parseName,
  parsePort,
  planText,
} from "./plan.ts";

const DEFAULT_PORTS = { client: 2379, peer: 2380, metrics: 2381 };
const UPDATE_OTHERS = [
  "Copy and install the other machines' folders again, including admin, so that they get the new member list.",
  "Source env.sh again, and update Prometheus and your applications' endpoints.",
];

export const init: Command = command({
  name: "init",
  summary: "write a CA, and a folder for each machine",
  about:
    "Writes a CA, and a folder for each machine with its certificate, settings and systemd unit. A member is NAME=ADDRESS, with an IP address or a host name. Further addresses for its certificate can follow after commas. Without members, it updates the files of an existing folder. It keeps all keys and edits.",
  args: "[members...]",
  flags: {
    admin: option("ADDRESS", "the address of the machine that runs the backup", parseAddress),
    clientPort: option("PORT", "default 2379", parsePort),
    peerPort: option("PORT", "default 2380", parsePort),
    metricsPort: option("PORT", "default 2381", parsePort),
    days,
    dir,
  },
  examples: ["quorate deploy init m1=10.0.0.1 m2=10.0.0.2 m3=10.0.0.3 --admin 10.0.0.9"],
  async run({ out }, words, flags) {
    const folder = new ClusterFolder(flags.dir, out);
    const stored = folder.exists ? folder.plan() : undefined;
    const members = words.length > 0 ? parseMembers(words) : (stored?.members ?? []);
    const { client, peer, metrics } = stored?.ports ?? DEFAULT_PORTS;
    const ports = {
      client: flags.clientPort ?? client,
      peer: flags.peerPort ?? peer,
      metrics: flags.metricsPort ?? metrics,
    };
    const plan = checkPlan({ members, admin: flags.admin ?? stored?.admin ?? "", ports });
    if (plan.admin === "") throw usageError("give the address of the machine that runs the backup, with --admin");
    await folder.locked(async () => {
      if (!folder.exists) await folder.certificates.createCa();
      else if (planText({ ...folder.plan(), admin: plan.admin }) !== planText(plan))
        throw usageError(
          `${folder.dir} has other members or ports. Change a member with \`quorate deploy member\`, or give another --dir for a new cluster`,
        );
      await folder.savePlan(plan);
      await folder.generate(plan, flags);
    });
    checkCertificates(folder, plan, out);
    const rows = [
      ...members.map(({ name, addresses }) => [name, addresses[0]] as const),
      ["admin", plan.admin] as const,
    ];
    const machines = rows.map(([name, address]) => ({ address, folder: folder.path("machines", name) }));
    if (out.isJson) return out.json({ machines });
    out.table(["MACHINE", "FOLDER"], machines.map(Object.values));
    out.line("Copy each folder to its machine, and run `quorate deploy install FOLDER` there as root.");
    if (stored === undefined) out.line("Then run `quorate deploy auth` here.");
  },
});

/** Only an expired CA is an error. Other problems can be temporary, while the operator supplies certificates. */
function checkCertificates(folder: ClusterFolder, plan: Plan, out: Output): void {
  const problems = folder.identities(plan).map((identity) => folder.certificates.problemOf(identity));
  const expiredCa = problems.slice(0, plan.members.length).find((problem) => problem?.endsWith(RENEW_CA));
  if (expiredCa !== undefined) throw new Failure(expiredCa);
  for (const problem of new Set(problems)) if (problem !== undefined) out.note(`Warning: ${problem}`);
}

export const member: Command = command({
  name: "member",
  summary: "prepare a further member, or replace a machine",
  about:
    "Writes the folder of the member NAME=ADDRESS, and updates the member list in all other folders. The member joins the cluster when you install its folder.",
  args: "<member>",
  flags: {
    replace: toggle("an existing member moves to this address, and gets a new key"),
    replica: toggle("the new member is a read replica"),
    remove: toggle("delete NAME from the member list, after `quorate member remove`"),
    days,
    dir,
  },
  examples: ["quorate deploy member m4=10.0.0.4", "quorate deploy member m3=10.0.0.5 --replace"],
  async run({ out }, [word = ""], flags) {
    if (flags.remove && (flags.replace || flags.replica))
      throw usageError("--remove does not go with --replace or --replica");
    const folder = ClusterFolder.existing(flags.dir, out);
    await folder.locked(async () => {
      if (flags.remove) {
        await removeMember(folder, parseName(word));
        return out.result(
          {},
          `${word} is no longer in the member list. The running cluster was not changed.`,
          ...UPDATE_OTHERS,
        );
      }
      const [given, ...others] = parseMembers([word], flags.replica);
      if (others.length > 0) throw usageError("give one member at a time");
      await setMember(folder, given!, flags, out);
      const path = folder.path("machines", given!.name);
      out.result({ folder: path }, `Copy ${path} to ${given!.addresses[0]}, and install it there.`, ...UPDATE_OTHERS);
    });
  },
});

async function setMember(
  folder: ClusterFolder,
  given: Member,
  { replace, days }: { readonly replace: boolean; readonly days: number | undefined },
  out: Output,
): Promise<void> {
  const { name } = given;
  const { certificates } = folder;
  const before = folder.plan();
  const old = before.members.find((one) => one.name === name);
  const hasMoved = old !== undefined && old.addresses[0] !== given.addresses[0];
  folder.checkNameIsFree("machines", name);
  if (replace && old === undefined) throw usageError(`there is no member ${name} to replace`);
  if (hasMoved && !replace)
    throw usageError(`${name} has the address ${old.addresses[0]}: add --replace if a new machine takes its place`);
  if (given.isReplica && old?.isReplica === false) throw usageError(`${name} is a voter, and cannot become a replica`);
  // A certificate that the operator has supplied for the new machine cannot be given further addresses.
  const needsCertificate =
    replace && !certificates.isSupplied({ ...folder.identity(before, name), addresses: given.addresses });
  const kept = needsCertificate ? lastingAddresses(before, old!).filter((one) => !given.addresses.includes(one)) : [];
  const addresses = [...given.addresses, ...kept] as const;
  const members = old
    ? before.members.map((one) => (one === old ? { ...old, addresses } : one))
    : [...before.members, given];
  const plan = checkPlan({ ...before, members });
  const identity = folder.identity(plan, name);
  const newKey = certificates.isRevoked(identity) || needsCertificate;
  // Issue the certificate before saving cluster.json, so that the file never lists a member without a certificate.
  if (newKey) await certificates.issue(identity, { days, newKey });
  else await certificates.ensure(identity, { days });
  await folder.savePlan(plan);
  await folder.generate(plan);
  const dropped = old?.addresses.slice(1).filter((one) => !addresses.includes(one)) ?? [];
  if (kept.length > 0) out.note(`${name} keeps ${kept.join(", ")} in its certificate.`);
  if (dropped.length > 0) out.note(`Warning: ${name} no longer has ${dropped.join(", ")} among its addresses.`);
  if (hasMoved) out.note(movedAdvice(name, `https://${hostPort(addresses[0], plan.ports.peer)}`));
}

async function removeMember(folder: ClusterFolder, name: string): Promise<void> {
  const before = folder.plan();
  const plan: Plan = checkPlan({ ...before, members: before.members.filter((one) => one.name !== name) });
  // The folder of a removed member stays, so repeating the removal is no error.
  if (plan.members.length === before.members.length && !pathExists(folder.path("machines", name)))
    throw usageError(`there is no member ${name}`);
  await folder.savePlan(plan);
  await folder.generate(plan);
}
