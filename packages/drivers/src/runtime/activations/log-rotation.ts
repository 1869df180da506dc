import { type FSWatcher, statSync, watch } from 'node:fs';
import { open } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { isErrno, ON_WINDOWS, renameOver, type Timers } from '@idunn/kernel';
import { namesIn, unlinkIfThere } from '@idunn/system/files';
import { type LogLimits, type Redactor, rotateIfLarge } from './log-file.ts';
import { type LogSpan, notedSpans, noteSpan, timesOf, writeSpans } from './log-times.ts';

const LOOK_MS = 250;

interface Kept {
  readonly limits: LogLimits;
  watcher: FSWatcher | null;
  withdraw: () => void;
  /** The last recorded span; `null` means read it from the file. */
  noted: LogSpan | null;
}

/**
 * Keeps the logs of running programs within their size limit. An idle log costs nothing. A busy one is checked every
 * `lookMs`, so it may briefly exceed the limit. Each check records when the new bytes were written.
 */
export class LogKeeper {
  readonly #timers: Timers;
  readonly #lookMs: number;
  readonly #kept = new Map<string, Kept>();

  constructor(timers: Timers, lookMs = LOOK_MS) {
    this.#timers = timers;
    this.#lookMs = lookMs;
  }

  keep(log: string, limits: LogLimits): void {
    if (this.#kept.has(log)) return;
    const kept: Kept = { limits, watcher: null, withdraw: () => {}, noted: null };
    this.#kept.set(log, kept);
    this.#look(log, kept);
  }

  drop(log: string): void {
    const kept = this.#kept.get(log);
    kept?.watcher?.close();
    kept?.withdraw();
    this.#kept.delete(log);
  }

  /** Rotates the log a last time after the program exits, so that a final flood does not stay on disk. */
  finish(log: string, limits: LogLimits): void {
    this.drop(log);
    try {
      rotateIfLarge(log, limits);
      noteSpan(log, null);
    } catch (error) {
      // A full disk has no room for the copy, and Windows replaces no file that is being read: the log stays as it is.
      if (!isErrno(error, 'ENOSPC', 'ENOENT', ...(ON_WINDOWS ? ['EPERM', 'EBUSY'] : []))) throw error;
    }
  }

  close(): void {
    for (const log of this.#kept.keys()) this.drop(log);
  }

  /** Starts watching before it checks the size, so that no write is missed. */
  #look(log: string, kept: Kept, fromMs?: number): void {
    const lookLater = (writtenMs?: number): void => {
      kept.watcher?.close();
      kept.withdraw();
      kept.withdraw = this.#timers.after(this.#lookMs, () => this.#look(log, kept, writtenMs));
    };
    const { noted } = kept;
    kept.noted = null;
    try {
      // NTFS reports writes to an open file late or never.
      if (ON_WINDOWS) lookLater();
      else kept.watcher = watch(log, () => lookLater(writtenAt(log))).on('error', () => lookLater());
      kept.noted = noteSpan(log, rotateIfLarge(log, kept.limits) ? null : noted, fromMs);
    } catch (error) {
      // If the operator deleted the log, stop watching it. After other errors, such as a full disk, retry.
      if (isErrno(error, 'ENOENT')) this.drop(log);
      else lookLater();
    }
  }
}

function writtenAt(log: string): number | undefined {
  try {
    return statSync(log).mtimeMs;
  } catch {
    // The next check handles the same error.
    return undefined;
  }
}

/** Chunks are small, because for each span that ends in a chunk, the text before that end is redacted again. */
const CHUNK_BYTES = 32_768;

/**
 * Redacts the logs of an exited program before its secrets are deleted. Without a redactor the secrets are unknown, so
 * it deletes the logs.
 */
export async function scrubLogs(log: string, redactor: Redactor | null): Promise<void> {
  if (redactor?.longest === 0) return;
  for (const name of await namesIn(dirname(log))) {
    if (name.replace(/\.\d+$/, '') !== basename(log)) continue;
    const file = join(dirname(log), name);
    if (redactor !== null) await scrub(file, redactor);
    else for (const gone of [timesOf(file), file]) await unlinkIfThere(gone);
  }
}

async function scrub(file: string, redactor: Redactor): Promise<void> {
  await using source = await openIfThere(file);
  if (source === null) return;
  const draft = `${file}.draft`;
  await using target = await open(draft, 'w', 0o600);
  const spans = notedSpans(file);
  /** A secret and its replacement differ in length, so the span offsets move. */
  const moved: LogSpan[] = [];
  let changed = false;
  let held = '';
  const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
  for (let position = 0, written = 0; ;) {
    const { bytesRead } = await source.read(chunk, 0, chunk.length);
    const text = held + chunk.toString('latin1', 0, bytesRead);
    const clean = redactor.redact(text);
    changed ||= clean !== text;
    const ending = spans.slice(moved.length).filter(({ end }) => end <= position + bytesRead);
    for (const span of ending) {
      const before = text.slice(0, held.length + span.end - position);
      moved.push({ ...span, end: written + (clean === text ? before : redactor.redact(before)).length });
    }
    // Hold back enough bytes for a secret that continues in the next chunk.
    const ready = bytesRead === 0 ? clean.length : Math.max(0, clean.length - redactor.longest);
    await target.write(Buffer.from(clean.slice(0, ready), 'latin1'));
    held = clean.slice(ready);
    position += bytesRead;
    written += ready;
    if (bytesRead === 0) break;
  }
  // Windows does not replace an open file.
  await Promise.all([source.close(), target.close()]);
  if (!changed) return unlinkIfThere(draft);
  if (moved.length > 0) writeSpans(file, moved);
  await renameOver(draft, file);
}

async function openIfThere(file: string) {
  try {
    return await open(file, 'r');
  } catch (error) {
    if (isErrno(error, 'ENOENT')) return null;
    throw error;
  }
}
