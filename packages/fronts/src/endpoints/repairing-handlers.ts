/** The HTTP endpoints of a member that is repairing its backend. Liveness probes pass, and readiness probes fail. */
import { REPAIR_PATH, type RepairState, stateResponse } from "@quorate/control";
import { type AccessRules, accessCheck, getOnly, type Handler, json, textLine } from "@quorate/http";
import { EXPOSITION_CONTENT_TYPE } from "@quorate/telemetry";
import { askToReconnect, isEventSource } from "../rest/event-source.ts";
import { controlAccess, route } from "./client-handlers.ts";
import { healthResponse } from "./health-handlers.ts";

const REASON = "the member is repairing its backend";

export function repairingClientHandlers(metricsText: () => string, rules: AccessRules): Handler {
  const handler: Handler = (request, respond) => {
    const { path, query } = request;
    if (path === "/metrics")
      return respond({ status: 200, headers: [["Content-Type", EXPOSITION_CONTENT_TYPE]], body: metricsText() });
    // Liveness probes must pass, because a restart would only begin the repair again. They use /livez or, in setups
    // from before etcd 3.6, /health?serializable=true.
    if (path === "/livez" || path.startsWith("/livez/")) return respond(textLine(200, "ok"));
    if (path === "/health") return respond(healthResponse(query.get("serializable") === "true" ? "" : REASON));
    respond(isEventSource(request) ? askToReconnect(REASON) : textLine(503, REASON));
  };
  return controlAccess(handler, accessCheck(rules));
}

export function repairingPeerHandlers(state: RepairState): Handler {
  const { status, body } = stateResponse(state);
  return route(new Map([[REPAIR_PATH, getOnly((_request, respond) => respond(json(status, body)))]]));
}
