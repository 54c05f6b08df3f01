/**
 * Requests to the member that served the page. The token is sent only in the Authorization header, and only to that
 * member. The password is never kept. If `quorate ui` served the page, it stands in for the member and has the login;
 * the page has only its access code.
 */
import { signal } from "@preact/signals";
import { messageOf } from "@quorate/base";
import { type Client, ClientError, classify, createClient, errorOf } from "@quorate/client";
import { isActive } from "./activity.ts";
import { readStored, writeStored } from "./storage.ts";

/** The member's address, with the path of a reverse proxy and without a final slash. */
export const MEMBER_URL: string = new URL("..", location.href).href.slice(0, -1);

const PROBE_URL = `${MEMBER_URL}/v3/cluster/member/list`;
/** Without it, the gateway refuses a browser whose client certificate has a name. Only the token names the user. */
const IGNORE_COMMON_NAME = "Quorate-Ignore-Common-Name";
/** Longer than a member waits for a quorum. */
const LOGIN_TIMEOUT_MS = 20_000;

/** Session storage belongs to one port, unlike a cookie, and to one tab. */
const STORED_CODE = "quorate.access-code";

/** What `quorate ui` says of its connection. */
export type Relay = { readonly endpoint: string; readonly hasReports: boolean; readonly user?: string };

/** Undefined if a member served the page. */
export const relay = signal<Relay | undefined>(undefined);

let accessCode = readStored("sessionStorage", STORED_CODE);

export function setAccessCode(code: string | undefined): void {
  accessCode = code;
  writeStored("sessionStorage", STORED_CODE, code);
}

export function withAccessCode(given?: HeadersInit): Headers {
  const headers = new Headers(given);
  if (accessCode !== undefined) headers.set("Quorate-Access-Code", accessCode);
  return headers;
}

export class Connection {
  /** Replaced by a new login of the same user, so that the client and the views that use it can stay. */
  token: string | undefined;
  readonly client: Client;
  readonly #onRefused: () => void;

  /** `onRefused`: the member needs a token, or another one. */
  constructor(token: string | undefined, onRefused: () => void = () => {}) {
    this.token = token;
    this.#onRefused = onRefused;
    this.client = createClient({
      endpoints: MEMBER_URL,
      sync: false,
      // The client probes its endpoint every few seconds. An inactive page answers that itself, and so stays silent.
      fetch: async (url, init) => (url === PROBE_URL && !isActive.peek() ? new Response("{}") : this.#send(url, init)),
    });
  }

  async #send(url: string, init: RequestInit): Promise<Response> {
    const { token } = this;
    const headers = withAccessCode(init.headers);
    headers.set(IGNORE_COMMON_NAME, "true");
    if (token !== undefined) headers.set("Authorization", token);
    const response = await fetch(url, { ...init, headers });
    const isRefused = !response.ok && (await failureOf(response.clone())).code === "Unauthenticated";
    if (isRefused && token === this.token) this.#onRefused();
    return response;
  }
}

/** Resolves to a token. Fails at once, instead of after a timeout, if the member has no leader. */
export async function authenticate(name: string, password: string): Promise<string> {
  const response = fetch(`${MEMBER_URL}/v3/auth/authenticate`, {
    method: "POST",
    headers: { "Content-Type": "application/json", "Grpc-Metadata-Hasleader": "true", [IGNORE_COMMON_NAME]: "true" },
    body: JSON.stringify({ name, password }),
    signal: AbortSignal.timeout(LOGIN_TIMEOUT_MS),
    // A redirect could carry the password to another host.
    redirect: "manual",
  });
  return (await jsonOf<{ token: string }>(response)).token;
}

/** @throws ClientError, as the client's own calls do. */
export async function jsonOf<T>(pending: Promise<Response>): Promise<T> {
  try {
    const response = await pending;
    if (!response.ok) throw await failureOf(response);
    return await response.json();
  } catch (error) {
    if (error instanceof ClientError) throw error;
    const isTimeout = error instanceof DOMException && error.name === "TimeoutError";
    throw new ClientError(isTimeout ? "Timeout" : "Unavailable", messageOf(error), { cause: error });
  }
}

async function failureOf(response: Response): Promise<ClientError> {
  const status = errorOf(response.status, await response.text());
  return new ClientError(classify("", status).code, status.message);
}
