/** The script of the playground as a single file: the view without the dashboard's frame. */
import { h, render } from "preact";
import { Toasts } from "../ui/toast.tsx";
import { PlaygroundView } from "./playground-view.tsx";

render([h(PlaygroundView, null), h(Toasts, null)], document.querySelector("main")!);
