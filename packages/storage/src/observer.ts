/** Receives disk latencies in seconds, on the owner's thread, for metrics. It must not throw or affect behaviour. */

export interface LogObserver {
  /** Reports the time taken to write appends to the WAL, excluding the sync. */
  written(seconds: number): void;
  synced(seconds: number): void;
  /** Reports the time from the request to save a snapshot file until the file is durable. */
  snapshotSaved(seconds: number): void;
}

export interface BackendObserver {
  /** Reports the time that one transaction took to become durable. */
  committed(seconds: number): void;
}
