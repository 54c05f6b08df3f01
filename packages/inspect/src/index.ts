/** The public API of inspect, which implements the Dashboard service. */
export { type InspectorDeps, MemberInspector } from "./member-inspector.ts";
export { certificateSampler } from "./node-certificates.ts";
