/**
 * Both ends of the inquiry of `lost-requests.ts`. A long request carries a random ID in a header. A GET of
 * /quorate/requests/<ID> gets 204 while the receiver has that request, and 410 otherwise.
 */
import { randomUUID } from "node:crypto";
import type { ClientRequest, RequestListener } from "node:http";
import { type InquiryResult, RequestWatchdog } from "./lost-requests.ts";
import type { Dialer } from "./node-request.ts";

const ID_HEADER = "x-quorate-request";
const INQUIRY_PATH = "/quorate/requests/";
const INQUIRY_TIMEOUT_MS = 10_000;

/** Adds the responses to inquiries to a server's listener. */
export function withInquiries(listener: RequestListener): RequestListener {
  /** The server's connections bound it. */
  const open = new Set<string>();
  return (request, response) => {
    const { url = "", method, headers, socket } = request;
    if (method === "GET" && url.startsWith(INQUIRY_PATH)) {
      const status = open.has(url.slice(INQUIRY_PATH.length)) ? 204 : 410;
      return void response.writeHead(status, { "Cache-Control": "no-store" }).end();
    }
    const id = headers[ID_HEADER];
    // A pipelined request has no socket for its response yet, which then may never report its end.
    if (typeof id === "string" && response.socket === socket) {
      open.add(id);
      response.once("close", () => open.delete(id));
    }
    listener(request, response);
  };
}

/** Ends the long requests that were lost with their connections. */
export class LongRequests {
  readonly #dialer: Dialer;
  readonly #lost: RequestWatchdog;

  /** @param intervalMs a request without progress is inquired about at this interval. */
  constructor(dialer: Dialer, intervalMs: number) {
    this.#dialer = dialer;
    this.#lost = new RequestWatchdog(intervalMs, (ms, wake) => {
      const timer = setTimeout(wake, ms).unref();
      return () => clearTimeout(timer);
    });
  }

  /** Call it before anything is written to the request. */
  watch(outgoing: ClientRequest, url: string): void {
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
    });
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
