/** Looks at a cluster as a client does: finds its members, asks all of them at once, and changes nothing. */
import { idToHex } from "@quorate/base";
import { type MemberUrl, parseUrls } from "@quorate/flags";
import { Metadata, NO_METADATA } from "@quorate/grpc";
import { MaintenanceService, type Member, newStatusRequest } from "@quorate/proto";
import type { CheckRequest, Connection, User } from "./command.ts";
import { compareData } from "./node-compare-data.ts";
import { MemberCalls } from "./node-member-calls.ts";
import { alarmsAt, downgradeAt, type Greeted, listMembers, login, NOT_ALLOWED, viewOf } from "./node-questions.ts";
import type { Answer, ClusterView, MemberView, UsersView } from "./observations.ts";

/** @throws where nothing can be found out, with a line for each endpoint. */
export async function lookAtCluster({
  endpoints,
  connection,
  user,
}: Pick<CheckRequest, "endpoints" | "connection" | "user">): Promise<ClusterView> {
  const token = user === undefined ? undefined : await login(endpoints, connection, user);
  const look = new Look(connection, token === undefined ? NO_METADATA : Metadata.of([["token", token]]));
  try {
    const cluster = await look.at(endpoints);
    return { ...cluster, users: usersOf(cluster.members, user, token) };
  } finally {
    look.end();
  }
}

class Look {
  readonly #connection: Connection;
  readonly #metadata: Metadata;
  readonly #opened: MemberCalls[] = [];

  constructor(connection: Connection, metadata: Metadata) {
    this.#connection = connection;
    this.#metadata = metadata;
  }

  end(): void {
    for (const calls of this.#opened) calls.close();
  }

  async at(endpoints: readonly MemberUrl[]): Promise<Omit<ClusterView, "users">> {
    const [first, ...others] = await this.#greetAll(endpoints);
    const members = await listMembers(first.calls);
    const found = await Promise.all(members.map((member) => this.#find(member, [first, ...others])));
    const views = await Promise.all(members.map((member, i) => viewOf(member, found[i]!)));
    const [alarms, downgrade] = await Promise.all([alarmsAt(first.calls), downgradeAt(first)]);
    const present = found.flatMap((one) => ("value" in one ? [one.value.calls] : []));
    return { members: views, alarms, downgrade, data: await compareData(present) };
  }

  /** Those that answer, which are of one cluster. @throws */
  async #greetAll(endpoints: readonly MemberUrl[]): Promise<readonly [Greeted, ...Greeted[]]> {
    const answers = await Promise.all(endpoints.map((url) => this.#greet(url)));
    const [first, ...others] = answers.flatMap((answer) => ("value" in answer ? [answer.value] : []));
    const faults = answers.flatMap((answer) => ("fault" in answer ? [answer.fault] : []));
    if (first === undefined) {
      if (faults.some((fault) => NOT_ALLOWED.test(fault))) {
        throw new Error("this cluster has users, and shows itself to root only: add --user root:PASSWORD");
      }
      throw new Error(`nobody answers\n${faults.map((fault, i) => `${endpoints[i]?.text}: ${fault}`).join("\n")}`);
    }
    const clusters = new Set([first, ...others].map(({ status }) => status.header?.clusterId ?? 0n));
    if (clusters.size === 1) return [first, ...others];
    throw new Error(`the endpoints belong to different clusters: ${Array.from(clusters, idToHex).join(", ")}`);
  }

  async #greet(url: MemberUrl): Promise<Answer<Greeted>> {
    const calls = new MemberCalls(url, this.#connection, this.#metadata);
    this.#opened.push(calls);
    const status = await calls.ask(MaintenanceService.status, newStatusRequest());
    return "value" in status ? { value: { calls, status: status.value } } : status;
  }

  /** Where it was named, or else at the first of its own URLs that answers. */
  async #find(member: Member, greeted: readonly Greeted[]): Promise<Answer<Greeted>> {
    const known = greeted.find(({ status }) => status.header?.memberId === member.ID);
    if (known !== undefined) return { value: known };
    const faults: string[] = [];
    for (const text of member.clientURLs) {
      const urls = parseUrls(text);
      const url = "value" in urls ? urls.value[0] : undefined;
      if (url === undefined || url.socket !== undefined) {
        faults.push(`${text} leads nowhere from here`);
        continue;
      }
      const answer = await this.#greet(url);
      if ("value" in answer && answer.value.status.header?.memberId === member.ID) return answer;
      faults.push(`${text}: ${"fault" in answer ? answer.fault : "another member answers there"}`);
    }
    return { fault: faults.join("; ") || "it has no client URL" };
  }
}

/** A signed token has three parts. */
function usersOf(members: readonly MemberView[], user: User | undefined, token: string | undefined): UsersView {
  if (user !== undefined && token !== undefined) {
    return { kind: "known", name: user.name, tokens: token.split(".").length === 3 ? "signed" : "simple" };
  }
  const reads = members.flatMap(({ seen }) => ("value" in seen ? [seen.value.read] : []));
  return { kind: reads.some((read) => "value" in read && read.value === "refused") ? "stranger" : "off" };
}
