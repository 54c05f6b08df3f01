/**
 * etcd's Auth service: users, roles and login. Changes go through the log, and every member validates them when it
 * applies them (machine, auth-changes.ts). Reads are linearizable. A password never enters the log: only its hash does.
 * etcd sends its reads through the log too, but they change nothing.
 */
import { EMPTY_BYTES, equalBytes, fail } from "@quorate/base";
import { checkRoot, isNameTooLong, memberBehavior } from "@quorate/machine";
import {
  type AuthenticateRequest,
  type AuthenticateResponse,
  AuthService as AuthMethods,
  type AuthRoleGetRequest,
  type AuthRoleGetResponse,
  type AuthRoleGrantPermissionRequest,
  type AuthStatusRequest,
  type AuthStatusResponse,
  type AuthUserAddRequest,
  type AuthUserChangePasswordRequest,
  type AuthUserGetRequest,
  type AuthUserGetResponse,
  encodeUtf8,
  type InternalRaftRequestBody,
  newAuthUserAddRequest,
  newAuthUserChangePasswordRequest,
  newInternalAuthenticateRequest,
  newPermission,
  PermissionType,
  type ResponseHeader,
} from "@quorate/proto";
import type { Call } from "../call/call.ts";
import { passes } from "../call/checks.ts";
import { newHeader } from "../call/header.ts";
import { failCall } from "../call/statuses.ts";
import type { EtcdServer, Settled } from "../etcd-server.ts";
import type { MethodRegistry } from "../gates/method-registry.ts";
import { authStatusNeeds, METHODS } from "../methods.ts";
import { loginRefuser, type OnLoginFailed, type RefuseLogin } from "./failed-login.ts";
import { grantPermission } from "./grant.ts";
import { PasswordQueue } from "./password-queue.ts";
import type { Passwords } from "./ports.ts";

/** The longest password that bcrypt accepts. */
const MAX_PASSWORD_BYTES = 72;

export type AuthDeps = {
  readonly passwords: Passwords;
  /** Returns an unguessable string, the first part of a simple token. */
  readonly newSecret: () => string;
  readonly onLoginFailed?: OnLoginFailed | undefined;
};

/** A response that has only a header. */
type Done = { header: ResponseHeader | undefined };
/** A change of users or roles, as it is stored in the log. */
type Change = InternalRaftRequestBody;

/** The permission that RoleGet reports for the role root. */
const ALL_KEYS = newPermission({ permType: PermissionType.READWRITE, rangeEnd: Uint8Array.of(0) });

export class AuthService {
  readonly #server: EtcdServer;
  readonly #deps: AuthDeps;
  readonly #passwords: PasswordQueue;
  readonly #refuseLogin: RefuseLogin;

  constructor(server: EtcdServer, deps: AuthDeps) {
    this.#server = server;
    this.#deps = deps;
    this.#passwords = new PasswordQueue(deps.passwords);
    this.#refuseLogin = loginRefuser(server, deps.onLoginFailed);
  }

