/** Picks a port that is free at the moment. */
import { type AddressInfo, createServer } from "node:net";
import { addressOf } from "@quorate/http";

export async function freePort(host: string): Promise<number> {
  const address = await addressOf(host);
  return new Promise((resolve, reject) => {
    const probe = createServer();
    probe.once("error", reject);
    probe.listen(0, address, () => {
      const { port } = probe.address() as AddressInfo;
      probe.close(() => resolve(port));
    });
  });
}
