import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import { parseUrls, textsOf } from "@quorate/flags";
import { createLogger } from "@quorate/telemetry";
import { DnsServer } from "@quorate/testkit";
import { newSrvLookup, type SrvDomain, type SrvRecord } from "@quorate/tls";
import { discoverCluster } from "./node-srv-members.ts";

const DOMAIN = "example.com";

function records(...ports: readonly number[]): SrvRecord[] {
  return ports.map((port) => ({ name: "localhost", port, priority: 0, weight: 0 }));
}

describe("server/start/discovery/node-srv-members", () => {
  let dns: DnsServer;

  before(async () => {
    dns = await DnsServer.start({
      [`_etcd-server._tcp.${DOMAIN}`]: records(1, 2, 3),
      [`_etcd-server-ssl._tcp.${DOMAIN}`]: records(1),
      [`_etcd-server-ssl-blue._tcp.${DOMAIN}`]: records(7, 8),
    });
  });

  after(() => dns.close());

  async function discover(name: string, ownUrls: string, domain: Partial<SrvDomain> = {}): Promise<string[]> {
    const urls = parseUrls(ownUrls);
    if ("problem" in urls) assert.fail(urls.problem);
    const logger = createLogger({ level: "info", format: "json" }, { sink: { write: () => {} }, wallMs: Date.now });
    const member = { name, initialAdvertisePeerUrls: urls.value };
    const host = { lookup: newSrvLookup([dns.address]), logger };
    const cluster = await discoverCluster(member, { domain: DOMAIN, serviceName: "", ...domain }, host);
    return [...cluster].flatMap(([one, its]) => textsOf(its).map((url) => `${one}=${url}`));
  }

  it("finds itself by its address, and numbers the others", async () => {
    assert.deepEqual(await discover("m1", "http://127.0.0.1:1"), [
      "m1=http://localhost:1",
      "0=http://localhost:2",
      "1=http://localhost:3",
    ]);
  });

  it("gives no other member its own name", async () => {
    const cluster = await discover("0", "http://localhost:1");
    assert.deepEqual(cluster, ["0=http://localhost:1", "1=http://localhost:2", "2=http://localhost:3"]);
  });

  it("finds members that use TLS, and those of one cluster of several", async () => {
    const cluster = await discover("m7", "https://localhost:7", { serviceName: "blue" });
    assert.deepEqual(cluster, ["m7=https://localhost:7", "0=https://localhost:8"]);
  });

  it("fails if it is not listed, or if no member is", async () => {
    await assert.rejects(discover("m9", "http://localhost:9"), /cannot find local etcd member "m9" in SRV records/);
    await assert.rejects(
      discover("m1", "http://localhost:1", { domain: "example.org" }),
      /error querying DNS SRV records: /,
    );
  });
});
