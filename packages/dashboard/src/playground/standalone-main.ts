/** The entry point of the standalone playground, a single HTML file without the dashboard's navigation. */
import { h, render } from "preact";
import { navigate } from "../frame/router.ts";
import { Toasts } from "../ui/toast.tsx";
import { PlaygroundView } from "./playground-view.tsx";

// A file that is opened by its name has no fragment, and the README offers this file as the tour.
if (location.hash === "") navigate("playground/tour", {}, { replace: true });
render([h(PlaygroundView, null), h(Toasts, null)], document.querySelector("main")!);
