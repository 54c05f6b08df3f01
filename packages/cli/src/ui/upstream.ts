/**
 * The connection from `quorate ui` to the cluster. The dashboard expects a single member whose revision never
 * decreases, so all requests go to the same endpoint for as long as it responds.
 */
import { type Client, ClientError } from "@quorate/client";
import { DashboardService } from "@quorate/proto";

/** What the dashboard needs to know about the member that serves its requests. */
export type MemberFacts = {
  readonly endpoint: string;
  readonly hasLeader: boolean;
  /** Whether the member has the report service that the dashboard's Cluster and Raft views need. etcd does not. */
  readonly hasReports: boolean;
  /** The logged-in user's name. Undefined if auth is disabled or the name is unknown. */
  readonly user: string | undefined;
};

const TIMEOUT = { timeoutMs: 3_000 } as const;

export class Upstream {
  readonly #cluster: Client;
  readonly #name: string | undefined;
  readonly #members = new Map<string, Client>();
  readonly #hasReports = new Map<string, boolean>();
  #url: string;
  #isAuthEnabled: boolean | undefined;

  /**
   * @param cluster a client with all endpoints, which this object closes.
   * @param name the name of that client's user.
   */
  constructor(cluster: Client, name: string | undefined) {
    this.#cluster = cluster;
    this.#name = name;
    this.#url = cluster.endpoints[0]!.url;
  }

  /** A client that is connected only to the endpoint in use. If that endpoint is not ready, another is chosen. */
  get member(): Client {
    const ready = this.#cluster.endpoints.filter(({ state, isLearner }) => state === "ready" && !isLearner);
    if (!ready.some(({ url }) => url === this.#url)) this.#url = ready[0]?.url ?? this.#url;
    return this.#members.getOrInsertComputed(this.#url, () => this.#cluster.at(this.#url));
  }

  /**
   * @throws ClientError if the member does not respond.
   */
  async facts(): Promise<MemberFacts> {
    const { member } = this;
    const endpoint = this.#url;
    const hasLeader = await member.maintenance.status(TIMEOUT).then(({ leader }) => Boolean(leader), ifDenied(true));
    const hasReports = this.#hasReports.get(endpoint) ?? (await servesReports(member));
    this.#hasReports.set(endpoint, hasReports);
    const user = hasLeader || this.#isAuthEnabled !== undefined ? await this.user() : undefined;
    return { endpoint, hasLeader, hasReports, user };
  }

  /**
   * Returns the user's name if auth is enabled. AuthStatus goes through the raft log, so its first answer is cached.
   * @throws ClientError
   */
  async user(): Promise<string | undefined> {
    try {
      this.#isAuthEnabled ??= await this.member.auth.status(TIMEOUT).then(({ enabled }) => enabled, ifDenied(true));
    } catch (error) {
      // Tolerate a lost quorum, because that is when the dashboard is needed most.
      if (!(error instanceof ClientError) || !["Unavailable", "Timeout"].includes(error.code)) throw error;
    }
    return this.#isAuthEnabled === true ? this.#name : undefined;
  }

  async close(): Promise<void> {
    await Promise.all([this.#cluster, ...this.#members.values()].map((client) => client.close({ force: true })));
  }
}

/**
 * Returns a `catch` handler that turns "permission denied" into `value`. Some etcd versions allow only root to call
 * Status and AuthStatus.
 */
function ifDenied<T>(value: T): (error: unknown) => T {
  return (error) => {
    if (error instanceof ClientError && error.code === "PermissionDenied") return value;
    throw error;
  };
}

async function servesReports(member: Client): Promise<boolean> {
  try {
    await member.call(DashboardService.report, {}, TIMEOUT);
    return true;
  } catch (error) {
    if (!(error instanceof ClientError) || error.code === "Unavailable") throw error;
    return error.code !== "Unimplemented";
  }
}
