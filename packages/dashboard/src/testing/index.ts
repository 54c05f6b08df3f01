/** For browser tests outside this package. */
export { type BrowserLab, describeInBrowser } from "./node-browser-lab.ts";
export { openUi } from "./node-open-ui.ts";
