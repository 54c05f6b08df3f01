/** Servers and clients on loopback that are closed at the end of their test. */
import type { TestContext } from "node:test";
import { GrpcClient, type GrpcClientOptions, GrpcServer, type GrpcServerOptions } from "../index.ts";

export const HOST = "127.0.0.1";

/** `closed` has the reason for each connection that was closed. */
export type Served = { readonly server: GrpcServer; readonly port: number; readonly closed: readonly string[] };

export async function serve(t: TestContext, options: GrpcServerOptions): Promise<Served> {
  const closed: string[] = [];
  const server = new GrpcServer({ onConnectionClosed: (why) => closed.push(why), ...options });
  const { port } = await server.listen(0, HOST);
  t.after(() => server.close(0));
  return { server, port, closed };
}

export function connect(t: TestContext, port: number, options: Partial<GrpcClientOptions> = {}): GrpcClient {
  const client = new GrpcClient({ host: HOST, port, ...options });
  t.after(() => client.close());
  return client;
}
