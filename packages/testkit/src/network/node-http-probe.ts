/** Observes processes under test from outside: one HTTP request, and a condition with a deadline. */
import { type Agent, request as httpRequest, type IncomingHttpHeaders } from "node:http";

export type Reply = { readonly status: number; readonly headers: IncomingHttpHeaders; readonly body: string };

export type RequestOptions = {
  readonly body?: string | Uint8Array;
  readonly agent?: Agent;
  readonly headers?: Readonly<Record<string, string>>;
  /** The request fails if no response arrives in this time. */
  readonly timeoutMs?: number;
};

const DEFAULT_TIMEOUT_MS = 15_000;
const POLL_MS = 15;
const MAX_POLL_MS = 100;

/** One request to a loopback port. Rejects if the connection fails or times out. */
export function request(port: number, method: string, path: string, options: RequestOptions = {}): Promise<Reply> {
  return new Promise((resolve, reject) => {
    const { agent = false, headers = {}, body = "" } = options;
    const outgoing = httpRequest({ host: "127.0.0.1", port, method, path, agent, headers }, (response) => {
      const chunks: Uint8Array[] = [];
      response.on("data", (chunk: Uint8Array) => chunks.push(chunk));
      response.on("error", reject);
      response.on("end", () => {
        clearTimeout(timer);
        resolve({
          status: response.statusCode ?? 0,
          headers: response.headers,
          body: Buffer.concat(chunks).toString("utf8"),
        });
      });
    });
    const timer = setTimeout(
      () => outgoing.destroy(new Error(`${method} ${path}: no answer in time`)),
      options.timeoutMs ?? DEFAULT_TIMEOUT_MS,
    );
    outgoing.on("error", (error) => {
      clearTimeout(timer);
      reject(error);
    });
    outgoing.end(body);
  });
}

/** Polls until `probe` returns a value. Rejects with the message `what` after `withinMs`. */
export async function waitUntil<T>(
  what: string,
  withinMs: number,
  probe: () => T | undefined | Promise<T | undefined>,
): Promise<T> {
  const startMs = performance.now();
  for (;;) {
    const value = await probe();
    if (value !== undefined) return value;
    const waitedMs = performance.now() - startMs;
    if (waitedMs > withinMs) throw new Error(`not within ${withinMs} ms: ${what}`);
    // A probe costs the test and the members CPU time, so a long wait polls less often.
    await new Promise((next) => setTimeout(next, Math.min(POLL_MS + waitedMs / 20, MAX_POLL_MS)));
  }
}
