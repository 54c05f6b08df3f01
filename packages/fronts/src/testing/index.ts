/** Test helpers of fronts that other packages use. */
export { type Answered, LabClient } from "./lab-client.ts";
export { HOST, HttpLab, MAX_REQUEST_BYTES, openHttpLab } from "./node-http-lab.ts";
export { deleteOp, get, getOp, getPrefix, pairs, put, putOp, swap, watchPrefix } from "./requests.ts";
