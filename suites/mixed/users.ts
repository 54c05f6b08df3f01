/**
 * Enables and disables auth. The load's clients do not log in, so they pause meanwhile. Every member must know the
 * users, whichever side created them.
 */
import { Metadata, type MethodDescriptor } from "@quorate/grpc";
import { CallError } from "@quorate/harness";
import {
  AuthService,
  encodeUtf8,
  KVService,
  newAuthDisableRequest,
  newAuthEnableRequest,
  newAuthenticateRequest,
  newAuthRoleAddRequest,
  newAuthRoleGrantPermissionRequest,
  newAuthUserAddRequest,
  newAuthUserGrantRoleRequest,
  newPermission,
  newRangeRequest,
  PermissionType,
} from "@quorate/proto";
import type { Seat } from "./cluster.ts";
import type { Side } from "./lines.ts";
import { pickSeat, type Scene } from "./scene.ts";

type Cluster = Scene["cluster"];

const ROOT = "root";
const GUEST = "guest";
const ALREADY_THERE = /already exists|already exist/;

export async function switchUsers(scene: Scene, side: Side): Promise<void> {
  const { cluster, world, history } = scene;
  world.hold();
  try {
    await cluster.wait("clients rest", async () =>
      history.operations.every(({ returned }) => returned !== undefined) ? true : undefined,
    );
    await createUsers(scene, pickSeat(scene, side));
    await setUsers(scene, pickSeat(scene, side), true);
    for (const seat of cluster.running) await checkGuest(scene, seat);
    await setUsers(scene, pickSeat(scene, side), false);
  } finally {
    world.release();
  }
}

/** They stay: the next member to join gets them too. */
async function createUsers({ cluster }: Scene, { place }: Seat): Promise<void> {
  const ensure = <Req, Res>(method: MethodDescriptor<Req, Res>, request: Req): Promise<unknown> =>
    cluster.wait(`${method.path} works`, () =>
      cluster.ask(place, method, request).catch((error: unknown) => {
        if (error instanceof CallError && ALREADY_THERE.test(error.message)) return true;
        throw error;
      }),
    );
  for (const name of [ROOT, GUEST]) {
    await ensure(AuthService.userAdd, newAuthUserAddRequest({ name, password: name }));
    await ensure(AuthService.roleAdd, newAuthRoleAddRequest({ name }));
    await ensure(AuthService.userGrantRole, newAuthUserGrantRoleRequest({ user: name, role: name }));
  }
  const perm = newPermission({ permType: PermissionType.READ, key: encodeUtf8(GUEST) });
  await ensure(AuthService.roleGrantPermission, newAuthRoleGrantPermissionRequest({ name: GUEST, perm }));
}

async function setUsers({ cluster }: Scene, { place }: Seat, isOn: boolean): Promise<void> {
  await cluster.wait(`users are switched ${isOn ? "on" : "off"}`, async () => {
    if ((await areOn(cluster, place)) === isOn) return true;
    if (isOn) await cluster.ask(place, AuthService.authEnable, newAuthEnableRequest());
    else await cluster.ask(place, AuthService.authDisable, newAuthDisableRequest(), await login(cluster, place, ROOT));
    return undefined;
  });
  await cluster.wait("all members know it", async () => {
    const found = await Promise.all(cluster.running.map((seat) => areOn(cluster, seat.place)));
    return found.every((known) => known === isOn) ? true : undefined;
  });
}

/** Whether a member refuses unauthenticated requests. */
async function areOn(cluster: Cluster, place: Seat["place"]): Promise<boolean> {
  try {
    await cluster.ask(place, KVService.range, newRangeRequest({ key: encodeUtf8(GUEST) }));
    return false;
  } catch (error) {
    if (error instanceof CallError && error.message.includes("user name is empty")) return true;
    throw error;
  }
}

async function login(cluster: Cluster, place: Seat["place"], name: string): Promise<Metadata> {
  const request = newAuthenticateRequest({ name, password: name });
  const { token } = await cluster.ask(place, AuthService.authenticate, request);
  return Metadata.of([["token", token]]);
}

/** A guest may read one key, and no other. */
async function checkGuest({ cluster }: Scene, { place, side }: Seat): Promise<void> {
  const token = await cluster.wait("the guest logs in", () => login(cluster, place, GUEST));
  const read = (key: string): Promise<unknown> =>
    cluster.ask(place, KVService.range, newRangeRequest({ key: encodeUtf8(key) }), token);
  await cluster.wait("the guest reads", () => read(GUEST));
  await cluster.wait("the guest is refused", async () => {
    try {
      await read(ROOT);
    } catch (error) {
      if (error instanceof CallError && error.message.includes("permission denied")) return true;
      throw error;
    }
    throw new Error(`${place.name} (${side}) lets a guest read what is not his`);
  });
}
