/**
 * The user and the client that views work with. Permissions here only decide which controls are shown, because the
 * member checks every request itself.
 */
import { fail } from "@quorate/base";
import type { Client, Permission } from "@quorate/client";
import { createContext } from "preact";
import { useContext } from "preact/hooks";

export type User = {
  readonly name: string;
  /** The combined permissions of the user's roles. For root they cover every key. */
  readonly permissions: readonly Permission[];
};

export type Session = {
  /** Talks only to the member that served the page. It stays the same if the same user logs in again. */
  readonly client: Client;
  /** Undefined while auth is disabled. */
  readonly user: User | undefined;
  /** Whether the user has the root role. It is also true while auth is disabled. */
  readonly isRoot: boolean;
  /** Whether the dashboard is read-only, in which case views hide every control that writes. */
  readonly isReadOnly: boolean;
};

export const SessionContext = createContext<Session | undefined>(undefined);

export function useSession(): Session {
  return useContext(SessionContext) ?? fail("the view is registered as one that needs a session");
}
