/** A point in a run. `ms` is simulated time; `order` strictly orders all records of one history. */
export type Moment = { readonly ms: number; readonly order: number };
