/** /proxy/metrics: what the proxy counts itself. */
import type { Handler } from "@quorate/http";
import {
  EXPOSITION_CONTENT_TYPE,
  Exposition,
  type GrpcMetrics,
  type ProcessFigures,
  writeProcessFamilies,
} from "@quorate/telemetry";

/** etcd's, for what this proxy does not do: it neither joins watchers nor keeps answers. */
const UNUSED = [
  ["gauge", "watchers_coalescing_total", "Watchers that share one of a member."],
  ["counter", "events_coalescing_total", "Events for such watchers."],
  ["gauge", "cache_keys_total", "Ranges whose answers are kept."],
  ["gauge", "cache_hits_total", "Reads that were answered from there."],
  ["gauge", "cache_misses_total", "Reads that were not."],
] as const;

export function ownMetrics(calls: GrpcMetrics, figures: () => ProcessFigures): Handler {
  return (_request, respond) => {
    const out = new Exposition();
    for (const [type, name, help] of UNUSED) out.family(`etcd_grpc_proxy_${name}`, type, help).sample(0);
    calls.writeTo(out);
    writeProcessFamilies(out, figures());
    const headers = [["Content-Type", EXPOSITION_CONTENT_TYPE]] as const;
    respond({ status: 200, headers, body: out.text(), isCompressible: true });
  };
}
