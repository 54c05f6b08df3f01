/** The dashboard's version of `@quorate/client`. It uses the fetch transport, and exports nothing that needs Node. */

export * from "../admin/load-summary.ts";
export { classify } from "../core/calls/failures.ts";
export { isContender, MAX_OTHER_KEYS } from "../core/contenders.ts";
export { isOwnContender, isUnchanged, type SavedLease, UNKNOWN_TTL_SECONDS } from "../core/lease-rules.ts";
export { dumpRecordsOf, dumpRowsOf } from "../dump/format.ts";
export * from "../fetch-library.ts";
export { readHistory } from "../history.ts";
export { createPatientClient } from "../patient-client.ts";
export { type LeaseChoice, RestoredLeases } from "../restored-leases.ts";
export { refusedCertificate, timeOf } from "../transport/connect-problems.ts";
export { errorOf } from "../transport/gateway.ts";
