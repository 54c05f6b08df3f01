/**
 * Sends requests to the member that served the page. The auth token goes only to that member, and only in the
 * Authorization header. The password is never kept.
 *
 * The command `quorate ui` can also serve the page. It relays the requests to the cluster with its own credentials. The
 * page then sends only the access code that the command has printed.
 */
import { signal } from "@preact/signals";
import { messageOf } from "@quorate/base";
import { type Client, ClientError, classify, createPatientClient, errorOf } from "@quorate/client";
import { isActive } from "./activity.ts";
import { readStored, writeStored } from "./storage.ts";

/** The member's URL, without a final slash. Behind a reverse proxy, the URL includes the proxy's path. */
export const MEMBER_URL: string = new URL("..", location.href).href.slice(0, -1);

const PROBE_URL = `${MEMBER_URL}/v3/cluster/member/list`;
/**
 * This header tells the gateway to identify the user by the token alone. Without it, the gateway refuses a browser
 * whose client certificate has a common name.
 */
const IGNORE_COMMON_NAME = "Quorate-Ignore-Common-Name";
/** This is longer than a member waits for a quorum, so the member's own error arrives first. */
const LOGIN_TIMEOUT_MS = 20_000;

/** The access code is kept in session storage. Unlike a cookie, that is private to one port and one tab. */
const STORED_CODE = "quorate.access-code";

/** Describes the connection of `quorate ui` to the cluster. */
export type Relay = { readonly endpoint: string; readonly hasReports: boolean; readonly user?: string };

/** Set if `quorate ui` served the page, and undefined if a member did. */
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
  /** The auth token. A new login of the same user replaces it, so the client and the views need not be recreated. */
  token: string | undefined;
  readonly client: Client;
  readonly #onRefused: () => void;

  /** `onRefused` is called when the member rejects a request because the token is missing or invalid. */
  constructor(token: string | undefined, onRefused: () => void = () => {}) {
    this.token = token;
    this.#onRefused = onRefused;
    // The client probes its endpoint every few seconds. While the tab is hidden or the login has expired, the page must
    // send nothing, so answer those probes locally.
    this.client = createPatientClient({ endpoints: MEMBER_URL, sync: false }, async (url, init) =>
      url === PROBE_URL && !isActive.peek() ? new Response("{}") : this.#send(url, init),
    );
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

/**
 * Returns the parsed JSON body of a response.
 * @throws ClientError for any failure, as the client's own calls do.
 */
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
