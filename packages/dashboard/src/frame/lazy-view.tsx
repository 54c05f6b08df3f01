/** A view, or a part of one, whose code is downloaded when it is first opened. */
import type { FunctionComponent } from "preact";
import { Failure, Loading } from "../ui/states.tsx";
import { useLoad } from "./hooks.ts";

export function lazyView<P extends object>(load: () => Promise<FunctionComponent<P>>): FunctionComponent<P> {
  let loaded: FunctionComponent<P> | undefined;
  return function LazyView(props) {
    const { value: View = loaded, error } = useLoad(load, []);
    loaded = View;
    if (View !== undefined) return <View {...props} />;
    // Retry by reloading the page. Importing again would not help, because the browser caches a failed import, and
    // because an upgrade of the member may have renamed the file.
    return error === undefined ? <Loading /> : <Failure error={error} onRetry={() => location.reload()} />;
  };
}
