/** The services of one in-memory member, served by gRPC and the HTTP fronts on one port, as in the server. */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { type ClientMemory, Limits, Services } from "@quorate/api";
import { labPasswords, SingleMember, type SingleMemberOptions } from "@quorate/api/testing";
import type { Timers } from "@quorate/base";
import { GrpcServer, Router } from "@quorate/grpc";
import {
  createHandlerServer,
  createHttpHandler,
  createHttpStreams,
  type Handler,
  nodeTimers,
  textLine,
} from "@quorate/http";
import { newSha256, sha1 } from "@quorate/storage";
import { type Reply, request } from "@quorate/testkit";
import { BasicLogins } from "../calls/basic-logins.ts";
import { heldConnections } from "../calls/node-held-connections.ts";
import { type AccessRules, clientStreams } from "../endpoints/client-handlers.ts";
import { ServiceRouter } from "../grpc/grpc.ts";
import { JsonGateway } from "../json/json-gateway.ts";
import { RestFront } from "../rest/rest-front.ts";

export const HOST = "127.0.0.1";
/** The gateway's request size limit. */
export const MAX_REQUEST_BYTES: number = 2 * 1024 * 1024;
const ANYBODY: AccessRules = { hostWhitelist: [], corsOrigins: ["*"] };

/** The handler of all other paths. */
const other: Handler = ({ method, body }, respond) => respond(textLine(200, `${method} ${body.length}`));

export type HttpLabOptions = SingleMemberOptions & {
  readonly rules?: AccessRules;
  readonly tls?: { readonly cert: string; readonly key: string };
  readonly timers?: Timers;
  readonly memory?: ClientMemory;
  /** With this callback the member has a limiter, which starts without rules. */
  readonly onLimited?: ConstructorParameters<typeof Limits>[1];
};

type Parts = Pick<HttpLab, "member" | "services" | "limiter" | "port" | "verified">;

export class HttpLab {
  readonly member: SingleMember;
  readonly services: Services;
  readonly limiter: Limits | undefined;
  readonly port: number;
  /** The passwords that were verified. */
  readonly verified: string[];

  constructor({ member, services, limiter, port, verified }: Parts) {
    this.member = member;
    this.services = services;
    this.limiter = limiter;
    this.port = port;
    this.verified = verified;
  }

  post(path: string, body: string | Uint8Array, headers: Record<string, string> = {}): Promise<Reply> {
    return request(this.port, "POST", path, { body, headers });
  }

  /** The parsed response of a call that must succeed. */
  async ok(path: string, message: unknown, headers: Record<string, string> = {}): Promise<Record<string, unknown>> {
    const { status, body } = await this.post(path, JSON.stringify(message), headers);
    assert.equal(status, 200, body);
    return JSON.parse(body) as Record<string, unknown>;
  }
}

export async function openHttpLab(
  t: TestContext,
  { rules = ANYBODY, tls, timers = nodeTimers, memory, onLimited, ...options }: HttpLabOptions = {},
): Promise<HttpLab> {
  const member = new SingleMember(options);
  const router = new Router();
  const limiter = onLimited && new Limits(member, onLimited);
  const registry = new ServiceRouter(router, member, undefined, undefined, { limiter });
  const verified: string[] = [];
  const services = new Services(registry, member, {
    sha1,
    newSha256,
    isServingWhileDefragmenting: true,
    passwords: {
      ...labPasswords,
      verify: (password, hash, done) => {
        verified.push(password);
        return labPasswords.verify(password, hash, done);
      },
    },
    newSecret: () => "secret",
    unixSeconds: () => 0,
    random: () => 0,
  });
  const deps = { methods: registry, timers };
  const gateway = new JsonGateway({ ...deps, maxRequestBytes: MAX_REQUEST_BYTES, maxCalls: 1_000 });
  const { maxRequestBytes } = member.limits;
  const keys = new RestFront({ ...deps, maxRequestBytes, logins: new BasicLogins(registry, newSha256) });
  const streams = clientStreams([gateway, keys], rules);
  const isSecure = tls !== undefined;
  const held = memory && heldConnections(memory, isSecure);
  const server = new GrpcServer({
    ...held,
    router,
    http: createHttpHandler(other, isSecure),
    httpStreams: createHttpStreams(streams, isSecure),
    http1: createHandlerServer(other, isSecure, { streams, budgetOf: held?.budgetOf }),
    ...(tls === undefined ? {} : { tls }),
  });
  t.after(async () => {
    services.stop();
    await server.close(0);
  });
  const { port } = await server.listen(0, HOST);
  return new HttpLab({ member, services, limiter, port, verified });
}
