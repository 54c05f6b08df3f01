/** Runs h2spec, the conformance suite of HTTP/2 and HPACK, against our server. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { commandOutput, findProgram, notInstalled } from "@quorate/testkit";
import { GrpcServer } from "./node-server.ts";
import { Router } from "./router.ts";

const H2SPEC = findProgram("h2spec");
const BODY = new TextEncoder().encode("quorate\n");
const GRACE_MS = 1_000;
/** h2spec opens one stream more than the advertised limit. */
const MAX_STREAMS = 100;

describe("grpc/node-h2spec", { skip: H2SPEC === undefined && notInstalled("h2spec", "h2spec") }, () => {
  it("passes every case in strict mode", async (t) => {
    const server = new GrpcServer({
      router: new Router(),
      limits: { maxConcurrentStreams: MAX_STREAMS },
      http: (_request, respond) => respond({ status: 200, headers: [["content-type", "text/plain"]], body: BODY }),
    });
    t.after(() => server.close(GRACE_MS));
    const { port } = await server.listen(0, "127.0.0.1");
    const output = await commandOutput(H2SPEC, ["--strict", "-h", "127.0.0.1", "-p", String(port)]);
    assert.match(output, /^(\d{3}) tests, \1 passed, 0 skipped, 0 failed$/m);
  });
});
