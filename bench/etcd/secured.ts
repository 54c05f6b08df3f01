/** The cost of auth and TLS: the same load with TLS, with neither and with both, on one cluster. */
import {
  AuthService,
  decodeAuthenticateResponse,
  encodeAuthEnableRequest,
  encodeAuthenticateRequest,
  encodeAuthRoleAddRequest,
  encodeAuthRoleGrantPermissionRequest,
  encodeAuthUserAddRequest,
  encodeAuthUserGrantRoleRequest,
  newAuthEnableRequest,
  newAuthenticateRequest,
  newAuthRoleAddRequest,
  newAuthRoleGrantPermissionRequest,
  newAuthUserAddRequest,
  newAuthUserGrantRoleRequest,
  newPermission,
  PermissionType,
} from "@quorate/proto";
import { Caller } from "./caller.ts";
import { Cluster } from "./cluster.ts";
import { type H2loadJob, h2loadThroughput } from "./h2load.ts";
import { singleGet, singlePut } from "./messages.ts";
import { h2loadJob, PUT_PATH, RANGE_PATH, warmUp } from "./scenarios.ts";
import type { Turn } from "./turn.ts";

export async function secured(turn: Turn): Promise<void> {
  const { system, folder } = turn;
  const cluster = await Cluster.start({ system, members: 3, folder, isSecured: true });
  const caller = new Caller("127.0.0.1", cluster.leaderPort);
  try {
    const plain = h2loadJob(turn, cluster);
    const overTls = { ...plain, port: cluster.leaderSecurePort, isSecured: true };
    await warmUp(turn, cluster);
    if (turn.wants("tput")) turn.record("tput", await rateOf(overTls, caller, "put"));
    // The gets need their key.
    await caller.call(PUT_PATH, singlePut());
    const plainRates = new Map<"put" | "get", number>();
    for (const what of ["put", "get"] as const)
      if (turn.wants(`u${what}`)) plainRates.set(what, await rateOf(plain, caller, what));
    caller.token = await logIn(caller);
    const byUser = { ...overTls, token: caller.token };
    for (const [what, rate] of plainRates) turn.record(`u${what}`, (100 * (await rateOf(byUser, caller, what))) / rate);
  } finally {
    caller.close();
    await cluster.kill();
  }
}

/** Calls a second. */
async function rateOf(job: Omit<H2loadJob, "path" | "request">, caller: Caller, what: "put" | "get"): Promise<number> {
  const before = await caller.revision();
  const work =
    what === "put" ? { path: PUT_PATH, request: singlePut() } : { path: RANGE_PATH, request: singleGet(false) };
  const { perSecond, answers, answerBytes } = await h2loadThroughput({ ...job, ...work });
  // An error response has no body.
  if (answerBytes < 1) throw new Error("the answers are empty");
  if (what === "put" && (await caller.revision()) - before < answers) throw new Error("not every put was made");
  return perSecond;
}

/** Creates a user with the load's permissions, enables auth, and returns a token. */
async function logIn(caller: Caller): Promise<string> {
  const perm = newPermission({ permType: PermissionType.READWRITE, key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) });
  const add = (name: string): Promise<unknown> =>
    caller.call(AuthService.userAdd.path, encodeAuthUserAddRequest(newAuthUserAddRequest({ name, password: name })));
  const grant = (user: string, role: string): Promise<unknown> =>
    caller.call(
      AuthService.userGrantRole.path,
      encodeAuthUserGrantRoleRequest(newAuthUserGrantRoleRequest({ user, role })),
    );
  await add("root");
  await grant("root", "root");
  await caller.call(AuthService.roleAdd.path, encodeAuthRoleAddRequest(newAuthRoleAddRequest({ name: "all" })));
  const granted = newAuthRoleGrantPermissionRequest({ name: "all", perm });
  await caller.call(AuthService.roleGrantPermission.path, encodeAuthRoleGrantPermissionRequest(granted));
  await add("loader");
  await grant("loader", "all");
  await caller.call(AuthService.authEnable.path, encodeAuthEnableRequest(newAuthEnableRequest()));
  const asked = encodeAuthenticateRequest(newAuthenticateRequest({ name: "loader", password: "loader" }));
  return decodeAuthenticateResponse(await caller.call(AuthService.authenticate.path, asked)).token;
}
