// The state machine: seat reservations in SQLite. Replace the schema and the statements with your own.
// The file is only a working copy. Each start begins with an empty one, which the library fills from its own storage.
import { createHash } from "node:crypto";
import { createReadStream, mkdirSync, mkdtempSync } from "node:fs";
import { rm, writeFile } from "node:fs/promises";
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

export class Database {
  version = 1;
  #db;
  #files = 0;

  constructor(parent) {
    mkdirSync(parent, { recursive: true });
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
    const [old, path] = [this.#db.location(), this.#newPath()];
    await writeFile(path, chunks);
    const restored = open(path);
    this.#db.close();
    this.#db = restored;
    await remove(old);
  }

  // Equal databases can have different bytes, so this hashes the rows. It blocks while it reads them all.
  digest() {
    const hash = createHash("sha256");
    const rows = this.#db.prepare("SELECT * FROM seats ORDER BY seat");
    for (const row of rows.iterate()) hash.update(JSON.stringify(row));
    return hash.digest("hex");
  }

  async close() {
    this.#db.close();
    await rm(this.folder, { recursive: true, force: true });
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

function remove(path) {
  return Promise.all(["", "-wal", "-shm"].map((suffix) => rm(path + suffix, { force: true })));
}
