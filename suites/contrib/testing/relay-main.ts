/** `relay-main PORT PATH` passes connections to a loopback port on to a Unix socket. */
import { relayTo } from "./relay.ts";

const [, , port, path = ""] = process.argv;
relayTo({ path }).listen(Number(port), "127.0.0.1", () => console.log("relaying"));
