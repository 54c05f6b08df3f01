/** The command that starts an etcd in a directory, for people to copy into a shell. */

import { isIp, parseUrls, shellWord } from "@quorate/flags";
import type { ClusterMember } from "@quorate/machine";

/** Lines of one command. What the member advertises is all that its data says of where it listens. */
export function startCommand(dataDir: string, { name, peerUrls, clientUrls }: ClusterMember): string {
  const flags: readonly (readonly [flag: string, value: string])[] = [
    ["--name", name],
    ["--data-dir", dataDir],
    ["--listen-peer-urls", listenUrls(peerUrls)],
    ["--listen-client-urls", listenUrls(clientUrls)],
    ["--advertise-client-urls", clientUrls.join(",")],
  ];
  const given = flags.filter(([, value]) => value !== "");
  return `etcd ${given.map(([flag, value]) => `${flag} ${shellWord(value)}`).join(" \\\n  ")}`;
}

/** etcd listens on addresses only: for a name it takes all of them. */
function listenUrls(urls: readonly string[]): string {
  const parsed = parseUrls(urls.join(","));
  if ("problem" in parsed) return urls.join(",");
  return parsed.value
    .map(({ text, host, port, secure, socket }) =>
      socket !== undefined || host === "localhost" || isIp(host)
        ? text
        : `${secure ? "https" : "http"}://0.0.0.0:${port}`,
    )
    .join(",");
}
