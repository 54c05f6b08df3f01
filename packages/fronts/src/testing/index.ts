/** Test helpers of fronts that other packages use. */
export { HOST, HttpLab, MAX_REQUEST_BYTES, openHttpLab } from "./node-http-lab.ts";
