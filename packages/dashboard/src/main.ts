/** The page's script: starts the dashboard. */
import { h, render } from "preact";
import { App } from "./frame/app.tsx";

render(h(App, null), document.getElementById("app")!);
