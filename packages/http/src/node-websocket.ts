/**
 * Carries a streaming handler over a WebSocket: the client's messages are the body of a POST, and each message of the
 * response is a text message. Browsers need this, because `fetch` cannot read a response while it still sends the
 * request.
 */
import type { IncomingMessage } from "node:http";
import { type ConnectionBudget, messageOf } from "@quorate/base";
import { textLine } from "./handler.ts";
import { HeldExchange, heapBytesOf } from "./node-held-exchange.ts";
import { refuseOnSocket } from "./node-http1.ts";
import type { Upgraded } from "./node-upgrade.ts";
import { newWebSocketServer, type WebSocket } from "./node-ws.ts";
import type { ResponseStream, StreamListener } from "./streamed.ts";
import { TOKEN_PROTOCOL } from "./websocket-token.ts";

const NORMAL_CLOSURE = 1000;
const MASKED_HEADER_BYTES = 6;
const LINE_FEED = 0x0a;
const KEEP_ALIVE_PROBE_MS = 30_000;
/** The limit on unsent pongs, which pile up if a client sends pings but does not read. */
const MAX_QUEUED_PONGS = 256;
/** How long a client may take to complete the closing handshake. */
const CLOSE_TIMEOUT_MS = 5_000;
/**
 * ws keeps an array for each fragment of a message, and for each socket read of a frame. It closes the connection with
 * 1008 above this many of either. More are allowed if the largest message needs them in pieces of MIN_PIECE_BYTES.
 */
const MAX_PIECES = 16 * 1024;
/** Less than a TCP segment on any usual network. */
const MIN_PIECE_BYTES = 512;

/** Whether the request asks for a WebSocket. HTTP/1.0 has no upgrades (RFC 9110 section 7.8). */
export function isWebSocket({ method, httpVersion, headers }: IncomingMessage): boolean {
  return method === "GET" && httpVersion === "1.1" && headers.upgrade?.toLowerCase() === "websocket";
}

type Bounds = {
  /** A longer message closes the connection with 1009. */
  readonly maxMessageBytes: number;
  readonly budget: ConnectionBudget | undefined;
};

/** Completes the handshake, or refuses an invalid one, and starts the call. */
export function serveWebSocket(
  call: (stream: ResponseStream) => StreamListener,
  { request, socket, early }: Upgraded,
  { maxMessageBytes, budget }: Bounds,
): void {
  const maxPieces = Math.max(MAX_PIECES, Math.ceil(maxMessageBytes / MIN_PIECE_BYTES));
  let server: ReturnType<typeof newWebSocketServer>;
  try {
    server = newWebSocketServer({
      noServer: true,
      clientTracking: false,
      autoPong: false,
      maxPayload: maxMessageBytes,
      maxFragments: maxPieces,
      maxBufferedChunks: maxPieces,
      closeTimeout: CLOSE_TIMEOUT_MS,
      handleProtocols: (offered) => offered.has(TOKEN_PROTOCOL) && TOKEN_PROTOCOL,
    });
  } catch (error) {
    const [cause] = messageOf(error).split("\n");
    return refuseOnSocket(socket, textLine(500, `cannot load the package ws: ${cause}`));
  }
  socket.setKeepAlive(true, KEEP_ALIVE_PROBE_MS);
  server.handleUpgrade(request, socket, early, (ws) => {
    // There is nothing to do on an error: ws already closes the connection with the matching code.
    ws.on("error", () => {});
    answerPings(ws);
    const listener = call(streamOn(ws, budget && holdWebSocket(budget, ws, request)));
    ws.on("message", (data) => {
      if (ws.readyState === ws.OPEN && data.length > 0) listener.data(data);
    });
    socket.on("drain", listener.drained);
    socket.on("close", listener.over);
  });
}

/** Counts the WebSocket, and the part of a message that ws has buffered. */
function holdWebSocket(budget: ConnectionBudget, ws: WebSocket, request: IncomingMessage): HeldExchange {
  const memory = new HeldExchange(budget, () => ws.bufferedAmount);
  const partial = new HeldExchange(budget, () => 0);
  const { socket } = request;
  let handledBytes = socket.bytesRead;
  budget.addOpen(heapBytesOf(request), 0);
  // ws has seen the chunk by then, because its listener comes first.
  socket.on("data", () => partial.hold(Math.max(0, socket.bytesRead - handledBytes)));
  ws.on("message", () => (handledBytes = socket.bytesRead));
  ws.on("ping", ({ length }) => (handledBytes += length + MASKED_HEADER_BYTES));
  ws.on("pong", ({ length }) => (handledBytes += length + MASKED_HEADER_BYTES));
  socket.on("close", () => memory.over());
  return memory;
}

/**
 * Answers pings. While MAX_QUEUED_PONGS pongs are unsent, only the latest ping is remembered, as RFC 6455 section 5.5.3
 * allows. This bounds memory without disconnecting slow readers.
 */
function answerPings(ws: WebSocket): void {
  let queued = 0;
  let latest: Uint8Array | undefined;
  const flush = (): void => {
    if (latest === undefined || queued >= MAX_QUEUED_PONGS || ws.readyState !== ws.OPEN) return;
    const payload = latest;
    latest = undefined;
    queued++;
    ws.pong(payload, false, () => {
      queued--;
      flush();
    });
  };
  ws.on("ping", (payload) => {
    // Copy the payload, because it is a view that would keep a whole socket chunk in memory.
    latest = Uint8Array.from(payload);
    flush();
  });
}

/** Adapts a WebSocket to a `ResponseStream`. Only the body is sent, because a WebSocket has no status or headers. */
function streamOn(ws: WebSocket, memory: HeldExchange | undefined): ResponseStream {
  return {
    memory,
    head: () => {},
    write: (bytes, endsMessage) => {
      const text = endsMessage && bytes.at(-1) === LINE_FEED ? bytes.subarray(0, -1) : bytes;
      ws.send(text, { binary: false, fin: endsMessage }, memory?.onSent);
      memory?.written();
    },
    end: () => {
      ws.close(NORMAL_CLOSURE);
      // Resume a paused socket, because the closing handshake needs the client's close frame.
      ws.resume();
    },
    abort: () => ws.terminate(),
    queuedBytes: () => ws.bufferedAmount,
    pause: () => ws.pause(),
    resume: () => ws.resume(),
  };
}
