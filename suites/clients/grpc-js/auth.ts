/** Auth requests of grpc-js while auth is not configured. None adds a user or a role, which would change the state. */
import type { Checks } from "../checks.ts";
import { bytes, withoutIdentities } from "./calls.ts";
import type { GrpcJs, Message } from "./client.ts";

const LONG = "x".repeat(73);

/** Requests that fail, each named after the reason. */
const REFUSED: Readonly<Record<string, readonly [method: string, request: Message]>> = {
  "no users to enable it with": ["AuthEnable", {}],
  "a user's password, while it is off": ["Authenticate", { name: "root", password: "secret" }],
  "no user name": ["Authenticate", {}],
  "a user without a name": ["UserAdd", { password: "secret" }],
  "a user without a name or a password": ["UserAdd", { options: { no_password: true } }],
  "a user with a long password": ["UserAdd", { name: "a", password: LONG }],
  "a long password in two-byte letters": ["UserAdd", { name: "a", password: "\u00e9".repeat(37) }],
  "a long password without a name": ["UserAdd", { password: LONG }],
  "get an unknown user": ["UserGet", { name: "a" }],
  "delete an unknown user": ["UserDelete", { name: "root" }],
  "a password for an unknown user": ["UserChangePassword", { name: "a", password: "secret" }],
  "a long password for an unknown user": ["UserChangePassword", { name: "a", password: LONG }],
  "grant to an unknown user": ["UserGrantRole", { user: "a", role: "root" }],
  "revoke from an unknown user": ["UserRevokeRole", { name: "a", role: "root" }],
  "a role without a name": ["RoleAdd", {}],
  "no role to show": ["RoleGet", { role: "a" }],
  "no role to delete": ["RoleDelete", { role: "root" }],
  "a grant of nothing": ["RoleGrantPermission", { name: "a" }],
  "a grant without a key": ["RoleGrantPermission", { name: "a", perm: {} }],
  "a grant without a key, to the end": ["RoleGrantPermission", grant("", "\0")],
  "a grant of an empty range": ["RoleGrantPermission", grant("b", "b")],
  "a grant of a range backwards": ["RoleGrantPermission", grant("b", "a")],
  "a grant of a key": ["RoleGrantPermission", grant("b")],
  "a grant of a range": ["RoleGrantPermission", grant("b", "c")],
  "a grant to the end": ["RoleGrantPermission", grant("b", "\0")],
  "a permission to revoke": ["RoleRevokePermission", { role: "a", key: bytes("b") }],
};

export const AUTH: Checks<GrpcJs> = {
  "auth, while it is off": async (client) => {
    const saw: Message[] = [];
    for (const name of ["AuthDisable", "AuthStatus", "UserList", "RoleList"])
      saw.push(withoutIdentities(await client.call(`Auth/${name}`, {})));
    return saw;
  },
  "what auth refuses, while it is off": async (client) => {
    const saw: Record<string, unknown> = {};
    for (const [what, [method, request]] of Object.entries(REFUSED))
      saw[what] = await client.fails(`Auth/${method}`, request);
    return saw;
  },
};

function grant(key: string, end = ""): Message {
  return { name: "a", perm: { permType: "READ", key: bytes(key), range_end: bytes(end) } };
}
