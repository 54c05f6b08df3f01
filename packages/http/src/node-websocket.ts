/**
 * Carries a streaming handler over a WebSocket: the client's messages are the body of a POST, and each message of the
 * response is a text message. Browsers need this, because `fetch` cannot read a response while it still sends the
 * request.
 */
import type { IncomingMessage } from "node:http";
import { messageOf } from "@quorate/base";
import { textLine } from "./handler.ts";
import { refuseOnSocket } from "./node-http1.ts";
import type { Upgraded } from "./node-upgrade.ts";
import { newWebSocketServer, type WebSocket } from "./node-ws.ts";
import type { ResponseStream, StreamListener } from "./streamed.ts";
import { TOKEN_PROTOCOL } from "./websocket-token.ts";

const NORMAL_CLOSURE = 1000;
const LINE_FEED = 0x0a;
const KEEP_ALIVE_PROBE_MS = 30_000;
/** Pongs that may wait for a client that does not read. */
const MAX_QUEUED_PONGS = 256;
/** How long a client may take to complete the closing handshake. */
const CLOSE_TIMEOUT_MS = 5_000;

/** Whether the request asks for a WebSocket. HTTP/1.0 has no upgrades (RFC 9110 section 7.8). */
export function isWebSocket({ method, httpVersion, headers }: IncomingMessage): boolean {
  return method === "GET" && httpVersion === "1.1" && headers.upgrade?.toLowerCase() === "websocket";
}

/**
 * Completes the handshake, or refuses an invalid one, and starts the call.
 * @param maxMessageBytes a longer message closes the connection with 1009.
 */
export function serveWebSocket(
  call: (stream: ResponseStream) => StreamListener,
  { request, socket, early }: Upgraded,
  maxMessageBytes: number,
): void {
  let server: ReturnType<typeof newWebSocketServer>;
  try {
    server = newWebSocketServer({
      noServer: true,
      clientTracking: false,
      autoPong: false,
      maxPayload: maxMessageBytes,
      closeTimeout: CLOSE_TIMEOUT_MS,
      handleProtocols: (offered) => offered.has(TOKEN_PROTOCOL) && TOKEN_PROTOCOL,
    });
  } catch (error) {
    const [cause] = messageOf(error).split("\n");
    return refuseOnSocket(socket, textLine(500, `cannot load the package ws: ${cause}`));
  }
  socket.setKeepAlive(true, KEEP_ALIVE_PROBE_MS);
  server.handleUpgrade(request, socket, early, (ws) => {
    // ws has begun to close the connection, with the code for that error.
    ws.on("error", () => {});
    answerPings(ws);
    const listener = call(streamOn(ws));
    ws.on("message", (data) => {
      if (ws.readyState === ws.OPEN && data.length > 0) listener.data(data);
    });
    socket.on("drain", listener.drained);
    socket.on("close", listener.over);
  });
}

/** Above the bound only the latest ping is answered (RFC 6455, 5.5.3): memory is bounded, and slow readers stay. */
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
    // A copy: the payload is a view of a whole chunk.
    latest = Uint8Array.from(payload);
    flush();
  });
}

/** A WebSocket has no status or headers: an error is sent as a message. */
function streamOn(ws: WebSocket): ResponseStream {
  return {
    head: () => {},
    write: (bytes, endsMessage) => {
      const text = endsMessage && bytes.at(-1) === LINE_FEED ? bytes.subarray(0, -1) : bytes;
      ws.send(text, { binary: false, fin: endsMessage });
    },
    end: () => {
      ws.close(NORMAL_CLOSURE);
      // The client's close frame must be read.
      ws.resume();
    },
    abort: () => ws.terminate(),
    queuedBytes: () => ws.bufferedAmount,
    pause: () => ws.pause(),
    resume: () => ws.resume(),
  };
}
