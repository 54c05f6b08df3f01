/** The server's disarming of the NOSPACE alarm in a simulated process, with its settling time scaled down. */
import { silentLogger } from "@quorate/base";
import { NoSpaceDisarmer, SPACE_PATH } from "@quorate/control";
import { getRequest, type PeerClient } from "./peer-request.ts";
import type { SimServer } from "./process.ts";

const SETTLE_MS = 1_000;

export function disarmerOf(server: SimServer, { requestPeer, isEtcd }: PeerClient): NoSpaceDisarmer {
  const request = getRequest(SPACE_PATH);
  return new NoSpaceDisarmer(
    !isEtcd(server.memberId),
    {
      server,
      timers: server.timers,
      requestSpace: (id, done) =>
        requestPeer(id, request, (response) => done(response && isEtcd(id) ? { ...response, status: 404 } : response)),
      logger: silentLogger,
    },
    SETTLE_MS,
  );
}
