/**
 * Keeps the active alarms, and stores them in the backend. NOSPACE and CORRUPT disable parts of the API on all members
 * until disarmed.
 */
import { type Backend, EMPTY_BYTES } from "@quorate/base";
import {
  AlarmAction,
  type AlarmMember,
  type AlarmRequest,
  AlarmType,
  decodeAlarmMember,
  encodeAlarmMember,
} from "@quorate/proto";

export class Alarms {
  readonly #backend: Backend;
  /** The active alarms. A newly raised alarm is added at the end. */
  #raised: AlarmMember[] = [];

  /** Loads the alarms from the backend. */
  constructor(backend: Backend) {
    this.#backend = backend;
    backend.range("alarm", EMPTY_BYTES, undefined, (key) => {
      this.#raised.push(decodeAlarmMember(key));
      return true;
    });
  }

  /** True if an alarm of any type is active. */
  get isAnyRaised(): boolean {
    return this.#raised.length > 0;
  }

  /** Returns true if any member has raised an alarm of this type. */
  has(type: AlarmType): boolean {
    const raised = this.#raised;
    // This runs for every entry and the list is nearly always empty, so a plain loop is cheapest.
    for (let i = 0; i < raised.length; i++) if (raised[i]!.alarm === type) return true;
    return false;
  }

  /** All alarms, or those of one type. */
  list(type: AlarmType = AlarmType.NONE): AlarmMember[] {
    return this.#raised.filter(({ alarm }) => type === AlarmType.NONE || alarm === type);
  }

  /** Applies a request, and returns the alarms that it concerns. An unknown action does nothing. */
  apply({ action, memberID, alarm }: AlarmRequest): AlarmMember[] {
    if (action === AlarmAction.GET) return this.list(alarm);
    const known = this.#raised.find((other) => other.memberID === memberID && other.alarm === alarm);
    if (action === AlarmAction.ACTIVATE) {
      if (alarm === AlarmType.NONE) return [];
      return [known ?? this.#raise({ memberID, alarm })];
    }
    if (action !== AlarmAction.DEACTIVATE || known === undefined) return [];
    this.#raised = this.#raised.filter((other) => other !== known);
    this.#backend.delete("alarm", encodeAlarmMember(known));
    return [known];
  }

  #raise(member: AlarmMember): AlarmMember {
    this.#raised.push(member);
    this.#backend.put("alarm", encodeAlarmMember(member), EMPTY_BYTES);
    return member;
  }
}
