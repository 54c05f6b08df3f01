/** A test fixture with all services in memory, and methods to create users and roles. */
import { bytesFromLatin1, EMPTY_BYTES } from "@quorate/base";
import {
  AuthService,
  type InternalRaftRequestBody,
  newAuthEnableRequest,
  newAuthenticateRequest,
  newAuthRoleAddRequest,
  newAuthRoleGrantPermissionRequest,
  newAuthUserAddRequest,
  newAuthUserGrantRoleRequest,
  newPermission,
  type PermissionType,
} from "@quorate/proto";
import { type Credentials, NO_CREDENTIALS } from "../call/call.ts";
import { Limits } from "../limits/limits.ts";
import { Services } from "../services.ts";
import { labPasswords } from "./lab-passwords.ts";
import { ServiceLab, type TestHooks } from "./service-lab.ts";
import { SingleMember, type SingleMemberOptions } from "./single-member.ts";

export type LabPermission = { readonly permType: PermissionType; readonly key: string; readonly rangeEnd?: string };

const passwordOf = (user: string): string => `password of ${user}`;
const unused = (): never => {
  throw new Error("no sums are made here");
};

/** A member that remembers what it was asked to propose. */
class RememberingMember extends SingleMember {
  readonly proposedBodies: InternalRaftRequestBody[] = [];

  override propose(...args: Parameters<SingleMember["propose"]>): void {
    this.proposedBodies.push(args[1]);
    super.propose(...args);
  }
}

export class UsersLab extends ServiceLab {
  readonly server: RememberingMember;
  readonly services: Services;
  /** The limiter, if `hasLimits` is set. It starts without rules. */
  readonly limiter: Limits | undefined;

  constructor(t: TestHooks, options?: SingleMemberOptions & { readonly hasLimits?: boolean }) {
    const server = new RememberingMember(options);
    const limiter = options?.hasLimits === true ? new Limits(server) : undefined;
    super(t, server, [], { limiter });
    this.limiter = limiter;
    this.server = server;
    this.services = new Services(this.registry, server, {
      load: this.load,
      sha1: unused,
      newSha256: unused,
      isServingWhileDefragmenting: true,
      unixSeconds: () => 0,
      random: () => 0,
      passwords: labPasswords,
      newSecret: () => "secret",
    });
  }

  async addRole(name: string, permissions: readonly LabPermission[]): Promise<void> {
    await this.ok(AuthService.roleAdd, newAuthRoleAddRequest({ name }));
    for (const { permType, key, rangeEnd } of permissions) {
      const end = rangeEnd === undefined ? EMPTY_BYTES : bytesFromLatin1(rangeEnd);
      const perm = newPermission({ permType, key: bytesFromLatin1(key), rangeEnd: end });
      await this.ok(AuthService.roleGrantPermission, newAuthRoleGrantPermissionRequest({ name, perm }));
    }
  }

  /** A user with a password, and perhaps a role. */
  async addUser(name: string, role?: string): Promise<void> {
    await this.ok(AuthService.userAdd, newAuthUserAddRequest({ name, password: passwordOf(name) }));
    if (role !== undefined) await this.ok(AuthService.userGrantRole, newAuthUserGrantRoleRequest({ user: name, role }));
  }

  /** Creates the root user, and enables auth. */
  async enable(): Promise<void> {
    await this.addUser("root", "root");
    await this.ok(AuthService.authEnable, newAuthEnableRequest());
  }

  async logIn(name: string): Promise<Credentials> {
    const request = newAuthenticateRequest({ name, password: passwordOf(name) });
    const { token } = await this.ok(AuthService.authenticate, request);
    return { ...NO_CREDENTIALS, token };
  }
}
