/** Loses a whole cluster, and begins a new one from a backup or from one survivor, whose files may be damaged. */
import { hasCode, messageOf } from "@quorate/base";
import { inspectReplica, recover } from "../../backup/recover.ts";
import { restore } from "../../backup/restore.ts";
import { jsonCodec } from "../../codec.ts";
import type { LogEnd, NewReplica, StoredReplica } from "../../offline.ts";
import type { Host } from "../../ports.ts";
import type { Callers } from "./callers.ts";
import { EventLoop } from "./clock.ts";
import { damage, promisedOn } from "./damage.ts";
import { Fleet, membersOf } from "./fleet.ts";
import { type Command, Journal } from "./journal.ts";
import { INJECTED } from "./simulated-files.ts";
import type { Site } from "./site.ts";

type Beginning = { readonly index: number; readonly state: readonly number[] };

export async function beginAgain(old: Fleet, { backup, commands }: Callers): Promise<Fleet> {
  const { context } = old;
  const held = new Map(old.serving.map(({ id, journal }) => [id, journal.state.length]));
  for (const site of old.sites.values()) {
    site.retire();
    site.repair();
  }
  const usesBackup = backup !== undefined && context.prng.chance(0.7);
  const fleet = new Fleet(context, "second", usesBackup ? context.prng.pick([1, 3]) : 1);
  context.note(usesBackup ? "restore" : "recovery");
  for (const site of fleet.sites.values()) {
    const { index, state } = usesBackup
      ? {
          ...backup,
          ...(await runOffline(fleet, site, (place, host) => restore({ ...place, backup: backup.bytes }, host))),
        }
      : await recoverAny(old, fleet, held);
    fleet.ledger.inherit(
      index,
      state.map((n) => commands.all[n]!),
      membersOf(fleet.founders),
    );
  }
  return fleet;
}

/** The newest of all logs has every acknowledged command. Any other has at least what its replica had applied. */
async function recoverAny(old: Fleet, fleet: Fleet, held: ReadonlyMap<number, number>): Promise<Beginning> {
  const { context, ledger } = old;
  const survivors: (LogEnd & { readonly site: Site })[] = [];
  for (const site of [...old.sites.values()].filter(({ wrongMembers }) => wrongMembers === undefined))
    await inspectReplica(stored(old, site)).then(
      (end) => survivors.push({ ...end, site }),
      (error: unknown) => hasCode(error, "BadOption") || Promise.reject(error),
    );
  survivors.sort((a, b) => b.term - a.term || b.index - a.index);
  const { site } = context.prng.pick(survivors);
  const recovered = await recoverInto(fleet, stored(old, site));
  const count = site === survivors[0]?.site ? ledger.acknowledged : (held.get(site.id) ?? 0);
  if (recovered.state.length < count || !ledger.isPrefix(recovered.state.slice(0, count)))
    context.fail("states", `the recovery from replica ${site.id} lacks commands`);
  for (const survivor of survivors) await checkDamaged(old, survivor.site);
  return recovered;
}

/** A survivor whose log is intact gives all that it held, or an error. */
async function checkDamaged(old: Fleet, site: Site): Promise<void> {
  const { context } = old;
  const recovered = (): Promise<Beginning> => recoverInto(new Fleet(context, "trial", 1), stored(old, site));
  const { lastIndex } = promisedOn(site.disk);
  const whole = await recovered();
  const what = damage(site.disk, site.older, context.prng);
  // A snapshot beyond the log is used, but nothing shows that one is missing.
  if (!what.includes("/snap") || whole.index > lastIndex) return;
  const found = await recovered().catch((error: unknown) =>
    hasCode(error, "Corrupt") ? undefined : Promise.reject(error),
  );
  context.note(found === undefined ? "corrupt survivor" : "rebuilt survivor", what);
  if (found !== undefined && `${found.state}` !== `${whole.state}`)
    context.fail("states", `the recovery from replica ${site.id} gives another state when ${what}`);
}

function stored({ context, name }: Fleet, site: Site): StoredReplica {
  return { id: site.id, cluster: name, storage: site.storageOn(new EventLoop(context.clock)) };
}

function recoverInto(fleet: Fleet, from: StoredReplica): Promise<Beginning> {
  return runOffline(fleet, fleet.sites.get(1)!, async (place, host, loop) => {
    const journal = new Journal({ context: fleet.context, loop, version: 2 });
    const { index } = await recover({ ...place, from, machine: journal.machine, codec: jsonCodec<Command>() }, host);
    return { index, state: journal.state };
  });
}

/** Runs a restore or a recovery, and repeats it if it is interrupted. */
async function runOffline<T>(
  fleet: Fleet,
  site: Site,
  work: (place: NewReplica, host: Host, loop: EventLoop) => Promise<T>,
): Promise<T> {
  const { clock, prng } = fleet.context;
  for (;;) {
    const loop = new EventLoop(clock);
    if (prng.chance(0.3)) site.disk.armPowerLoss(prng.below(40));
    try {
      return await new Promise<T>((resolve, reject) => {
        const storage = site.storageOn(loop, () => reject(new Error(INJECTED)));
        const place = { id: site.id, members: membersOf(fleet.founders), cluster: fleet.name, storage };
        work(place, site.hostOn(loop), loop).then(resolve, reject);
      });
    } catch (error) {
      // The interrupted attempt had made its last write.
      if (messageOf(error).includes("is not empty")) site.disk = site.older.clone();
      else if (!messageOf(error).includes(INJECTED)) throw error;
    } finally {
      loop.isAlive = false;
      site.crash();
    }
  }
}
