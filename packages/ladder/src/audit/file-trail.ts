import { closeSync, constants, createReadStream, fstatSync, fsyncSync, openSync, readSync, writeSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { DatabaseSync } from 'node:sqlite';
import { digestBytes, messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { chained, EMPTY_LOG, type Head, readLine, type Verdict, verifyLines } from './chain.ts';
import type { AuditDraft, AuditLine, AuditTrail } from './port.ts';

/** Longest line of a log. */
export const LINE_LIMIT_BYTES = 65_536;
/** How long an append waits for another process that is appending. */
const LOCK_WAIT_MS = 2_000;
const TAIL_BYTES = 4 * LINE_LIMIT_BYTES;

/** An audit trail in one file, a JSON document a line, that several processes may append to. */
export interface FileTrail extends AuditTrail {
  /** Follows the chain from the first line to the last. */
  verify(): Promise<Verdict>;
  close(): void;
}

/**
 * Opens a log that only its owner can read. The file is created with the first line, and nothing is touched before
 * that. An append holds a lock that is released if its process exits. It is synchronous from lock to sync, so nothing
 * can come between a line and the one that links to it.
 */
export function openFileTrail(file: string): FileTrail {
  let lock: DatabaseSync | null = null;
  return {
    async append(draft) {
      try {
        // This database stores nothing. Its write transaction is the lock between processes.
        lock ??= new DatabaseSync(`${file}.lock`, { timeout: LOCK_WAIT_MS });
        lock.exec('BEGIN IMMEDIATE');
        try {
          return appendLine(file, draft);
        } finally {
          lock.exec('ROLLBACK');
        }
      } catch (error) {
        return unwritable(file, messageOf(error));
      }
    },
    verify: () => verifyLines(createInterface({ input: createReadStream(file), crlfDelay: Number.POSITIVE_INFINITY })),
    close: () => lock?.close(),
  };
}

function appendLine(file: string, draft: AuditDraft): Outcome<AuditLine> {
  const flags = constants.O_RDWR | constants.O_CREAT | constants.O_APPEND | constants.O_NOFOLLOW;
  const log = openSync(file, flags, 0o600);
  try {
    const end = readLogEnd(log);
    if (end === null) return refused(refusal('audit-broken', `The last lines of ${file} are not what was written.`));

    const { head, torn, unfinished } = end;
    const recovery = torn === null ? null : chained(head, recoveryEntry(draft, torn));
    const line = chained(recovery ?? head, draft);
    const text = asLine(line);
    if (Buffer.byteLength(text) > LINE_LIMIT_BYTES) return unwritable(file, 'the line is too long');

    const lines = [...(recovery === null ? [] : [asLine(recovery)]), text];
    const bytes = Buffer.from(`${unfinished ? '\n' : ''}${lines.join('\n')}\n`);
    for (let at = 0; at < bytes.length;) at += writeSync(log, bytes, at);
    fsyncSync(log);
    return ok(line);
  } finally {
    closeSync(log);
  }
}

/** JSON that every reader sees as one line. Some treat U+2028 and U+2029 as line endings. */
const asLine = (line: AuditLine): string =>
  JSON.stringify(line).replaceAll('\u2028', '\\u2028').replaceAll('\u2029', '\\u2029');

interface End {
  readonly head: Head;
  /** What a crash left after the last complete line, or `null`. */
  readonly torn: string | null;
  /** Whether the file lacks its final newline. */
  readonly unfinished: boolean;
}

/**
 * Finds the last valid line and what follows it. Returns `null` if the log shrinks during the read, or if it is longer
 * than `TAIL_BYTES` and that tail has no valid line.
 */
function readLogEnd(log: number): End | null {
  const { size } = fstatSync(log);
  const tail = Buffer.alloc(Math.min(size, TAIL_BYTES));
  for (let at = 0; at < tail.length;) {
    const read = readSync(log, tail, at, tail.length - at, size - tail.length + at);
    if (read === 0) return null;
    at += read;
  }

  const text = tail.toString('utf8');
  const unfinished = text !== '' && !text.endsWith('\n');
  const lines = text === '' ? [] : (unfinished ? text : text.slice(0, -1)).split('\n');
  const lastValidIndex = lines.findLastIndex((line) => readLine(line) !== null);
  const lastValid = lastValidIndex < 0 ? null : readLine(lines[lastValidIndex] ?? '');
  if (lastValid === null && size > TAIL_BYTES) return null;
  const tornLines = lines.slice(lastValidIndex + 1);
  return { head: lastValid ?? EMPTY_LOG, torn: tornLines.length === 0 ? null : tornLines.join('\n'), unfinished };
}

/** The entry that records a line truncated by a crash, so that it is not silently lost. */
const recoveryEntry = (draft: AuditDraft, torn: string): AuditDraft => ({
  actor: draft.actor,
  tenant: draft.tenant,
  from: draft.from,
  atMs: draft.atMs,
  kind: 'recovered',
  what: 'a line that was cut short',
  target: '',
  outcome: 'done',
  detail: { digest: digestBytes(torn), bytes: Buffer.byteLength(torn) },
});

const unwritable = (file: string, because: string): Outcome<never> =>
  refused(refusal('audit-unwritable', `The audit log ${file} could not be written: ${because}.`));
