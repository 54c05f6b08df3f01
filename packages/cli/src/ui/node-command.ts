/**
 * The `ui` command serves the dashboard on the loopback interface. It forwards the dashboard's requests to the cluster,
 * using the certificate and login from the command line.
 */
import { randomBytes, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import { hasCode, messageOf } from "@quorate/base";
import { createHandlerPort } from "@quorate/http";
import { dashboardFiles } from "@quorate/server";
import { type Command, command } from "../ctl/command.ts";
import { Failure, usageError } from "../ctl/failure.ts";
import { connectOrExplain } from "../ctl/node-connection.ts";
import { option, toggle, whole } from "../ctl/values.ts";
import { uiEndpoints } from "./endpoints.ts";
import { userNameOf } from "./node-user-name.ts";
import { Upstream } from "./upstream.ts";

const HOST = "127.0.0.1";
const MAX_PORT = 65_535;
const CODE_BYTES = 16;
const MAX_CONNECTIONS = 256;

export const ui: Command = command({
  name: "ui",
  summary: "serve the dashboard",
  about:
    "Serves the dashboard on 127.0.0.1 until Ctrl-C, for a cluster of Quorate or etcd. It connects with the " +
    "connection flags, so the browser needs no certificate. The page asks for the access code that this prints. " +
    "The code is new at each start, and --json prints `url` and `code`.\n\n" +
    "It uses gRPC and one endpoint at a time, and switches if that stops responding. On a control plane node of " +
    "kubeadm, run it as root in /etc/kubernetes/pki/etcd, with --cacert ca.crt --cert healthcheck-client.crt " +
    "--key healthcheck-client.key.",
  flags: {
    port: option("PORT", "listen on this port; default: a free one", whole),
    readOnly: toggle("refuse every request that changes the cluster"),
  },
  examples: ["quorate ui --endpoints 10.0.0.1:2379 --cacert ca.crt --cert client.crt --key client.key"],
  async run({ out, connectOptions, interruption, timeoutMs }, _args, { port = 0, readOnly }) {
    if (port > MAX_PORT) throw usageError(`--port must be at most ${MAX_PORT}`);
    const options = await connectOptions();
    // Fail fast, because the dashboard retries its requests itself, and a retry goes to another member.
    const client = await connectOrExplain({ ...options, failFast: true });
    const upstream = new Upstream(client, userNameOf(options));
    try {
      // This fails early if the cluster requires a login and the flags provide none.
      await upstream.user();
      const code = randomBytes(CODE_BYTES).toString("hex");
      const deps = { upstream, isReadOnly: readOnly, timeoutMs, isCode: comparerOf(code), files: dashboardFiles };
      const { handler, streams } = uiEndpoints(deps);
      const server = createHandlerPort(handler, undefined, { streams, maxConnections: MAX_CONNECTIONS });
      const stopped = once(interruption(), "abort");
      const url = `http://${HOST}:${await listen(server, port)}/ui/`;
      // The access code is not part of the URL. Opening a link puts the URL on the browser's command line, which other
      // users can read.
      out.result({ url, code }, `Dashboard:   ${url}`, `Access code: ${code}`);
      out.hint("Open the address, and paste the code there. Ctrl-C stops it.");
      await out.flush();
      await stopped;
      server.close();
    } finally {
      await upstream.close();
    }
  },
});

function comparerOf(code: string): (given: string) => boolean {
  const wanted = Buffer.from(code);
  return (given) => Buffer.byteLength(given) === wanted.length && timingSafeEqual(Buffer.from(given), wanted);
}

async function listen(server: Server, port: number): Promise<number> {
  try {
    await once(server.listen(port, HOST), "listening");
    return (server.address() as AddressInfo).port;
  } catch (error) {
    const why = hasCode(error, "EADDRINUSE") ? "the port is in use. Choose another, or leave --port out" : undefined;
    throw new Failure(`cannot listen on ${HOST}:${port}: ${why ?? messageOf(error)}`);
  }
}
