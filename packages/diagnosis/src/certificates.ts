/** Checks the validity dates of the members' certificates, of their CAs, and of the user's client certificate. */
import { certificateState } from "@quorate/base";
import { timeOf } from "@quorate/client";
import { labelOf, type Observations, type ObservedCertificate } from "./observations.ts";
import type { Problem } from "./problem.ts";

const RENEWALS: Readonly<Record<ObservedCertificate["use"], string>> = {
  server: "Replace the files of its --cert-file and --key-file; no restart is needed",
  peer: "Replace the files of its --peer-cert-file and --peer-key-file; no restart is needed",
  "peer-client": "Replace the files of its --peer-client-cert-file and --peer-client-key-file; no restart is needed",
  client: "Get a new client certificate from the cluster's CA",
  ca: "Give all members and clients a file with the old CA and a new one, then renew every certificate",
};

export function checkCertificates({ members, clientCertificate, nowMs }: Observations): Problem[] {
  // The map is keyed by title, so that a CA which several members use is reported only once.
  const all = new Map<string, ObservedCertificate>();
  for (const member of members) {
    for (const certificate of member.certificates) {
      const { use, subject, validToMs } = certificate;
      const title = use === "ca" ? `The CA certificate ${subject}` : `The ${use} certificate of ${labelOf(member)}`;
      if (validToMs < (all.get(title)?.validToMs ?? Number.POSITIVE_INFINITY)) all.set(title, certificate);
    }
  }
  if (clientCertificate !== undefined) all.set("Your client certificate", clientCertificate);
  return [...all].flatMap(([title, { use, validFromMs, validToMs }]): Problem[] => {
    const problem = (severity: Problem["severity"], what: string, text = RENEWALS[use]): Problem[] => [
      { code: "Certificate", severity, summary: `${title} ${what}`, advice: [{ text }] },
    ];
    const state = certificateState({ validFromMs, validToMs }, nowMs);
    if (state === "expired") return problem("error", `expired at ${timeOf(validToMs)}`);
    if (state === "early")
      return problem("error", `is not valid before ${timeOf(validFromMs)}`, "Check the clocks here and at the CA");
    return state === "due" ? problem("warning", `expires at ${timeOf(validToMs)}`) : [];
  });
}
