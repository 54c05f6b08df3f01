/** Public surface of inspect: the work of the Dashboard service. */
export { type InspectorDeps, MemberInspector } from "./member-inspector.ts";
export { certificateSampler } from "./node-certificates.ts";
