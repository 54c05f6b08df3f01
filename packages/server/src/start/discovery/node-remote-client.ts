/** Opens a client of another cluster. The client library is loaded on demand. */
import { readFileSync } from "node:fs";
import type { ConnectionOptions } from "node:tls";
import { messageOf, StartError } from "@quorate/base";
import type { ClientCore } from "@quorate/client";
import { readKeyPair } from "@quorate/tls";
import type { RemoteCluster } from "./discovery.ts";
import type * as Connection from "./node-service-connection.ts";

/** The path is not written directly in `import()`, because the bundler would then include the module. */
const CONNECTION_MODULE = "./node-service-connection.ts";

/** @throws StartError `BadTls` if a file cannot be used. */
export async function openRemoteClient(remote: RemoteCluster): Promise<ClientCore> {
  const tls = remote.endpoints.some(({ secure }) => secure) ? tlsOf(remote) : {};
  const { connectTo } = (await import(new URL(CONNECTION_MODULE, import.meta.url).href)) as typeof Connection;
  return connectTo(remote, tls);
}

function tlsOf({ prefix, certFile, keyFile, caFile, skipsVerification }: RemoteCluster): ConnectionOptions {
  const ca = caFile === "" ? {} : { ca: textOf(`${prefix}-cacert`, caFile) };
  const options = { ...ca, rejectUnauthorized: !skipsVerification };
  if (certFile === "" && keyFile === "") return options;
  const pair = readKeyPair(textOf(`${prefix}-cert`, certFile), textOf(`${prefix}-key`, keyFile));
  if (!("fault" in pair)) return { ...options, ...pair };
  throw new StartError("BadTls", `--${prefix}-${pair.in}: ${pair.in === "cert" ? certFile : keyFile} ${pair.fault}`);
}

function textOf(flag: string, path: string): string {
  try {
    return readFileSync(path, "latin1");
  } catch (error) {
    throw new StartError("BadTls", `--${flag} cannot be read: ${messageOf(error)}`);
  }
}
