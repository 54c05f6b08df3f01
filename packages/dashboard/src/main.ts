/** The page's script: starts the dashboard. */
import { h, render } from "preact";
import { resume } from "./frame/access.ts";
import { App } from "./frame/app.tsx";

void resume();
render(h(App, null), document.getElementById("app")!);