  register(registry: MethodRegistry): void {
    const { auth } = METHODS;
    registry
      .unary(AuthMethods.authEnable, auth.authEnable, this.#changing("authEnable"))
      .unary(AuthMethods.authDisable, auth.authDisable, this.#changing("authDisable"))
      .unary(AuthMethods.authStatus, authStatusNeeds(this.#server.version), (_request, call) => this.#status(call))
      .unary(AuthMethods.authenticate, auth.authenticate, (request, call) => this.#authenticate(request, call));
    registry
      .unary(AuthMethods.userAdd, auth.userAdd, (request, call) => this.#addUser(request, call))
      .unary(AuthMethods.userGet, auth.userGet, (request, call) => this.#getUser(request, call))
      .unary(AuthMethods.userList, auth.userList, (_request, call) =>
        this.#asRoot(call, () => call.respond({ header: this.#header(), users: this.#auth.userNames() })),
      )
      .unary(AuthMethods.userDelete, auth.userDelete, this.#changing("authUserDelete"))
      .unary(AuthMethods.userChangePassword, auth.userChangePassword, (request, call) =>
        this.#changePassword(request, call),
      )
      .unary(AuthMethods.userGrantRole, auth.userGrantRole, this.#changing("authUserGrantRole"))
      .unary(AuthMethods.userRevokeRole, auth.userRevokeRole, this.#changing("authUserRevokeRole"));
    registry
      .unary(AuthMethods.roleAdd, auth.roleAdd, (value, call) => {
        if (isNameTooLong(value.name)) failCall(call, "NameTooLong");
        else this.#change(call, { kind: "authRoleAdd", value });
      })
      .unary(AuthMethods.roleGet, auth.roleGet, (request, call) => this.#getRole(request, call))
      .unary(AuthMethods.roleList, auth.roleList, (_request, call) =>
        this.#asRoot(call, () => call.respond({ header: this.#header(), roles: this.#auth.roleNames() })),
      )
      .unary(AuthMethods.roleDelete, auth.roleDelete, this.#changing("authRoleDelete"))
      .unary(AuthMethods.roleGrantPermission, auth.roleGrantPermission, (request, call) => this.#grant(request, call))
      .unary(AuthMethods.roleRevokePermission, auth.roleRevokePermission, this.#changing("authRoleRevokePermission"));
  }

  /** The auth store. It is looked up each time, because installing a snapshot replaces the state machine. */
  get #auth(): EtcdServer["machine"]["parts"]["auth"] {
    return this.#server.machine.parts.auth;
  }

  #header(): ResponseHeader {
    return newHeader(this.#server, this.#server.machine.parts.store.currentRev);
  }

  /** Returns a handler that proposes its request unchanged. */
  #changing<K extends Change["kind"]>(kind: K) {
    return (value: Extract<Change, { readonly kind: K }>["value"], call: Call<never, Done>): void =>
      this.#change(call, { kind, value } as unknown as Change);
  }

  /** @param refusal Called once the change is applied. It returns an error if the change has had no effect. */
  #change(call: Call<never, Done>, change: Change, refusal?: () => "UserWithoutPassword" | undefined): void {
    this.#server.propose(call.client.caller, change, (settled) => {
      if (settled.kind === "failed") return failCall(call, settled.code);
      if (settled.kind !== "done") fail(`a change of users was settled as ${settled.kind}`);
      const code = refusal?.();
      if (code === undefined) call.respond({ header: newHeader(this.#server, settled.revision) });
      else failCall(call, code);
    });
  }

  #grant(value: AuthRoleGrantPermissionRequest, call: Call<never, Done>): void {
    if (value.perm === undefined) return this.#change(call, { kind: "authRoleGrantPermission", value });
    const { permType, key, rangeEnd } = value.perm;
    // Copy the keys, because they may point into the receive buffer and are needed again after the proposal.
    const perm = { permType, key: Uint8Array.from(key), rangeEnd: Uint8Array.from(rangeEnd) };
    grantPermission(this.#server, { caller: call.client.caller, name: value.name, perm }, (result) => {
      if (result.kind === "failed") failCall(call, result.code);
      else call.respond({ header: newHeader(this.#server, result.revision) });
    });
  }

  #addUser(request: AuthUserAddRequest, call: Call<AuthUserAddRequest, Done>): void {
    const { name, options, password, hashedPassword } = request;
    if (isNameTooLong(name)) return failCall(call, "NameTooLong");
    const add = (hash: string): void =>
      this.#change(call, {
        kind: "authUserAdd",
        value: newAuthUserAddRequest({ name, options, hashedPassword: hash }),
      });
    if (options?.noPassword === true) add(hashedPassword);
    else this.#hash(password, call, add);
  }

  #changePassword(request: AuthUserChangePasswordRequest, call: Call<AuthUserChangePasswordRequest, Done>): void {
    const { name, password, hashedPassword } = request;
    // The entry leaves a user who was added without a password as it is. Divergence: etcd then reports success.
    const refusal = () => (this.#auth.user(name)?.options?.noPassword === true ? "UserWithoutPassword" : undefined);
    const change = (hash: string): void => {
      const value = newAuthUserChangePasswordRequest({ name, hashedPassword: hash });
      this.#change(call, { kind: "authUserChangePassword", value }, refusal);
    };
    // A client may send a hash instead of a password.
    if (password === "") change(hashedPassword);
    else this.#hash(password, call, change);
  }

  /** Calls `go` with the hash in padded base64, as the log stores it. */
  #hash<Req>(password: string, call: Call<Req, Done>, go: (hash: string) => void): void {
    if (encodeUtf8(password).length > MAX_PASSWORD_BYTES) return failCall(call, "PasswordTooLong");
    this.#passwords.hash(password, call, (hash) => {
      const text = hash.toBase64({ omitPadding: true });
      go(text.padEnd(4 * Math.ceil(text.length / 4), "="));
    });
  }

  #authenticate(request: AuthenticateRequest, call: Call<AuthenticateRequest, AuthenticateResponse>): void {
    // A login may wait a long time for bcrypt, and must not hold back the connection's other calls. Setting `onCancel`
    // exempts the login from the connection's limit on running calls.
    call.onCancel = () => {};
    this.#upToDate(call, () => {
      if (call.isFinished) return;
      const auth = this.#auth;
      if (!auth.isEnabled) return failCall(call, "AuthNotEnabled");
      const { name, password } = request;
      const user = auth.user(name);
      if (user?.options?.noPassword === true) return this.#refuseLogin(call, name, "NoPasswordUser");
      // Copy the hash, because the stored bytes are only valid until the backend changes.
      const hash = user === undefined ? undefined : Uint8Array.from(user.password);
      this.#passwords.verify({ name, password, hash }, call, (isRight) => {
        if (isRight && hash !== undefined) this.#logIn(request, call, hash);
        else this.#refuseLogin(call, name, "AuthFailed");
      });
    });
  }

  /** @param checkedHash the hash against which the password was verified. */
  #logIn(
    request: AuthenticateRequest,
    call: Call<AuthenticateRequest, AuthenticateResponse>,
    checkedHash: Uint8Array,
  ): void {
    const value = newInternalAuthenticateRequest({ name: request.name, simpleToken: this.#deps.newSecret() });
    this.#server.propose(call.client.caller, { kind: "authenticate", value }, (settled) => {
      if (settled.kind === "failed") return failCall(call, settled.code);
      if (settled.kind !== "authenticated") fail(`a login was settled as ${settled.kind}`);
      // Verify again only if the password has changed meanwhile. Other auth changes must not requeue the login.
      const hash = this.#auth.user(request.name)?.password ?? EMPTY_BYTES;
      if (equalBytes(hash, checkedHash)) this.#issueToken(request.name, settled, call);
      else this.#authenticate(request, call);
    });
  }

  #issueToken(
    user: string,
    { revision, token, authRevision }: Extract<Settled, { readonly kind: "authenticated" }>,
    call: Call<AuthenticateRequest, AuthenticateResponse>,
  ): void {
    const header = newHeader(this.#server, revision);
    const { signedTokens } = this.#server;
    if (signedTokens === undefined) return call.respond({ header, token });
    const passwordStamp = this.#auth.accessOf(user)?.passwordStamp ?? 0;
    signedTokens.sign({ user, authRevision, passwordStamp }, (signed) => {
      if (signed === undefined) failCall(call, "VerifyOnly");
      else call.respond({ header, token: signed });
    });
  }

  #status(call: Call<AuthStatusRequest, AuthStatusResponse>): void {
    this.#upToDate(call, () => {
      const { isEnabled: enabled, revision: authRevision } = this.#auth;
      call.respond({ header: this.#header(), enabled, authRevision });
    });
  }

