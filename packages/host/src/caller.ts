/** The caller of a proposal. It is stored in the entry, so that every member checks the same permissions. */

export type Caller = {
  /** "" if auth is disabled. */
  readonly user: string;
  /** The auth revision under which the request was admitted. */
  readonly authRevision: number;
  /** The member acts on its own. This is not stored. */
  readonly isMember?: true;
};

/** An anonymous client, or the member itself. */
export const NOBODY: Caller = { user: "", authRevision: 0 };
