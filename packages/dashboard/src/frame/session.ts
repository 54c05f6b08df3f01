/** What a view knows of its user and its member. The member checks every request itself; this only shapes the page. */
import { fail } from "@quorate/base";
import type { Client, Permission } from "@quorate/client";
import { createContext } from "preact";
import { useContext } from "preact/hooks";

export type User = {
  readonly name: string;
  /** Of all roles of the user. Root has every key. */
  readonly permissions: readonly Permission[];
};

export type Session = {
  /** Talks only to the member that served the page. It stays the same if the same user logs in again. */
  readonly client: Client;
  /** Undefined while auth is disabled. */
  readonly user: User | undefined;
  /** Also true while auth is disabled. */
  readonly isRoot: boolean;
  /** Views leave out every control that writes. */
  readonly isReadOnly: boolean;
};

export const SessionContext = createContext<Session | undefined>(undefined);

export function useSession(): Session {
  return useContext(SessionContext) ?? fail("the view is registered as one that needs a session");
}
