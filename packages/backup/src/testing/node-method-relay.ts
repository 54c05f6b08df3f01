/** A gRPC relay on loopback that disturbs the calls of single methods, while all others work. */
import { connect, createServer, type IncomingHttpHeaders, type ServerHttp2Stream } from "node:http2";
import type { TestContext } from "node:test";
import { type Client, connect as connectClient } from "@quorate/client";
import { urlOf } from "@quorate/harness";
import { listenOnLoopback } from "@quorate/testkit";

/** `stall` and `cut` let the first message of the response pass, and then drop the rest or end the stream. */
export type Fault = "stall" | "cut" | "refuse" | "expire" | { readonly delayMs: number };

const UNIMPLEMENTED = { ":status": 200, "content-type": "application/grpc", "grpc-status": 12, "grpc-message": "no" };
const TOKEN_EXPIRED = { ...UNIMPLEMENTED, "grpc-status": 16, "grpc-message": "etcdserver: invalid auth token" };

/** Connects through a relay to the member at `port`. Each call looks up its method name in `faults` when it starts. */
export async function relayedClient(t: TestContext, port: number, faults: Map<string, Fault>): Promise<Client> {
  const upstream = connect(urlOf(port)).on("error", () => {});
  const forward = (near: ServerHttp2Stream, headers: IncomingHttpHeaders, fault: Fault | undefined): void => {
    if (near.destroyed || upstream.destroyed) return;
    const far = upstream.request(headers).on("error", () => near.destroy());
    let trailers: IncomingHttpHeaders = {};
    near.on("close", () => far.destroy()).pipe(far);
    near.on("wantTrailers", () => near.sendTrailers(trailers));
    far.on("trailers", (received: IncomingHttpHeaders) => (trailers = received));
    far.on("response", (response) => {
      const endStream = "grpc-status" in response;
      if (!near.destroyed) near.respond(response, { endStream, waitForTrailers: !endStream });
      if (fault === "stall") far.once("data", (chunk: Buffer) => near.write(firstMessage(chunk)));
      else if (fault === "cut") far.once("data", (chunk: Buffer) => near.write(firstMessage(chunk), () => near.end()));
      else if (!endStream) far.pipe(near);
    });
  };
  const server = createServer().on("stream", (near: ServerHttp2Stream, headers) => {
    const fault = faults.get(headers[":path"]!.split("/").at(-1)!);
    near.on("error", () => {});
    if (fault === "refuse") near.respond(UNIMPLEMENTED, { endStream: true });
    else if (fault === "expire") near.respond(TOKEN_EXPIRED, { endStream: true });
    else if (typeof fault === "object") setTimeout(forward, fault.delayMs, near, headers, fault);
    else forward(near, headers, fault);
  });
  const endpoints = [urlOf(await listenOnLoopback(server))];
  const client = await connectClient({ endpoints, sync: false, timeoutMs: 60_000, connectTimeoutMs: 60_000 });
  t.after(async () => {
    await client.close({ force: true });
    upstream.destroy();
    server.close();
  });
  return client;
}

function firstMessage(chunk: Buffer): Buffer {
  return chunk.subarray(0, 5 + chunk.readUInt32BE(1));
}
