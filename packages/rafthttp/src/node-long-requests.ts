/**
 * Implements both sides of an inquiry, in which a sender asks whether the receiver still has a long request, such as a
 * snapshot. `lost-requests.ts` explains why inquiries are needed.
 *
 * A long request carries a random ID in a header. The inquiry is a GET of /quorate/requests/<ID>. The receiver responds
 * with 204 if it still has the request, and with 410 otherwise.
 */
import { randomUUID } from "node:crypto";
import type { ClientRequest, RequestListener } from "node:http";
import { type InquiryResult, RequestWatchdog } from "./lost-requests.ts";
import type { Dialer } from "./node-request.ts";

const ID_HEADER = "x-quorate-request";
const INQUIRY_PATH = "/quorate/requests/";
const INQUIRY_TIMEOUT_MS = 10_000;

/**
 * Wraps a server's request listener, so that the server tracks long requests and responds to inquiries about them.
 */
export function withInquiries(listener: RequestListener): RequestListener {
  /** The IDs of the long requests in progress. Each connection has at most one, so the set is bounded. */
  const open = new Set<string>();
  return (request, response) => {
    const { url = "", method, headers, socket } = request;
    if (method === "GET" && url.startsWith(INQUIRY_PATH)) {
      const status = open.has(url.slice(INQUIRY_PATH.length)) ? 204 : 410;
      return void response.writeHead(status, { "Cache-Control": "no-store" }).end();
    }
    const id = headers[ID_HEADER];
    // Do not track a request that is pipelined after another on its connection. Its response has no socket yet and may
    // never emit "close", so its ID would stay in the set forever.
    if (typeof id === "string" && response.socket === socket) {
      open.add(id);
      response.once("close", () => open.delete(id));
    }
    listener(request, response);
  };
}

/** Aborts long-running requests, such as snapshots, whose connections have died silently. */
export class LongRequests {
  readonly #dialer: Dialer;
  readonly #lost: RequestWatchdog;
  readonly #open = new Set<ClientRequest>();
  #isClosed = false;

  /**
   * @param intervalMs How often to ask the receiver about a request that makes no progress.
   */
  constructor(dialer: Dialer, intervalMs: number) {
    this.#dialer = dialer;
    this.#lost = new RequestWatchdog(intervalMs, (ms, wake) => {
      const timer = setTimeout(wake, ms).unref();
      return () => clearTimeout(timer);
    });
  }

  /** Starts watching a request. This sets a header, so call it before anything is written to the request. */
  watch(outgoing: ClientRequest, url: string): void {
    if (this.#isClosed) return abort(outgoing);
    this.#open.add(outgoing);
    const id = randomUUID();
    let inquiry: ClientRequest | undefined;
    outgoing.setHeader(ID_HEADER, id);
    const end = this.#lost.watch({
      progress: () => outgoing.socket?.bytesWritten ?? 0,
      isSending: () => !outgoing.writableEnded,
      inquire: (done) => {
        inquiry = this.#inquire(url, id, done);
      },
      giveUp: () => outgoing.destroy(new Error("its connection has died silently")),
    });
    outgoing.once("response", () => {
      end();
      this.#lost.responded();
    });
    outgoing.once("close", () => {
      end();
      inquiry?.destroy();
      this.#open.delete(outgoing);
    });
  }

  /** Aborts the requests, also later ones. Raft would wait for a snapshot to an address that the peer has left. */
  close(): void {
    this.#isClosed = true;
    for (const outgoing of this.#open) abort(outgoing);
  }

  #inquire(url: string, id: string, done: (result: InquiryResult) => void): ClientRequest {
    let result: InquiryResult = "unreachable";
    const signal = AbortSignal.timeout(INQUIRY_TIMEOUT_MS);
    const inquiry = this.#dialer.open(url, { method: "GET", path: INQUIRY_PATH + id, signal }, true);
    inquiry.on("response", ({ statusCode }) => {
      result = statusCode === 204 ? "open" : statusCode === 410 ? "gone" : "unsupported";
      inquiry.destroy();
    });
    inquiry.on("error", () => inquiry.destroy()).on("close", () => done(result));
    return inquiry.end();
  }
}

function abort(outgoing: ClientRequest): void {
  outgoing.destroy(new Error("its peer was removed or has moved"));
}
