/**
 * The peer endpoint that reports the votes and acknowledgements received from a member. That member's hexadecimal ID is
 * appended to the path. etcd lacks this endpoint.
 */
export const PROGRESS_REPORT_PATH = "/quorate/promises/";
