/**
 * Preloaded into every process and thread under Wine, to work around what Wine 8 lacks. It leaves alone how files are
 * opened, shared, locked and renamed, which is what the tests are about.
 */
import { copyFileSync, existsSync, statSync, truncateSync } from "node:fs";
import { createRequire } from "node:module";
import { Socket } from "node:net";
import { join } from "node:path";

type Options = { readonly path: string; readonly readOnly: boolean };

const FILE_BYTES = 256 * 1024 * 1024;

// Wine cannot grow a file through its map, as LMDB does on Windows. So a file starts as a sparse, valid, empty database
// of the size of its map, and is mapped in chunks.
const lmdb: { open: (options: Options) => unknown } = createRequire(import.meta.url)("lmdb");
const { open } = lmdb;
lmdb.open = (options) => {
  const { path, readOnly } = options;
  if (!readOnly) {
    if (!existsSync(path) || statSync(path).size === 0) copyFileSync(join(import.meta.dirname, "empty.lmdb"), path);
    if (statSync(path).size < FILE_BYTES) truncateSync(path, FILE_BYTES);
  }
  return open(Object.assign({}, options, { mapSize: FILE_BYTES, remapChunks: true }));
};

// Setting the keepalive delay fails the connection.
Socket.prototype.setKeepAlive = function (this: Socket) {
  return this;
};
