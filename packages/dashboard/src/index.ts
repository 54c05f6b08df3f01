/** The parts that views are built from. */
export * from "./frame/session.ts";
export * from "./ui/button.tsx";
export * from "./ui/chart.tsx";
export * from "./ui/dialog.tsx";
export * from "./ui/format.ts";
export * from "./ui/layout.tsx";
export * from "./ui/states.tsx";
export * from "./ui/table.tsx";
export * from "./ui/text.tsx";
