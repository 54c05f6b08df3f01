/** Asks name servers for SRV records, with the system's search domains. */
import { NameResolver } from "./node-resolver.ts";
import type { SrvLookup } from "./srv.ts";

/** @param servers address:port of each; those of the system if there are none. */
export function newSrvLookup(servers: readonly string[] = []): SrvLookup {
  const resolver = new NameResolver({ servers });
  return (name) => resolver.srvOf(name);
}
