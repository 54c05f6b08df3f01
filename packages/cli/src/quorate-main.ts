/** The entry point of `bin/quorate`. */
import { launch } from "./node-launch.ts";

launch();
