/** `member shrink` removes the highest-numbered members one at a time. `@quorate/control` chooses each step. */
import { idToHex, messageOf } from "@quorate/base";
import type { Client, Member } from "@quorate/client";
import {
  describeNeighbour,
  type MemberSet,
  nextShrinkStep,
  type ShrinkView,
  shrinkViewOf,
  surplusOf,
} from "@quorate/control";
import { type Command, type Context, command } from "../command.ts";
import { ConnectFailure, EXIT, Failure, failureOf, hasCode, usageError } from "../failure.ts";
import type { Output } from "../output.ts";
import { toggle, whole } from "../values.ts";
import { givenUrls, locate, memberLabel, transferLeadership, via } from "./members.ts";

/**
 * A removal is retried up to this many times. The cluster refuses removals during an election, and also until its
 * members have been connected for five seconds.
 */
const MAX_FAILURES = 10;
const PAUSE_MS = 1_000;
/** Matches the connection errors which mean that no server answered. Other errors may come from a running member. */
const NO_ANSWER =
  /\bE(CONNREFUSED|NOTFOUND|AI_AGAIN|HOSTUNREACH|HOSTDOWN|NETUNREACH|TIMEDOUT|NOENT)\b|^no response|^lookup /;
const UNUSABLE = "A member answers but cannot be used, so the cluster may be running. No member was removed.";

export const shrink: Command = command({
  name: "shrink",
  summary: "remove the highest of numbered members",
  about:
    "Keeps SIZE of the members NAME-0, NAME-1 and so on, and removes those with higher numbers, one at a time. It moves " +
    "the leadership first. Unless all that stay are healthy voters, it exits with 1. Running it again is safe.",
  args: "<name> <size>",
  flags: {
    yes: toggle("do not ask", { short: "y" }),
    ifAvailable: toggle("succeed without a change if no member with a quorum responds"),
    replicas: toggle("remove only read replicas; SIZE may be 0, and those that stay may be down"),
  },
  examples: ["quorate member shrink quorate 3", "quorate member shrink quorate-replica 0 --replicas"],
  async run(context, [name = "", size = ""], { yes, ifAvailable, replicas }) {
    const set = { name, size: whole(size, "the size"), ofReplicas: replicas };
    if (set.size === 0 && !replicas) throw usageError("the size must be at least 1");
    const surplus = surplusOf(set, await listMembers(context, ifAvailable));
    if (surplus.length === 0) return context.out.result({ removed: [] }, "No member removed");
    const labels = surplus.map(memberLabel).join(", ");
    if (!yes) await context.confirm(`Remove ${labels} from the cluster for good?`);
    await removeSurplus(await context.connect(), set, context.out);
    context.out.result({ removed: surplus }, `Removed ${labels}`);
  },
});

async function listMembers({ connect, out }: Context, mayBeUnavailable: boolean): Promise<Member[]> {
  try {
    return await ownMembers(await connect());
  } catch (error) {
    if (!mayBeUnavailable || failureOf(error).exitCode !== EXIT.unavailable) throw error;
    if (hasAnswered(error)) throw new Failure(`${messageOf(error)}\n${UNUSABLE}`);
    out.note(messageOf(error));
    return [];
  }
}

async function ownMembers(db: Client): Promise<Member[]> {
  const members = await db.cluster.members();
  const peerUrls = members.flatMap((member) => member.peerUrls);
  const neighbour = describeNeighbour(givenUrls(db), peerUrls);
  if (neighbour !== undefined) throw new Failure(neighbour, EXIT.unavailable);
  return members;
}

function hasAnswered(error: unknown): boolean {
  if (error instanceof ConnectFailure) return error.problems.some((problem) => !NO_ANSWER.test(problem));
  return hasCode(error, "Overloaded") || hasCode(error, "ClusterMismatch");
}

async function removeSurplus(db: Client, set: MemberSet, out: Output): Promise<void> {
  for (let failures = 0; ;) {
    try {
      const step = nextShrinkStep(set, await observe(db));
      if (step.kind === "done") return;
      if (step.kind === "refuse") throw new Failure(`${step.reason}; see \`quorate status\``, EXIT.no);
      if (step.kind === "transfer") await transferLeadership(db, idToHex(step.to.id));
      else {
        out.note(`Removing ${memberLabel(step.member)}`);
        await via(db, (await locate(db, step.through)).url, (client) => client.cluster.remove(step.member.id));
        failures = 0;
      }
    } catch (error) {
      // A change that failed may still have been applied, so the next attempt reads the member list again.
      if (hasCode(error, "PermissionDenied") || ++failures > MAX_FAILURES) throw error;
      out.note(messageOf(error));
      await new Promise((resume) => setTimeout(resume, PAUSE_MS));
    }
  }
}

async function observe(db: Client): Promise<ShrinkView<Member>> {
  const members = await ownMembers(db);
  // Read replicas are not asked, because an unreachable replica would delay every step.
  const asked = members.filter(({ isReplica }) => !isReplica);
  const located = await Promise.all(asked.map((member) => locate(db, member).catch(() => undefined)));
  const statuses = located.flatMap((one) => one?.status ?? []);
  const view = shrinkViewOf(members, statuses);
  if (view === undefined) throw new Failure("the leader does not respond", EXIT.unavailable);
  return view;
}
