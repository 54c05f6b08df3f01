/** Opens and ends the session. It loads the member's settings, logs in and out, and restores a login after a reload. */
import { batch, signal } from "@preact/signals";
import { ClientError, type Permission } from "@quorate/client";
import { needsLogin } from "./activity.ts";
import { authenticate, Connection, jsonOf, MEMBER_URL, type Relay, relay, withAccessCode } from "./connection.ts";
import type { Session, User } from "./session.ts";
import { readStored, writeStored } from "./storage.ts";

/** The body of /ui/settings.json. */
export type Settings = {
  readonly isReadOnly: boolean;
  readonly hasGateway: boolean;
  /** Undefined while the member does not know, because its data is not current. */
  readonly isAuthEnabled?: boolean;
  readonly hasLeader: boolean;
  /** Set by `quorate ui` if the request lacked the right access code. All other fields are then missing. */
  readonly needsCode?: true;
  readonly relay?: Relay;
};

export type Access =
  | { readonly kind: "loading" }
  | { readonly kind: "failed"; readonly error: unknown }
  | { readonly kind: "login" }
  | { readonly kind: "code" }
  | { readonly kind: "open"; readonly session: Session; readonly connection: Connection };

export type Credentials = { readonly name: string; readonly password: string };

/**
 * A login, as it is stored to survive a reload of the page. `isRoot` is stored too, because the member cannot look up
 * the user's roles if it has lost its quorum by then.
 */
type Login = { readonly name: string; readonly token: string; readonly isRoot?: boolean };

/** The storage key includes the URL, because one origin can serve several clusters under different paths. */
const STORED_LOGIN = `quorate.login ${MEMBER_URL}`;
const EVERY_KEY: readonly Permission[] = [{ access: "readwrite", keys: { prefix: "" } }];

export const access = signal<Access>({ kind: "loading" });

/** Whether the member has reported that auth is disabled. */
export const isAuthDisabled = signal(false);

export async function loadSettings(signal?: AbortSignal): Promise<Settings> {
  const settings = await jsonOf<Settings>(
    fetch("settings.json", { signal: signal ?? null, headers: withAccessCode() }),
  );
  isAuthDisabled.value = settings.isAuthEnabled === false;
  // If `quorate ui` serves the page, it may have restarted with a new access code, or switched to another member.
  if (settings.needsCode) change({ kind: "code" });
  else if (JSON.stringify(settings.relay) !== JSON.stringify(relay.peek())) relay.value = settings.relay;
  return settings;
}

/** Opens a session if auth is disabled or this tab has logged in before. */
export async function resume(): Promise<void> {
  change({ kind: "loading" });
  try {
    const settings = await loadSettings();
    if (settings.needsCode) return;
    if (!settings.hasGateway)
      throw new Error("The dashboard needs the JSON gateway, but this member runs with --enable-grpc-gateway=false.");
    const stored = readStored("sessionStorage", STORED_LOGIN);
    // A member that does not know yet refuses nothing that it can serve, so it needs no new login.
    if (!(settings.isAuthEnabled ?? stored !== undefined)) await open(settings, undefined);
    // `quorate ui` has logged in on behalf of the page. If the member has no leader, the user's roles cannot be looked
    // up, so assume that the user is root.
    else if (settings.relay?.user)
      await open(settings, { name: settings.relay.user, token: "", isRoot: !settings.hasLeader });
    else if (stored === undefined) change({ kind: "login" });
    else await open(settings, JSON.parse(stored));
  } catch (error) {
    if (error instanceof ClientError && error.code === "Unauthenticated") logOut();
    else change({ kind: "failed", error });
  }
}

export async function logIn({ name, password }: Credentials): Promise<void> {
  const token = await authenticate(name, password);
  const current = access.peek();
  if (current.kind !== "open" || current.session.user?.name !== name)
    return open(await loadSettings(), { name, token });
  current.connection.token = token;
  store({ name, token, isRoot: current.session.isRoot });
  needsLogin.value = false;
}

/** Forgets the token. etcd's API cannot revoke one, so it stays valid until it expires. */
export function logOut(): void {
  writeStored("sessionStorage", STORED_LOGIN, undefined);
  change({ kind: "login" });
}

async function open({ isReadOnly }: Settings, login: Login | undefined): Promise<void> {
  const connection: Connection = new Connection(login?.token, () => {
    const current = access.peek();
    if (current.kind !== "open" || current.connection !== connection) return;
    if (relay.peek() === undefined) needsLogin.value = true;
    else change({ kind: "code" });
  });
  const { client } = connection;
  try {
    const permissions = login === undefined || login.isRoot ? EVERY_KEY : await permissionsOf(login.name, connection);
    const isRoot = permissions === EVERY_KEY;
    const user: User | undefined = login && { name: login.name, permissions };
    if (login !== undefined) store({ ...login, isRoot });
    change({ kind: "open", session: { client, user, isRoot, isReadOnly }, connection });
  } catch (error) {
    await client.close({ force: true });
    throw error;
  }
}

/** Updates the session if `connection` is still the current one. The open views keep their state. */
export function amend(connection: Connection, changes: Partial<Omit<Session, "client">>): void {
  const current = access.peek();
  if (current.kind !== "open" || current.connection !== connection) return;
  const session = { ...current.session, ...changes };
  const textOf = ({ user, isRoot, isReadOnly }: Session): string => JSON.stringify([user, isRoot, isReadOnly]);
  if (textOf(session) === textOf(current.session)) return;
  const { user, isRoot } = session;
  if (user === undefined) {
    connection.token = undefined;
    writeStored("sessionStorage", STORED_LOGIN, undefined);
  } else if (connection.token !== undefined) store({ name: user.name, token: connection.token, isRoot });
  access.value = { ...current, session };
}

export async function rightsOfUser(name: string, connection: Connection): Promise<Pick<Session, "user" | "isRoot">> {
  const permissions = await permissionsOf(name, connection);
  return { user: { name, permissions }, isRoot: permissions === EVERY_KEY };
}

/** Collects the permissions of the user's roles. This needs no root role: users may read their own roles. */
async function permissionsOf(name: string, { client: { auth } }: Connection): Promise<readonly Permission[]> {
  const { roles } = await auth.users.get(name);
  if (roles.includes("root")) return EVERY_KEY;
  return (await Promise.all(roles.map((role) => auth.roles.get(role)))).flatMap(({ permissions }) => permissions);
}

function store(login: Login): void {
  writeStored("sessionStorage", STORED_LOGIN, JSON.stringify(login));
}

function change(next: Access): void {
  const last = access.peek();
  batch(() => {
    access.value = next;
    needsLogin.value = false;
  });
  if (last.kind === "open") void last.session.client.close({ force: true });
}
