/** A view whose code is downloaded when it is first opened. */
import type { FunctionComponent } from "preact";
import { Failure, Loading } from "../ui/states.tsx";
import { useLoad } from "./hooks.ts";

export function lazyView(load: () => Promise<FunctionComponent>): FunctionComponent {
  return function LazyView() {
    const { value: View, error } = useLoad(load, []);
    if (View !== undefined) return <View />;
    // A browser remembers a failed import, and after an upgrade the file has another name.
    return error === undefined ? <Loading /> : <Failure error={error} onRetry={() => location.reload()} />;
  };
}
