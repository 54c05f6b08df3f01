// The state machine: seat reservations in SQLite. Replace the schema and the statements with your own.
// The file is only a working copy. A start takes over that of a clean stop, or the library fills an empty one.
import { hash } from "node:crypto";
import { createReadStream, existsSync, mkdirSync, mkdtempSync, statSync } from "node:fs";
import { open as openFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { backup, DatabaseSync } from "node:sqlite";
import { Rejection } from "quorate/replicate";

const SCHEMA = `CREATE TABLE seats (seat TEXT PRIMARY KEY, guest TEXT NOT NULL, until INTEGER) STRICT;
  CREATE INDEX holds ON seats (until)`;
// Equal databases can have different bytes, so the digest is the sum of the rows' hashes, which triggers keep current.
// A snapshot of version 1 lacks the sum, and gets it when it is restored.
const hashOf = (row) => `row_hash(json_array(${row}.seat, ${row}.guest, ${row}.until))`;
const DIGEST = `CREATE TABLE IF NOT EXISTS digest AS SELECT coalesce(sum(${hashOf("seats")}), 0) AS sum FROM seats;
  CREATE TRIGGER IF NOT EXISTS inserted AFTER INSERT ON seats BEGIN UPDATE digest SET sum = sum + ${hashOf("new")}; END;
  CREATE TRIGGER IF NOT EXISTS deleted AFTER DELETE ON seats BEGIN UPDATE digest SET sum = sum - ${hashOf("old")}; END;
  CREATE TRIGGER IF NOT EXISTS updated AFTER UPDATE ON seats
    BEGIN UPDATE digest SET sum = sum - ${hashOf("old")} + ${hashOf("new")}; END`;
// Never call random() or datetime('now') here. Each statement is atomic; put several into one transaction.
const STATEMENTS = new Map([
  ["hold", "INSERT INTO seats VALUES (:seat, :guest, :now + 600000)"],
  ["book", "UPDATE seats SET until = NULL WHERE seat = :seat AND guest = :guest"],
  ["expire", "DELETE FROM seats WHERE until <= :now"],
]);
const SQLITE_CONSTRAINT = 19;
const SUM_AND_SIZE = `SELECT CAST(sum AS TEXT) AS sum, page_count * page_size AS bytes
  FROM digest, pragma_page_count, pragma_page_size`;

export class Database {
  version = 2;
  #db;
  #files = 0;
  #parent;

  constructor(parent) {
    mkdirSync(parent, { recursive: true });
    this.#parent = parent;
    this.folder = mkdtempSync(join(parent, "copy-"));
    this.#db = open(this.#newPath());
    this.#db.exec(SCHEMA);
    this.#db.exec(DIGEST);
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
    this.#db.exec(DIGEST);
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

  // The sum is near the start of the file, and would survive the loss of its end. So this checks the size too.
  digest() {
    const [{ sum, bytes }] = this.query(SUM_AND_SIZE);
    const path = this.#db.location();
    // While SQLite's own log has pages, the file may still lack them. After a resume, that log is empty.
    const isComplete = !statSync(`${path}-wal`, { throwIfNoEntry: false })?.size;
    if (isComplete && statSync(path).size !== bytes) throw new Error(`${path} is cut short`);
    return sum;
  }

  async close() {
    if (this.#db.isOpen) this.#db.close();
    await rm(this.folder, { recursive: true, force: true });
  }

  async #switchTo(path) {
    const [old, next] = [this.#db.location(), open(path)];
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
  // Without recursive triggers, the digest would miss the rows that a REPLACE deletes.
  db.exec("PRAGMA synchronous = OFF; PRAGMA journal_mode = WAL; PRAGMA recursive_triggers = ON");
  db.function("row_hash", { deterministic: true }, (row) => BigInt(hash("sha256", row, "buffer").readInt32BE()));
  return db;
}

async function sync(path) {
  const file = await openFile(path);
  await file.sync().finally(() => file.close());
}

function remove(path) {
  return Promise.all(["", "-wal", "-shm"].map((suffix) => rm(path + suffix, { force: true })));
}
