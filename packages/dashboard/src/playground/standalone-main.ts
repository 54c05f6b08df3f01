/** The entry point of the standalone playground, a single HTML file without the dashboard's navigation. */
import { h, render } from "preact";
import { Toasts } from "../ui/toast.tsx";
import { PlaygroundView } from "./playground-view.tsx";

render([h(PlaygroundView, null), h(Toasts, null)], document.querySelector("main")!);
