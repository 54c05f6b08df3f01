/** Reads single values from the body of a member's /metrics. */

/** The value of a metric without labels. */
export function gaugeIn(metrics: string, name: string): number | undefined {
  const value = Number(new RegExp(`^${name} (\\S+)$`, "m").exec(metrics)?.[1]);
  return Number.isFinite(value) ? value : undefined;
}

/** The value of a metric's first label. */
export function labelIn(metrics: string, name: string): string | undefined {
  return new RegExp(`^${name}\\{\\w+="([^"\\n]*)"`, "m").exec(metrics)?.[1];
}

/** The labels of each series of a metric that has the value 1. */
export function activeSeriesIn(metrics: string, name: string): Record<string, string>[] {
  return Array.from(metrics.matchAll(new RegExp(`^${name}\\{(.*)\\} 1$`, "gm")), ([, labels = ""]) =>
    Object.fromEntries(Array.from(labels.matchAll(/(\w+)="([^"]*)"/g), ([, label, value]) => [label, value])),
  );
}

export function quotaIn(metrics: string): number | undefined {
  return gaugeIn(metrics, "etcd_server_quota_backend_bytes");
}

/** Only Quorate has metrics with this prefix. */
export function isQuorate(metrics: string): boolean {
  return /^quorate_/m.test(metrics);
}
