/** `bin/quorate`. */
import { launch } from "./node-launch.ts";

launch();
