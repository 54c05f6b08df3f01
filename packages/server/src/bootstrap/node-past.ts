/**
 * Asks the members that run what they know of a member's past, before it takes part. Where nobody answers, as in a cluster that is new or was down
 * as a whole, there is nothing to ask; a host that is not there costs half a second at the most.
 */
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { idToHex, StartError } from "@quorate/base";
import { type ClusterMember, parseMembers } from "@quorate/machine";
import type { DataDir } from "@quorate/storage";
import type { OpenedMember } from "../member/node-open-member.ts";
import type { PeerClient, PeerReply } from "../peers/node-peer-client.ts";
import { Newcomer, type NewcomerDeps } from "./newcomer.ts";
import { hasSnapshots } from "./node-data-checks.ts";

import { forgotten, type Position, PROMISES_PATH, parseTestimony, type Testimony } from "./promises.ts";

/** A host that does not take a connection by then is not there. */
const CONNECT_MS = 500;
/** Who took it may be busy. etcd gives a second for the whole. */
const ANSWER_MS = 2_000;

export type PastDeps = { readonly client: PeerClient; readonly id: bigint; readonly others: readonly ClusterMember[] };

/**
 * Refuses a member that begins with nothing although it had started before: what it promised is lost, and it must not promise anew under the
 * same id. etcd asks whether it had told its client URLs; that it had voted or stored something is enough here. @param isFounder it makes the first
 * entries of the log by itself. @throws StartError `Forgetful`.
 */
export async function refuseStartedBefore(deps: PastDeps, isFounder: boolean): Promise<void> {
  const nothing: Position = { id: deps.id, term: 0, vote: 0n, lastIndex: 0, voters: [] };
  const [isPublished, testimonies] = await Promise.all([isKnownToServe(deps), testimoniesOf(deps)]);
  if (isPublished || forgotten(nothing, testimonies) !== undefined) throw startedBefore(deps.id);
  if (isFounder && areRestored(testimonies)) throw notRestored();
}

/**
 * True where the log holds nothing of any leader: the first members at most, which each makes by itself in term 1. Such a member has never told its
 * client URLs, for it learns the cluster's version before.
 */
export function isNewcomer({ start: { log } }: OpenedMember): boolean {
  return log.term(log.lastIndex()) <= 1;
}

/** Refuses a member with a log that holds less than it had promised, out of an old copy for example. @throws StartError `Forgetful`. */
export async function refuseForgetful(deps: PastDeps, opened: OpenedMember, root: string): Promise<void> {
  const { log, confState } = opened.start;
  const { term, vote } = log.initialState().hardState;
  const own = { id: deps.id, term, vote, lastIndex: log.lastIndex(), voters: confState.voters };
  const known = isNewcomer(opened) ? isKnownToServe(deps) : false;
  const what = forgotten(own, await testimoniesOf(deps));
  if (await known) throw startedBefore(deps.id);
  if (what === undefined) return;
  throw new StartError(
    "Forgetful",
    `${root} is older than this member's last state: ${what}; an old copy must not take part, because what it forgot could be lost to all: ` +
      "put the newest state back, or remove this member from the cluster, delete its data directory, and add it again",
  );
}

/** For a member that `isNewcomer`. */
export function newcomerOf(
  deps: PastDeps,
  { start: { log } }: OpenedMember,
  end: Pick<NewcomerDeps, "isBlank" | "onFault">,
): Newcomer {
  // Its own entries are there once it runs; one that joins has none before it is sent some.
  const isFounder = (): boolean => log.firstIndex() === 1 && log.lastIndex() > 0;
  const faultFor = async (id: bigint): Promise<StartError | undefined> => {
    const one = { ...deps, others: deps.others.filter((other) => other.id === id) };
    if (await isKnownToServe(one)) return startedBefore(deps.id);
    return isFounder() && areRestored(await testimoniesOf(one)) ? notRestored() : undefined;
  };
  return new Newcomer({ ...end, faultFor });
}

function areRestored(testimonies: ReadonlyMap<bigint, Testimony>): boolean {
  return [...testimonies.values()].some(({ isRestored }) => isRestored);
}

/** The first entries are the same in both logs, so raft would never notice. */
function notRestored(): StartError {
  return new StartError(
    "Forgetful",
    "the other members were restored from a snapshot, and this one begins without its data: restore its data directory from the same file",
  );
}

/** Takes away what a first start has made, so that the next one is a first one again, and is refused again. */
export function undoFirstStart(dir: DataDir): void {
  // A restored member's first start made none of it.
  if (hasSnapshots(dir)) return;
  // The directory of the log may be somebody's volume.
  for (const name of readdirSync(dir.wal)) if (name.endsWith(".wal")) rmSync(join(dir.wal, name));
  for (const path of [dir.snap, join(dir.root, "member/backend")]) rmSync(path, { recursive: true, force: true });
}

/** True if a member that runs lists this one with client URLs: it served before. */
async function isKnownToServe(deps: PastDeps): Promise<boolean> {
  const replies = await askAll(deps, "/members");
  return [...replies.values()].some((reply) =>
    (parseMembers(textOf(reply)) ?? []).some(({ id, clientUrls }) => id === deps.id && clientUrls.length > 0),
  );
}

function startedBefore(id: bigint): StartError {
  return new StartError(
    "Forgetful",
    `member ${idToHex(id)} has already been bootstrapped: it had started before, and its data is gone, with all that it promised to the others; ` +
      "remove it from the cluster, and add it again with --initial-cluster-state=existing",
  );
}

async function testimoniesOf(deps: PastDeps): Promise<Map<bigint, Testimony>> {
  const testimonies = new Map<bigint, Testimony>();
  for (const [id, reply] of await askAll(deps, `${PROMISES_PATH}${idToHex(deps.id)}`)) {
    const testimony = parseTestimony(textOf(reply));
    if (testimony !== undefined) testimonies.set(id, testimony);
  }
  return testimonies;
}

/** The good answers of all others, asked at once, each at the first of its URLs that answers. */
async function askAll({ client, others, id: own }: PastDeps, path: string): Promise<Map<bigint, PeerReply>> {
  const replies = new Map<bigint, PeerReply>();
  const askOne = async ({ id, peerUrls }: ClusterMember): Promise<void> => {
    for (const url of peerUrls) {
      const reply = await client.ask({ method: "GET", url, path, connectMs: CONNECT_MS, timeoutMs: ANSWER_MS });
      if (reply?.status !== 200) continue;
      replies.set(id, reply);
      return;
    }
  };
  await Promise.all(others.filter(({ id }) => id !== own).map(askOne));
  return replies;
}

function textOf({ body }: PeerReply): string {
  return new TextDecoder().decode(body);
}
