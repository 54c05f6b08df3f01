/** A relay between a backup and an S3 server, which injects faults into chosen requests. */
import { createServer, request as forward, type IncomingMessage, type ServerResponse } from "node:http";
import { listenOnLoopback } from "@quorate/testkit";

/** `lose` lets the request succeed, and drops the response. `cut` drops the second half of the response. */
export type Fault = "throttle" | "reset" | "lose" | "cut";

export type S3Relay = {
  readonly url: string;
  /** Chooses the fault for a request, which is given as "METHOD /path?query". */
  fault: (request: string) => Fault | undefined;
  readonly requests: string[];
  close(): void;
};

const SLOW_DOWN = "<Error><Code>SlowDown</Code><Message>Please reduce your request rate.</Message></Error>";

export async function startS3Relay(port: number): Promise<S3Relay> {
  const server = createServer((request, response) => {
    const line = `${request.method} ${decodeURIComponent(request.url ?? "")}`;
    relay.requests.push(line);
    const fault = relay.fault(line);
    if (fault === "reset") request.socket.destroy();
    else if (fault === "throttle") request.resume().on("end", () => response.writeHead(503).end(SLOW_DOWN));
    else pass(port, request, response, fault);
  });
  const relay: S3Relay = {
    url: `http://127.0.0.1:${await listenOnLoopback(server)}`,
    fault: () => undefined,
    requests: [],
    close: () => server.close().closeAllConnections(),
  };
  return relay;
}

function pass(port: number, request: IncomingMessage, response: ServerResponse, fault: Fault | undefined): void {
  const { method, url: path, headers } = request;
  const upstream = forward({ host: "127.0.0.1", port, method, path, headers }, (reply) => {
    if (fault === "lose") return void reply.resume().on("end", () => request.socket.destroy());
    response.writeHead(reply.statusCode ?? 502, reply.headers);
    if (fault === undefined) return void reply.pipe(response);
    void reply.toArray().then((chunks) => {
      const body = Buffer.concat(chunks);
      response.write(body.subarray(0, Math.ceil(body.length / 2)), () => request.socket.destroy());
    });
  });
  request.pipe(upstream).on("error", () => request.socket.destroy());
}
