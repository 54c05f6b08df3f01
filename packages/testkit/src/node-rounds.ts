/** How often a test repeats something costly: `npm test -- --long` sets LONG, and gets the larger number. */
export function rounds(quick: number, long: number): number {
  return process.env["LONG"] === "1" ? long : quick;
}
