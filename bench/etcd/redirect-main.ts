/**
 * Redirects a member's outgoing connections when it is loaded with `--import`. Its URL's query maps ports to ports.
 * All members dial the same peer URLs, so no flag could send only one member through a relay.
 */
import { Socket } from "node:net";

const ports = new URL(import.meta.url).searchParams;

Socket.prototype.connect = new Proxy(Socket.prototype.connect, {
  apply(connect, socket, args) {
    // `net.connect` passes its arguments in one array.
    const [options] = args.flat() as [{ port?: number | string }];
    const port = ports.get(String(options.port));
    if (port !== null) options.port = Number(port);
    return Reflect.apply(connect, socket, args);
  },
});
