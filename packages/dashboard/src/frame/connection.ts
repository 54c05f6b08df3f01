/**
 * Requests to the member that served the page. The token is sent only in the Authorization header, and only to that
 * member. The password is never kept.
 */
import { messageOf } from "@quorate/base";
import { type Client, ClientError, classify, createClient, errorOf } from "@quorate/client";
import { isActive, needsLogin } from "./activity.ts";

/** The member's address, with the path of a reverse proxy and without a final slash. */
export const MEMBER_URL: string = new URL("..", location.href).href.slice(0, -1);

const PROBE_URL = `${MEMBER_URL}/v3/cluster/member/list`;
/** Longer than a member waits for its peers or for a quorum. */
const TIMEOUT_MS = 20_000;

export class Connection {
  /** Replaced by a new login of the same user, so that the client and the views that use it can stay. */
  token: string | undefined;
  readonly client: Client;

  constructor(token: string | undefined) {
    this.token = token;
    this.client = createClient({
      endpoints: MEMBER_URL,
      sync: false,
      // The client probes its endpoint every few seconds. An inactive page answers that itself, and so stays silent.
      fetch: async (url, init) => (url === PROBE_URL && !isActive.peek() ? new Response("{}") : this.#send(url, init)),
    });
  }

  fetch(path: string, init: RequestInit = {}): Promise<Response> {
    return this.#send(MEMBER_URL + path, init);
  }

  post<T>(path: string, body: object, signal?: AbortSignal): Promise<T> {
    return jsonOf(this.fetch(path, postOf(body, signal)));
  }

  async #send(url: string, init: RequestInit): Promise<Response> {
    const { token } = this;
    const headers = new Headers(init.headers);
    if (token !== undefined) headers.set("Authorization", token);
    const response = await fetch(url, { redirect: "manual", ...init, headers });
    const isRefused = !response.ok && (await failureOf(response.clone())).code === "Unauthenticated";
    if (isRefused && token === this.token) needsLogin.value = true;
    return response;
  }
}

/** Resolves to a token. Fails at once, instead of after a timeout, if the member has no leader. */
export async function authenticate(name: string, password: string): Promise<string> {
  const init = postOf({ name, password }, undefined, { "Grpc-Metadata-Hasleader": "true" });
  return (await jsonOf<{ token: string }>(fetch(`${MEMBER_URL}/v3/auth/authenticate`, init))).token;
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

/** Without a signal of the caller, the request has a timeout. */
function postOf(body: object, signal: AbortSignal | undefined, headers: Record<string, string> = {}): RequestInit {
  return {
    method: "POST",
    headers: { "Content-Type": "application/json", ...headers },
    body: JSON.stringify(body),
    signal: signal ?? AbortSignal.timeout(TIMEOUT_MS),
    redirect: "manual",
  };
}

async function failureOf(response: Response): Promise<ClientError> {
  const status = errorOf(response.status, await response.text());
  return new ClientError(classify("", status).code, status.message);
}
