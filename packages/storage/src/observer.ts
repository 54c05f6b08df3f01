/**
 * Observers that receive disk latencies for metrics, in seconds. They are called on the thread that opened the storage.
 * An observer must not throw or affect the member's behaviour.
 */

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
