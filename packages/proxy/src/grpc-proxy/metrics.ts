/** /proxy/metrics: the proxy's own metrics. */
import type { Handler } from "@quorate/http";
import {
  EXPOSITION_CONTENT_TYPE,
  Exposition,
  type GrpcMetrics,
  type ProcessStats,
  writeProcessFamilies,
} from "@quorate/telemetry";

/** etcd's metrics for features that this proxy lacks: it neither coalesces watchers nor caches responses. */
const UNUSED = [
  ["gauge", "watchers_coalescing_total", "Number of coalesced watchers."],
  ["counter", "events_coalescing_total", "Events sent to coalesced watchers."],
  ["gauge", "cache_keys_total", "Number of cached ranges."],
  ["gauge", "cache_hits_total", "Reads served from the cache."],
  ["gauge", "cache_misses_total", "Reads not served from the cache."],
] as const;

export function ownMetrics(calls: GrpcMetrics, figures: () => ProcessStats): Handler {
  return (_request, respond) => {
    const headers = [["Content-Type", EXPOSITION_CONTENT_TYPE]] as const;
    respond({ status: 200, headers, body: renderProxyMetrics(calls, figures()), isCompressible: true });
  };
}

export function renderProxyMetrics(calls: GrpcMetrics, stats: ProcessStats): string {
  const out = new Exposition();
  for (const [type, name, help] of UNUSED) out.family(`etcd_grpc_proxy_${name}`, type, help).sample(0);
  calls.writeTo(out);
  writeProcessFamilies(out, stats);
  return out.text();
}
