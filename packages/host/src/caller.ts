/** The caller of a proposal. It is stored in the entry, so that every member checks the same permissions. */

export type Caller = {
  /** "" if auth is disabled. */
  readonly user: string;
  /** The auth revision under which the request was admitted. */
  readonly authRevision: number;
  /** Set if the member itself makes the request, and not a client. This field is not stored in the entry. */
  readonly isMember?: true;
};

/** An anonymous client, or the member itself. */
export const NOBODY: Caller = { user: "", authRevision: 0 };
