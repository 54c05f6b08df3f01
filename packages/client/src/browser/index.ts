/** The dashboard's version of `@quorate/client`. It uses the fetch transport, and exports nothing that needs Node. */

export { refusedCertificate, timeOf } from "../connect-problems.ts";
export { isContender, MAX_OTHER_KEYS } from "../core/contenders.ts";
export { classify } from "../core/failures.ts";
export { isOwnContender, isUnchanged, type SavedLease, UNKNOWN_TTL_SECONDS } from "../core/lease-rules.ts";
export { dumpRecordsOf, dumpRowsOf } from "../dump/format.ts";
export * from "../fetch-library.ts";
export { errorOf } from "../gateway.ts";
export { readHistory } from "../history.ts";
export * from "../load-summary.ts";
export { createPatientClient } from "../patient-client.ts";
export { type LeaseChoice, RestoredLeases } from "../restored-leases.ts";
