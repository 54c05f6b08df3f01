/**
 * Collects the load reports of all members in two steps. First, the connected member fetches the reports from its
 * peers. This works even behind a port mapping, but not if the user logs in with a certificate or the connected member
 * runs etcd. Second, any missing report is requested directly at its member's client URLs.
 */
import { messageOf } from "@quorate/base";
import { type Client, type ConnectOptions, createClient } from "@quorate/client";
import { type LoadMember, LoadService } from "@quorate/proto";
import { advertisedUrls, type Direct, direct, givenUrls } from "../admin/members.ts";
import { hasCode } from "../failure.ts";

/** This timeout is short, so that a member that hangs does not freeze the screen. */
const DIRECT_TIMEOUT_MS = 2_000;
const ONCE_TIMEOUT_MS = 5_000;
const UNSUPPORTED = "it runs etcd, or an older release of Quorate";

/** Fetches the reports once, over a connection of its own. Returns none if that fails or takes too long. */
export async function fetchLoads(options: ConnectOptions): Promise<LoadMember[]> {
  const db = createClient(options);
  const gatherer = new LoadGatherer(db, 0);
  const loads = await gatherer.gather(AbortSignal.timeout(options.timeoutMs ?? ONCE_TIMEOUT_MS)).catch(() => []);
  await Promise.all([gatherer.close(), db.close({ force: true })]);
  return loads;
}

export class LoadGatherer {
  readonly #db: Client;
  readonly #limit: number;
  readonly #timeoutMs: number;
  /** Direct connections by URL. They are reused, because each new connection would have to log in again. */
  readonly #directs = new Map<string, Direct>();

  constructor(db: Client, limit: number, timeoutMs: number = DIRECT_TIMEOUT_MS) {
    this.#db = db;
    this.#limit = limit;
    this.#timeoutMs = timeoutMs;
  }

  async gather(signal: AbortSignal): Promise<LoadMember[]> {
    const members = await this.#askConnectedMember(signal);
    const urlsOf = ({ clientURLs }: LoadMember): string[] => advertisedUrls(this.#db, { clientUrls: clientURLs });
    const missing = members.filter(({ load }) => load === undefined);
    if (missing.length === 0) return members;
    const given = givenUrls(this.#db);
    const urls = [...new Set([...missing.flatMap(urlsOf), ...(given.length > 1 ? given : [])])];
    const results = await Promise.all(urls.map((url) => this.#askAt(url, signal)));
    const reported = results.flatMap((result) => (typeof result === "string" ? [] : result));
    return members.map((member) => {
      if (member.load !== undefined) return member;
      const own = results[urls.indexOf(urlsOf(member)[0] ?? "")];
      const error = typeof own === "string" ? own : "it does not respond at a client URL of its own";
      const found = reported.find(({ ID, load }) => ID === member.ID && load !== undefined);
      return found ?? { ...member, error: member.error.startsWith("it runs") ? member.error : error };
    });
  }

  async close(): Promise<void> {
    await Promise.all([...this.#directs.values()].map(({ client }) => client.close({ force: true })));
  }

  async #askConnectedMember(signal: AbortSignal): Promise<LoadMember[]> {
    try {
      return (await this.#db.call(LoadService.report, { cluster: true, limit: this.#limit }, { signal })).members;
    } catch (error) {
      if (!hasCode(error, "Unimplemented")) throw error;
    }
    const members = await this.#db.cluster.members({ serializable: true, signal });
    return members
      .map(({ id, name, clientUrls }) => ({ ID: id, name, clientURLs: [...clientUrls], load: undefined, error: "" }))
      .sort((a, b) => a.name.localeCompare(b.name, "en"));
  }

  /** Requests one member's load report. If that fails, it resolves to the error text. */
  async #askAt(url: string, interruption: AbortSignal): Promise<LoadMember[] | string> {
    const connection = this.#directs.getOrInsertComputed(url, () => direct(this.#db, url));
    const { client, down } = connection;
    const options = { signal: AbortSignal.any([down, interruption]), timeoutMs: this.#timeoutMs };
    try {
      return (await client.call(LoadService.report, { cluster: false, limit: this.#limit }, options)).members;
    } catch (error) {
      if (hasCode(error, "Unimplemented")) return UNSUPPORTED;
      if (!down.aborted) return `${url}: ${messageOf(error)}`;
      this.#directs.delete(url);
      await client.close({ force: true });
      return `${url}: ${messageOf(down.reason)}`;
    }
  }
}
