/**
 * Decides whether --rejoin-token lets a removed member give up its data, so that its next start joins the cluster again
 * (docs/adr/0019). A supervisor restarts a removed member with the same token, and must not undo the removal. So the
 * member saves its token whenever it runs with a leader, and only another token asks for a rejoin.
 */

/** The saved token, which is part of the member's data. */
export type TokenFile = {
  readonly read: () => string | undefined;
  readonly write: (token: string) => void;
};

/** The token of one process. */
export class RejoinToken {
  readonly #token: string;
  readonly #file: TokenFile;
  /** Once this is true the token is used up, even if the file could not be written. */
  #hasHadLeader = false;

  constructor(token: string, file: TokenFile) {
    this.#token = token;
    this.#file = file;
  }

  /** A member that has a leader is still in the cluster, so this token cannot be meant for a later removal. */
  sawLeader(): void {
    if (!this.#hasHadLeader) this.#file.write(this.#token);
    this.#hasHadLeader = true;
  }

  /** If this is true after a removal, the member gives up its data once `confirmRemoval` has no doubt. */
  get asksForRejoin(): boolean {
    return !this.#hasHadLeader && this.#file.read() !== this.#token;
  }
}
