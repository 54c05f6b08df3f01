/** What a program gets from `import ... from "quorate"`: members of its own, alone or as a cluster. Start at embedded.ts. */
export {
  type EmbeddedMember,
  EmbedError,
  type EmbedErrorCode,
  type MemberEnd,
  type StartOptions,
} from "./embed/embedded.ts";
export { type ClusterOptions, type EmbeddedCluster, startCluster } from "./embed/node-embedded-cluster.ts";
export { startMember } from "./embed/node-start-member.ts";
