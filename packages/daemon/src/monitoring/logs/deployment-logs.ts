import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { EngineEvent } from '@idunn/authority';
import { waitFacts } from '@idunn/kernel/messages';
import { removeTree } from '@idunn/kernel/ownership';
import type { RehearsalReport } from '@idunn/schemas';

const LIMITS = { logsOfService: 50, open: 256, lines: 1_000, waits: 100, characters: 500 } as const;
const REPORT = '.report';

type Unwritten = Record<'progress' | 'wait', EngineEvent[]>;

/**
 * Keeps the output, the waits and the rehearsal's report of each deployment, which its record lacks. Only the waits
 * show when it was tried on a copy. Nothing is decided from these files, so a lost one costs only its lines.
 */
export class DeploymentLogs {
  readonly #directory: string;
  readonly #onFault: (fault: unknown) => void;
  readonly #open = new Map<string, Unwritten>();

  constructor(directory: string, onFault: (fault: unknown) => void) {
    this.#directory = directory;
    this.#onFault = onFault;
  }

  hear(event: EngineEvent): void {
    if (event.transaction === null) return;
    const open = this.#open.get(event.transaction) ?? { progress: [], wait: [] };
    // Write before and after the handover, never while requests wait.
    if (event.event === 'outcome' || (event.event === 'phase' && event.phase === 'expected-published')) {
      this.#open.delete(event.transaction);
      return this.#write(event.target, event.transaction, open);
    }
    if (event.event === 'progress') open.progress.push({ ...event, text: event.text.slice(0, LIMITS.characters) });
    else if (event.event === 'wait' && event.wait !== null && open.wait.length < LIMITS.waits) open.wait.push(event);
    else return;
    if (open.progress.length > LIMITS.lines) open.progress.shift();
    const [oldest = ''] = this.#open.set(event.transaction, open).keys();
    if (this.#open.size > LIMITS.open) this.#open.delete(oldest);
  }

  read(target: string, transaction: string): EngineEvent[] {
    const { wait = [], progress = [] } = this.#open.get(transaction) ?? {};
    const written: EngineEvent[] = [];
    try {
      const lines = readFileSync(join(this.#directory, target, transaction), 'utf8')
        .trimEnd()
        .split('\n');
      for (const line of lines) written.push(JSON.parse(line) as EngineEvent);
    } catch {
      // The log is gone, or a crash has cut its last line.
    }
    return [...written, ...wait, ...progress];
  }

  keepReport(target: string, transaction: string, report: RehearsalReport): void {
    this.#store(target, transaction + REPORT, JSON.stringify(report), 'w');
  }

  /** The field that a transaction's answer gets. It is empty if no report is kept. */
  reportOf({ target, id }: { readonly target: string; readonly id: string }): { readonly report?: RehearsalReport } {
    try {
      return {
        report: JSON.parse(readFileSync(join(this.#directory, target, id + REPORT), 'utf8')) as RehearsalReport,
      };
    } catch {
      return {};
    }
  }

  async remove(target: string): Promise<void> {
    await removeTree(join(this.#directory, target));
  }

  #write(target: string, transaction: string, { wait, progress }: Unwritten): void {
    // A crash loop must not push out the logs of deployments.
    const isKnown = existsSync(join(this.#directory, target, transaction));
    if (progress.length === 0 && !wait.some(isOnCopy) && !isKnown) return;
    const lines = [...wait, ...progress].map((event) => `${JSON.stringify(event)}\n`).join('');
    this.#store(target, transaction, lines, 'a');
  }

  /** Writes a log or a report, and deletes the oldest files of that kind. */
  #store(target: string, file: string, text: string, flag: 'a' | 'w'): void {
    const directory = join(this.#directory, target);
    try {
      mkdirSync(directory, { recursive: true, mode: 0o700 });
      writeFileSync(join(directory, file), text, { mode: 0o600, flag });
      const newestFirst = readdirSync(directory)
        .filter((name) => name.endsWith(REPORT) === file.endsWith(REPORT))
        .map((name) => ({ name, atMs: statSync(join(directory, name)).mtimeMs }))
        .toSorted((a, b) => b.atMs - a.atMs);
      for (const { name } of newestFirst.slice(LIMITS.logsOfService)) unlinkSync(join(directory, name));
    } catch (fault) {
      this.#onFault(fault);
    }
  }
}

function isOnCopy(event: EngineEvent): boolean {
  const { code } = waitFacts(event.event === 'wait' ? event.wait : null);
  return code === 'rehearsal' || code === 'migration-rehearsal' || code === 'replay';
}
