/** The parts that views are built from. */
export * from "./frame/needs-root.tsx";
export * from "./ui/layout.tsx";
export * from "./ui/text.tsx";
