/** The `lease` commands. They print the same lines as etcdctl, because scripts parse the lease ID from them. */
import { type Command, command } from "../command.ts";
import { EXIT, Failure, hasCode } from "../failure.ts";
import { jsonBytes, shown } from "../text.ts";
import { leaseId, seconds, toggle } from "../values.ts";
import { leaseText } from "./entries.ts";
import { holdUntilInterrupted } from "./hold.ts";

const grant = command({
  name: "grant",
  summary: "create a lease",
  about: "Creates a lease that expires after a number of seconds, unless it is renewed.",
  args: "<ttl>",
  examples: ["quorate lease grant 60"],
  async run({ connect, out }, [given = ""]) {
    const wanted = seconds(given, "the TTL");
    const { lease, ttl } = await (await connect()).leases.grant(wanted);
    out.result({ lease, ttl }, `lease ${leaseText(lease)} granted with TTL(${ttl}s)`);
  },
});

const revoke = command({
  name: "revoke",
  summary: "end a lease and delete its keys",
  args: "<id>",
  async run({ connect, out }, [id = ""]) {
    const lease = leaseId(id, "the lease");
    if (!(await (await connect()).leases.revoke(lease))) throw noSuchLease(lease);
    out.result({ lease }, `lease ${leaseText(lease)} revoked`);
  },
});

const timeToLive = command({
  name: "timetolive",
  aliases: ["ttl"],
  summary: "print the time that a lease has left",
  args: "<id>",
  flags: { keys: toggle("also print its keys") },
  async run({ connect, out }, [id = ""], flags) {
    const lease = leaseId(id, "the lease");
    const info = await (await connect()).leases.get(lease, flags);
    if (info === undefined) throw noSuchLease(lease);
    const { ttl, grantedTtl, keyBytes } = info;
    const keys = flags.keys ? `, attached keys([${keyBytes.map(shown).join(" ")}])` : "";
    out.result(
      { lease, ttl, grantedTtl, keys: flags.keys ? keyBytes.map(jsonBytes) : undefined },
      `lease ${leaseText(lease)} granted with TTL(${grantedTtl}s), remaining(${ttl}s)${keys}`,
    );
  },
});

const list = command({
  name: "list",
  aliases: ["ls"],
  summary: "print the ids of all leases",
  async run({ connect, out }) {
    const leases = await (await connect()).leases.list();
    for (const lease of leases) out.result({ lease }, leaseText(lease));
    if (leases.length === 0 && out.isTerminal) out.note("There are no leases.");
  },
});

const keepAlive = command({
  name: "keep-alive",
  summary: "renew a lease until Ctrl-C",
  args: "<id>",
  flags: { once: toggle("renew it once, and exit") },
  async run(context, [id = ""], { once }) {
    const lease = leaseId(id, "the lease");
    const db = await context.connect({ follow: !once });
    const session = await db.session({ lease }).catch((error: unknown) => {
      throw hasCode(error, "LeaseNotFound") ? noSuchLease(lease) : error;
    });
    try {
      const interruption = context.interruption();
      const { ttl } = session;
      context.out.result({ lease, ttl }, `lease ${leaseText(lease)} keepalived with TTL(${ttl})`);
      if (!once) await holdUntilInterrupted("lease", session.signal, interruption);
    } finally {
      // Detach the session, because closing the client would otherwise revoke the lease.
      session.detach();
    }
  },
});

export const lease: Command = {
  name: "lease",
  summary: "manage expiring keys",
  about: "A lease deletes the keys that are attached to it (put --lease) when it expires or is revoked.",
  commands: [grant, revoke, timeToLive, list, keepAlive],
};

function noSuchLease(id: bigint): Failure {
  return new Failure(`there is no lease ${leaseText(id)}: it may have expired`, EXIT.no);
}
