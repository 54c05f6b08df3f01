/** Loads the `ws` package and declares the types that we use. Loading is lazy, as most members serve no WebSocket. */
import type { IncomingMessage } from "node:http";
import { createRequire } from "node:module";
import type { Socket } from "node:net";

type SendOptions = { readonly binary: boolean; readonly fin: boolean };

export interface WebSocket {
  readonly readyState: number;
  readonly OPEN: number;
  /** The bytes that were passed to `send` and have not yet been written to the kernel. */
  readonly bufferedAmount: number;
  send(data: Uint8Array | string, options?: SendOptions, onWritten?: () => void): void;
  pong(data: Uint8Array, mask: boolean, onWritten: () => void): void;
  close(code: number): void;
  terminate(): void;
  pause(): void;
  resume(): void;
  on(event: "message" | "ping" | "pong", listener: (data: Uint8Array) => void): this;
  on(event: "close", listener: (code: number) => void): this;
  on(event: "error", listener: (error: Error) => void): this;
}

type ServerOptions = {
  readonly noServer: true;
  readonly clientTracking: boolean;
  readonly autoPong: boolean;
  readonly maxPayload: number;
  readonly maxFragments: number;
  readonly maxBufferedChunks: number;
  readonly closeTimeout: number;
  readonly handleProtocols: (offered: ReadonlySet<string>) => string | false;
};

type WebSocketServer = {
  /**
   * Completes a WebSocket handshake and calls `onOpen`. For an invalid handshake, it sends an error response instead.
   */
  handleUpgrade(request: IncomingMessage, socket: Socket, early: Uint8Array, onOpen: (ws: WebSocket) => void): void;
};

type WsModule = { readonly WebSocketServer: new (options: ServerOptions) => WebSocketServer };

/**
 * Loads `ws` and creates a server.
 * @throws if the package cannot be loaded.
 */
export function newWebSocketServer(options: ServerOptions): WebSocketServer {
  const require = createRequire(import.meta.url);
  const { WebSocketServer }: WsModule = require("ws");
  return new WebSocketServer(options);
}
