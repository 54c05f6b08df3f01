// The state machine: seat reservations in SQLite. Replace the schema and the statements with your own.
// The file is only a working copy. A start takes over that of a clean stop, or the library fills an empty one.
import { createHash } from "node:crypto";
import { createReadStream, existsSync, mkdirSync, mkdtempSync, statSync } from "node:fs";
import { open as openFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { backup, DatabaseSync } from "node:sqlite";
import { Rejection } from "quorate/replicate";

const SCHEMA = `CREATE TABLE seats (seat TEXT PRIMARY KEY, guest TEXT NOT NULL, until INTEGER) STRICT;
  CREATE INDEX holds ON seats (until)`;
// Never call random() or datetime('now') here. Each statement is atomic; put several into one transaction.
const STATEMENTS = new Map([
  ["hold", "INSERT INTO seats VALUES (:seat, :guest, :now + 600000)"],
  ["book", "UPDATE seats SET until = NULL WHERE seat = :seat AND guest = :guest"],
  ["expire", "DELETE FROM seats WHERE until <= :now"],
]);
const SQLITE_CONSTRAINT = 19;
// This also throws for an empty file, which has no table.
const SIZE = "SELECT page_count * page_size AS bytes, (SELECT 1 FROM seats) FROM pragma_page_count, pragma_page_size";

export class Database {
  version = 1;
  #db;
  #files = 0;
  #parent;

  constructor(parent) {
    mkdirSync(parent, { recursive: true });
    this.#parent = parent;
    this.folder = mkdtempSync(join(parent, "copy-"));
    this.#db = open(this.#newPath());
    this.#db.exec(SCHEMA);
  }

  apply({ name, seat = null, guest = null, now }) {
    // A command stays in the log, so one that throws anything but a Rejection would end every replica at every start.
    const isValid = [seat, guest].every((text) => text === null || typeof text === "string");
    if (!STATEMENTS.has(name) || !isValid || !Number.isSafeInteger(now)) throw new Rejection("the command is invalid");
    const statement = this.#db.prepare(STATEMENTS.get(name));
    statement.setAllowUnknownNamedParameters(true);
    try {
      return { changes: statement.run({ seat, guest, now }).changes };
    } catch (error) {
      // A constraint fails on all replicas. A full disk fails only here, and must end this replica.
      throw error.errcode % 256 === SQLITE_CONSTRAINT ? new Rejection(error.message) : error;
    }
  }

  query(sql, ...values) {
    return this.#db.prepare(sql).all(...values);
  }

  async *snapshot() {
    const path = this.#newPath();
    const reader = new DatabaseSync(this.#db.location());
    try {
      // This runs before the first await. The read transaction hides later commands from the copy.
      reader.exec("BEGIN; SELECT count(*) FROM sqlite_schema");
      await backup(reader, path);
      yield* createReadStream(path);
    } finally {
      reader.close();
      await remove(path);
    }
  }

  async restoreStream(chunks) {
    const path = this.#newPath();
    await writeFile(path, chunks);
    await this.#switchTo(path);
  }

  async suspend(token) {
    const path = this.#db.location();
    // This moves SQLite's own log into the file, and unlike close(), it reports a failure.
    const [{ busy }] = this.query("PRAGMA wal_checkpoint(TRUNCATE)");
    if (busy) throw new Error("another connection is using the database");
    this.#db.close();
    await sync(path);
    await rename(path, join(this.#parent, `${token}.db`));
  }

  async resume(token) {
    const [kept, path] = [join(this.#parent, `${token}.db`), this.#newPath()];
    if (!existsSync(kept)) return false;
    await rename(kept, path);
    // Otherwise a power cut could give the file its old name back, after it has changed.
    await sync(this.#parent);
    await this.#switchTo(path);
    return true;
  }

  // Equal databases can have different bytes, so this hashes the rows. It blocks while it reads them all.
  digest() {
    const hash = createHash("sha256");
    const rows = this.#db.prepare("SELECT * FROM seats ORDER BY seat");
    for (const row of rows.iterate()) hash.update(JSON.stringify(row));
    return hash.digest("hex");
  }

  async close() {
    if (this.#db.isOpen) this.#db.close();
    await rm(this.folder, { recursive: true, force: true });
  }

  async #switchTo(path) {
    const [old, next] = [this.#db.location(), open(path)];
    const { bytes } = next.prepare(SIZE).get();
    if (statSync(path).size !== bytes) throw new Error(`${path} is cut short`);
    this.#db.close();
    this.#db = next;
    await remove(old);
  }

  #newPath() {
    return join(this.folder, `${++this.#files}.db`);
  }
}

function open(path) {
  const db = new DatabaseSync(path);
  // A working copy need not survive a crash. In WAL mode, a snapshot's reader does not block the commands.
  db.exec("PRAGMA synchronous = OFF; PRAGMA journal_mode = WAL");
  return db;
}

async function sync(path) {
  const file = await openFile(path);
  await file.sync().finally(() => file.close());
}

function remove(path) {
  return Promise.all(["", "-wal", "-shm"].map((suffix) => rm(path + suffix, { force: true })));
}
