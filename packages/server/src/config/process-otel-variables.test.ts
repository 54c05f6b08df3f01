/** With the same address and OTEL_* variables, a collector gets the same from Quorate and from etcd. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createSecureServer } from "node:http2";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { describe, it } from "node:test";
import { initialCluster, LabMember, newPlace, put } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { createCertificateAuthority, etcdRelease, freePort, tempFolder } from "@quorate/testkit";

const SERVERS = { Quorate: { program: undefined, skip: false }, etcd: etcdRelease("3.7") };

describe("server/tracing/process-otel-variables", () => {
  const authority = createCertificateAuthority("collector-ca");
  const pair = authority.issue("localhost", { hosts: ["localhost"], ipv4: ["127.0.0.1"] });

  async function traceOnePut(t, program, address: string, key = pair.key): Promise<LabMember> {
    const root = tempFolder();
    const env = {
      OTEL_EXPORTER_OTLP_HEADERS: "Authorization=Bearer%20abc",
      OTEL_RESOURCE_ATTRIBUTES: "zone=north-1,service.name=overridden",
      OTEL_BSP_SCHEDULE_DELAY: "50",
    };
    const files = { CERTIFICATE: authority.ca, CLIENT_CERTIFICATE: pair.cert, CLIENT_KEY: key };
    for (const [name, text] of Object.entries(files)) {
      writeFileSync(join(root, name), text);
      env[`OTEL_EXPORTER_OTLP_${name}`] = join(root, name);
    }
    const place = await newPlace(root, "m1");
    const member = await new LabMember(place, "spawned", program, { spawn: { env } }).serveFor(t, [
      initialCluster([place]),
      "--enable-distributed-tracing",
      "--distributed-tracing-sampling-rate=1000000",
      `--distributed-tracing-address=${address}`,
    ]);
    await member.client.ok(KVService.put, put("a", "1"));
    return member;
  }

  for (const [name, { program, skip }] of Object.entries(SERVERS))
    for (const scheme of ["dns", "unix"])
      it(`${name} sends headers and attributes over mutual TLS to a ${scheme} address`, { skip }, async (t) => {
        const [port, path] = [await freePort(), join(tempFolder(), "socket")];
        const collector = createSecureServer({ ...pair, ca: authority.ca, requestCert: true });
        t.after(() => void collector.close());
        await once(collector.listen(scheme === "dns" ? { port, host: "127.0.0.1" } : { path }), "listening");
        const requests = [];
        collector.on("request", (request) => requests.push(request));
        const member = await traceOnePut(t, program, scheme === "dns" ? `dns:///127.0.0.1:${port}` : `unix://${path}`);
        const request = await member.wait("spans are exported", () => requests[0]);
        assert.equal(request.headers.authorization, "Bearer abc");
        const body = await buffer(request);
        assert.deepEqual([body.includes("north-1"), body.includes("overridden")], [true, false]);
      });

  it("keeps serving with an unusable key", async (t) => {
    const member = await traceOnePut(t, undefined, `127.0.0.1:${await freePort()}`, "not a key");
    await member.wait("it warns", () => member.log.includes("cannot send traces") || undefined);
    await member.client.ok(KVService.put, put("a", "2"));
  });
});
