/** `member` and `move-leader`. */
import { idToHex, parseMemberUrl } from "@quorate/base";
import type { Client, Member } from "@quorate/client";
import { quote, shellWord } from "@quorate/flags";
import { type Command, type Context, command } from "../command.ts";
import { Failure, hasCode, usageError } from "../failure.ts";
import { choice, list, option, toggle } from "../values.ts";
import { advertisedUrls, findMember, healthyEndpoint, memberLabel, transferLeadership, via } from "./members.ts";
import { shrink } from "./shrink.ts";

const LAG_TIMEOUT_MS = 2_000;
const PEER_URLS = option("URLS", "where the other members reach it, such as http://10.0.0.4:2380", list);

const listMembers = command({
  name: "list",
  aliases: ["ls"],
  summary: "list the members",
  about: "Lists the members, with the lag of each read replica that responds within 2 seconds.",
  flags: { consistency: choice(["l", "s"], "linearizable, or serializable, which needs no quorum") },
  async run({ connect, out }, _, { consistency }) {
    const db = await connect();
    const members = await db.cluster.members({ serializable: consistency === "s" });
    if (out.isJson) return out.json({ members });
    const showsLag = consistency !== "s" && members.some(({ isReplica }) => isReplica);
    const lags = showsLag ? await replicaLags(db, members) : [];
    const rows = members.map(({ id, name, isLearner, isReplica, peerUrls, clientUrls }, i) => [
      ...[
        idToHex(id),
        name || "-",
        name === "" ? "unstarted" : "started",
        isReplica ? "replica" : isLearner ? "learner" : "voter",
      ],
      ...[peerUrls.join(","), clientUrls.join(",")],
      ...(showsLag ? [`${lags[i] ?? "-"}`] : []),
    ]);
    out.table(["ID", "NAME", "STATUS", "ROLE", "PEER URLS", "CLIENT URLS", ...(showsLag ? ["LAG"] : [])], rows);
  },
});

/** Returns the lag in entries of each member that is a read replica and responds in time. */
async function replicaLags(db: Client, members: readonly Member[]): Promise<(number | undefined)[]> {
  const ask = (endpoint?: string) =>
    db.maintenance.status({ endpoint, timeoutMs: LAG_TIMEOUT_MS }).catch(() => undefined);
  const current = await ask();
  const lagOf = async (member: Member): Promise<number | undefined> => {
    const statuses = member.isReplica ? await Promise.all(advertisedUrls(db, member).map(ask)) : [];
    const own = statuses.find((status) => status?.memberId === member.id);
    return current && own && Math.max(0, current.raftIndex - own.raftAppliedIndex);
  };
  return Promise.all(members.map(lagOf));
}

const add = command({
  name: "add",
  summary: "add a member, and print how to start it",
  about: "Adds a member, and prints the variables to start it with. A voter counts for the quorum before it starts.",
  args: "<name>",
  flags: { peerUrls: PEER_URLS, learner: toggle("add it without a vote; promote it when it has caught up") },
  examples: ["quorate member add m4 --peer-urls http://10.0.0.4:2380 --learner"],
  async run({ connect, out }, [name = ""], { peerUrls, learner }) {
    const urls = checkPeerUrls(peerUrls);
    if (!/^[^=,]+$/.test(name)) throw usageError("the name must not be empty or contain = or a comma");
    const db = await connect();
    if ((await db.cluster.members()).some((member) => member.name === name))
      throw usageError(`there is a member ${quote(name)} already: remove it first, or choose another name`);
    const { member, members } = await db.cluster.add(urls, { learner }).catch(explainRefusal);
    const nameOf = (one: Member): string => (one.id === member.id ? name : one.name || idToHex(one.id));
    const settings = Object.entries({
      name,
      "initial-cluster": members.flatMap((one) => one.peerUrls.map((url) => `${nameOf(one)}=${url}`)).join(","),
      "initial-advertise-peer-urls": urls.join(","),
      "initial-cluster-state": "existing",
    });
    const variables = settings.map(([flag, value]) => [`ETCD_${flag.toUpperCase().replaceAll("-", "_")}`, value]);
    if (out.isJson) return out.json({ member, members, variables: Object.fromEntries(variables) });
    out.line(`Member ${idToHex(member.id)} added${learner ? " as a learner" : ""}`);
    for (const [variable, value] of variables) out.line(`${variable}=${shellWord(value!)}`);
    await out.flush();
    const flags = settings.map(([flag, value]) => `--${flag} ${shellWord(value)}`).join(" ");
    out.note(`\nStart it with an empty data directory, its --listen-* and --advertise-client-urls flags, and those`);
    out.note(`variables or these flags:\n  ${flags}`);
  },
});

const remove = command({
  name: "remove",
  summary: "remove a member for good",
  about: "Removes a member, given by name or id. Its data directory cannot be used again. Asks first on a terminal.",
  args: "<member>",
  flags: { yes: toggle("do not ask", { short: "y" }) },
  run: (context, [word = ""], { yes }) =>
    change(context, word, "removed", async (db, member) => {
      if (!yes) await context.confirm(`Remove ${memberLabel(member)} from the cluster for good?`);
      // Prefer to send the request to another member, because the removed member may stop before it responds.
      await via(db, await healthyEndpoint(db, member.id), (other) => other.cluster.remove(member.id));
    }),
});

const update = command({
  name: "update",
  summary: "change a member's peer URLs",
  args: "<member>",
  flags: { peerUrls: PEER_URLS },
  run(context, [word = ""], { peerUrls }) {
    const urls = checkPeerUrls(peerUrls);
    return change(context, word, "updated", (db, { id }) => db.cluster.update(id, urls));
  },
});

const promote = command({
  name: "promote",
  summary: "make a learner a voter",
  args: "<member>",
  run: (context, [word = ""]) => change(context, word, "promoted", (db, { id }) => db.cluster.promote(id)),
});

export const member: Command = {
  name: "member",
  summary: "list and change members",
  about: "Lists and changes the members. A member is given by its name or its hexadecimal id.",
  commands: [listMembers, add, remove, shrink, update, promote],
};

export const moveLeader: Command = command({
  name: "move-leader",
  summary: "transfer the leadership",
  about: "Makes a voter, given by name or id, the leader. The endpoints need not include the current leader.",
  args: "<member>",
  async run({ connect, out }, [word = ""]) {
    const { from, to } = await transferLeadership(await connect(), word);
    const json = { from: from.id, to: to.id };
    if (from === to) return out.result(json, `${memberLabel(to)} is the leader already`);
    out.result(json, `Leadership transferred from ${memberLabel(from)} to ${memberLabel(to)}`);
  },
});

async function change(
  { connect, out }: Context,
  word: string,
  done: string,
  apply: (db: Client, member: Member) => Promise<void>,
): Promise<void> {
  const db = await connect();
  const found = findMember(await db.cluster.members(), word);
  await apply(db, found).catch(explainRefusal);
  out.result({ id: found.id, name: found.name }, `Member ${memberLabel(found)} ${done}`);
}

function explainRefusal(error: unknown): never {
  if (hasCode(error, "LearnerNotReady"))
    throw new Failure(`${error.message}\nStart it, and wait until \`quorate status\` shows no lag.`);
  throw error;
}

export function checkPeerUrls(urls: readonly string[] = []): readonly string[] {
  if (urls.length === 0) throw usageError("--peer-urls is missing");
  for (const url of urls) {
    const parsed = parseMemberUrl(url);
    if ("problem" in parsed) throw usageError(`--peer-urls: ${parsed.problem}`);
  }
  return urls;
}
