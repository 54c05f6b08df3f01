/** Formats what clients saw: one line per response or watch delivery, in order of arrival. */
import { describeAnswer, describeCall, type History } from "@quorate/sim";

export function describeHistory({ operations, watches }: History): string {
  const lines: { readonly order: number; readonly text: string }[] = [];
  for (const { client, member, call, called, returned, answer } of operations) {
    const times = `${called.ms.toFixed(1)} to ${returned?.ms.toFixed(1) ?? "the end"}`;
    const text = `${times} c${client} at ${member.toString(16)}: ${describeCall(call)} -> ${describeAnswer(answer)}`;
    lines.push({ order: returned?.order ?? Number.POSITIVE_INFINITY, text });
  }
  for (const { client, member, stream, watchId, deliveries } of watches) {
    for (const delivery of deliveries) {
      const revision = "revision" in delivery ? ` at ${delivery.revision}` : "";
      const events = delivery.kind === "events" ? `, ${delivery.events.length} events` : "";
      const who = `c${client} at ${member.toString(16)}, watch ${stream}/${watchId}`;
      const text = `${delivery.at.ms.toFixed(1)} ${who}: ${delivery.kind}${revision}${events}`;
      lines.push({ order: delivery.at.order, text });
    }
  }
  lines.sort((a, b) => a.order - b.order);
  return lines.map(({ text }) => text).join("\n");
}
