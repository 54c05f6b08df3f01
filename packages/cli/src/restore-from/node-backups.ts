/** The two calls of the server's backup port, on the code of `quorate backup restore`. */
import { needsIdentity, openAccess, openBackups, scanHistories, withoutFiles } from "@quorate/backup";
import type { BackupAccess, ClusterPlan, MemberRestore } from "@quorate/server";
import { UNKNOWN_TTL_SECONDS } from "../backup/restore/node-lease-ttls.ts";
import { restoreMember } from "../backup/restore/node-member.ts";
import { Source } from "../backup/restore/node-source.ts";
import { Output } from "../ctl/output.ts";
import { type BackupPoint, choosePoint } from "./choose-point.ts";

export type Log = (level: "info" | "warn", line: string) => void;
type Ids = Pick<ClusterPlan, "id" | "clusterId">;

export async function findLatest({ location, identityFile }: BackupAccess, log: Log): Promise<BackupPoint | undefined> {
  const access = await openAccess(location, { identityFile });
  const scans = await scanHistories(access);
  const histories = scans.map(({ catalog }) => catalog);
  const point = choosePoint(histories, (line) => log("warn", line));
  const chosen = scans.find(({ catalog }) => catalog.history === point?.history);
  // The catalog ends before the damage.
  if (chosen?.damage[0] !== undefined) throw chosen.damage[0];
  if (chosen?.catalog.recipients !== undefined && access.decrypt === undefined)
    throw new Error(`${needsIdentity(location).message}; give it as --restore-identity`);
  return point;
}

export async function restorePlan(request: MemberRestore, log: Log): Promise<Ids> {
  const { plan, cluster, dataDir } = request;
  const out = new LoggedOutput(log);
  const member = { file: "", dataDir, walDir: undefined, cluster, skipHashCheck: false };
  const options = { keepHistory: false, unknownTtl: UNKNOWN_TTL_SECONDS };
  const bumpRevision = plan.startRevision - plan.revision;
  await restoreMember(await sourceOf(request, out), { ...member, ...options, bumpRevision }, out);
  return out.ids!;
}

/** Hides what was saved after the plan was made: members would find different users and TTLs there. */
async function sourceOf({ location, identityFile, plan }: MemberRestore, out: Output): Promise<Source> {
  const catalog = (await openBackups(location, { identityFile })).find(({ history }) => history === plan.history);
  const names = catalog?.snapshots.map(({ name }) => name) ?? [];
  if (catalog === undefined || !names.includes(plan.snapshot)) throw new Error(`${location} lacks ${plan.snapshot}`);
  const pinned = withoutFiles(catalog, names.slice(names.indexOf(plan.snapshot) + 1));
  const source = await Source.of(pinned, { revision: plan.revision, time: undefined }, "all", out);
  return Object.assign(source, { changesToNextSnapshot: () => source.changes() });
}

/** Logs the progress and the warnings. The other notes are advice for a restore by hand. */
class LoggedOutput extends Output {
  ids: Ids | undefined;
  readonly #log: Log;

  constructor(log: Log) {
    const write = (text: unknown): void => log("info", String(text).trim());
    const sink = { isTerminal: false, columns: 0, write, flush: () => Promise.resolve() };
    super(sink, sink, { format: "simple", isHex: false, now: () => performance.now() });
    this.#log = log;
  }

  override note(message: string): void {
    if (message.startsWith("Warning")) this.#log("warn", message);
  }

  override result(json: unknown): void {
    const { memberId, clusterId } = json as { readonly memberId: bigint; readonly clusterId: bigint };
    this.ids = { id: memberId, clusterId };
  }
}
