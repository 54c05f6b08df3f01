/** The state of something that the user has started: whether it runs, and why it failed. */
import { useState } from "preact/hooks";

export type Action = {
  readonly isRunning: boolean;
  readonly error: unknown;
  /** Starts `work`, unless earlier work is still running. */
  readonly run: (work: () => Promise<unknown>) => void;
};

export function useAction(): Action {
  const [state, setState] = useState<Omit<Action, "run">>({ isRunning: false, error: undefined });
  const run: Action["run"] = (work) => {
    if (state.isRunning) return;
    setState({ isRunning: true, error: undefined });
    work().then(
      () => setState({ isRunning: false, error: undefined }),
      (error: unknown) => setState({ isRunning: false, error }),
    );
  };
  return { ...state, run };
}
