/** Shared test helpers for services: an in-memory member, and services with a client. Never part of the server. */

export { METHODS } from "../methods.ts";
export { labMemory } from "./lab-memory.ts";
export { labPasswords } from "./lab-passwords.ts";
export { newLimitRule } from "./limit-rule.ts";
export { ServiceLab } from "./service-lab.ts";
export { LabImage, SingleMember, type SingleMemberOptions } from "./single-member.ts";

export { WatchedMember } from "./watched-member.ts";
