/** Unix sockets for clients and peers, plain and with TLS. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync } from "node:fs";
import * as http from "node:http";
import * as https from "node:https";
import { join } from "node:path";
import { describe, it } from "node:test";
import { get, LabMember, newPlace, put, tlsFlags } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { createCertificateAuthority, tempFolder } from "@quorate/testkit";

const authority = createCertificateAuthority("ca");

describe("server, unix sockets", () => {
  const root = tempFolder();
  const pair = authority.issue("member");
  const files = [...tlsFlags(pair, authority.ca), ...tlsFlags(pair, authority.ca, "peer-")];

  const status = async (request: http.ClientRequest): Promise<number | undefined> => {
    const [response] = (await once(request.end(), "response")) as [http.IncomingMessage];
    response.resume();
    return response.statusCode;
  };

  for (const scheme of ["unix", "unixs"] as const) {
    it(`serves clients and peers at ${scheme}://`, async (t) => {
      const place = async (name: string): Promise<LabMember> =>
        new LabMember(await newPlace(join(root, scheme), name), "inside");
      const members = [await place("m1"), await place("m2")];
      const socketOf = (name: string, side: string): string => join(root, `${scheme}-${name}-${side}`);
      const cluster = members.map(({ place: { name } }) => `${name}=${scheme}://${socketOf(name, "peer")}`).join(",");
      for (const member of members) {
        const { name, clientPort } = member.place;
        await member.start([
          `--initial-cluster=${cluster}`,
          `--listen-peer-urls=${scheme}://${socketOf(name, "peer")}`,
          `--initial-advertise-peer-urls=${scheme}://${socketOf(name, "peer")}`,
          `--listen-client-urls=http://127.0.0.1:${clientPort},${scheme}://${socketOf(name, "client")}`,
          ...(scheme === "unixs" ? files : []),
        ]);
        t.after(() => member.dispose());
      }
      for (const member of members) await member.ready();
      const [first, second] = members as [LabMember, LabMember];
      await first.client.ok(KVService.put, put("a", "1"));
      assert.equal((await second.client.ok(KVService.range, get("a"))).kvs.length, 1);
      const place1 = { socketPath: socketOf("m1", "client"), path: "/version", agent: false } as const;
      const { cert, key } = authority.issue("client");
      const request =
        scheme === "unix" ? http.request(place1) : https.request({ ...place1, ca: authority.ca, cert, key });
      assert.equal(await status(request), 200);
      await Promise.all(members.map((member) => member.stop()));
      for (const {
        place: { name },
      } of members) {
        for (const side of ["peer", "client"]) assert.equal(existsSync(socketOf(name, side)), false);
      }
    });
  }
});
