/** Fixtures for the tests of other packages. */
export { KUBERNETES_VALUES, SECRET_TEXTS } from "./node-fixtures.ts";
