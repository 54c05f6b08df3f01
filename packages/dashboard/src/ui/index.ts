/** The parts that views are built from. */
export * from "../frame/needs-root.tsx";
export * from "./layout.tsx";
export * from "./text.tsx";
