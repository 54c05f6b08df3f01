/** What the connections of a load have in common, whatever their protocol. */
import type { Behaviour } from "./behaviour.ts";
import type { Request } from "./node-requests.ts";

/** Clients take this message for "not applied". */
export const REFUSED = "quorate: this client holds too much memory";
/** A stalled call ends with this message, and its outcome is unknown. */
export const DROPPED = "quorate: the response was dropped";

/** How the server has ended a call. */
export type Ending = {
  /** The call's number on its connection, from 0. */
  readonly call: number;
  /** The message of its status, or what happened instead. It is empty after a success. */
  readonly message: string;
  /** True if a part of a successful response had arrived. */
  readonly hadResponse: boolean;
};

export type ConnectionPlan = {
  readonly behaviour: Behaviour;
  readonly requestOf: (call: number) => Request;
  readonly onEnding: (ending: Ending) => void;
  /** The server has refused something without ending a call: the connection, or one more watch on a stream. */
  readonly onRefusal: (what: string) => void;
};

export interface LoadConnection {
  /** Resolves when the server has accepted or closed the connection, as far as the protocol shows that. */
  readonly opened: Promise<void>;
  /** True if the server has read everything that this connection wants to send, as far as the protocol shows that. */
  readonly isDelivered: boolean;
  /** Starts to send the calls. */
  start(): void;
  /** Lets a slow reader read a little. */
  step(): void;
  /** Cancels all calls, and sends no more. */
  cancel(): void;
}
