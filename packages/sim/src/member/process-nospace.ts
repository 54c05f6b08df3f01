/** The server's disarming of the NOSPACE alarm in a simulated process, with its settling time scaled down. */
import { EMPTY_BYTES, silentLogger } from "@quorate/base";
import { NoSpaceDisarmer, SPACE_PATH } from "@quorate/control";
import type { ProcessServer, ProcessServerDeps } from "./process-server.ts";

const SETTLE_MS = 1_000;

export function disarmerOf(server: ProcessServer, { askPeer, corruption }: ProcessServerDeps): NoSpaceDisarmer {
  const request = { method: "GET", path: SPACE_PATH, contentType: "", body: EMPTY_BYTES } as const;
  return new NoSpaceDisarmer(
    !corruption.isEtcd(server.memberId),
    {
      server,
      timers: server.timers,
      requestSpace: (id, done) =>
        askPeer(id, request, (response) =>
          done(response && corruption.isEtcd(id) ? { ...response, status: 404 } : response),
        ),
      logger: silentLogger,
    },
    SETTLE_MS,
  );
}
