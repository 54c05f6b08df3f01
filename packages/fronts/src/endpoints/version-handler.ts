/** /version, the same on the ports of clients and of peers. */

import { getOnly, type Handler, json, jsonString } from "@quorate/http";
import type { HandledServer } from "./handled-server.ts";

/** What stands for a cluster's version until the members have agreed. */
const UNDECIDED = "not_decided";

/** Members ask each other for it; `disk` is there only where it has little room. */
export function versionHandler(
  server: Pick<HandledServer, "serverVersion" | "clusterVersion" | "storageVersion" | "shortDisk">,
): Handler {
  return getOnly((_request, respond) => {
    const storage = server.storageVersion();
    const fields = [
      `"etcdserver":${jsonString(server.serverVersion)}`,
      `"etcdcluster":${jsonString(server.clusterVersion() ?? UNDECIDED)}`,
    ];
    if (storage !== undefined) fields.push(`"storage":${jsonString(storage)}`);
    if (server.shortDisk?.() !== undefined) fields.push('"disk":"low"');
    respond(json(200, `{${fields.join(",")}}`));
  });
}