  /** Users may see their own roles. */
  #getUser({ name }: AuthUserGetRequest, call: Call<AuthUserGetRequest, AuthUserGetResponse>): void {
    this.#upToDate(call, () => {
      if (name !== call.client.caller.user && !this.#isRoot(call)) return;
      const user = this.#auth.user(name);
      if (user === undefined) failCall(call, "UserNotFound");
      else call.respond({ header: this.#header(), roles: user.roles });
    });
  }

  /** Users may read the roles that they are granted. */
  #getRole({ role: name }: AuthRoleGetRequest, call: Call<AuthRoleGetRequest, AuthRoleGetResponse>): void {
    this.#upToDate(call, () => {
      const auth = this.#auth;
      const isHolder = auth.user(call.client.caller.user)?.roles.includes(name) === true;
      if (!isHolder && !this.#isRoot(call)) return;
      const role = auth.role(name);
      if (role === undefined) return failCall(call, "RoleNotFound");
      const isAll = name === "root" && memberBehavior(this.#server.version).listsRootPermission;
      call.respond({ header: this.#header(), perm: isAll ? [ALL_KEYS] : role.keyPermission });
    });
  }

  /** Fails the call, and returns false, unless the caller has the root role. */
  #isRoot<Req, Res>(call: Call<Req, Res>): boolean {
    return passes(call, () => checkRoot({ auth: this.#auth }, call.client.caller));
  }

  /**
   * Waits for a read index, and then calls `go` if the caller has the root role. The role was already checked when the
   * call arrived, but possibly against stale state.
   */
  #asRoot<Req, Res>(call: Call<Req, Res>, go: () => void): void {
    this.#upToDate(call, () => {
      if (this.#isRoot(call)) go();
    });
  }

  /** Calls `go` once this member has applied everything that was committed when the call arrived. */
  #upToDate<Req, Res>(call: Call<Req, Res>, go: () => void): void {
    this.#server.confirmRead((failure) => {
      if (failure === undefined) go();
      else failCall(call, failure);
    });
  }
}
