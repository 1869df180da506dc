import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { EngineEvent } from '@idunn/authority';
import { waitFacts } from '@idunn/kernel/messages';
import { removeTree } from '@idunn/kernel/ownership';

const LIMITS = { logsOfService: 50, open: 256, lines: 1_000, waits: 100, characters: 500 } as const;

type Unwritten = Record<'progress' | 'wait', EngineEvent[]>;

/**
 * Keeps the output and the waits of each deployment, which its record lacks. Only the waits show when it was tried on
 * a copy. Nothing is decided from these files, so a lost one costs only its lines.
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

  async remove(target: string): Promise<void> {
    await removeTree(join(this.#directory, target));
  }

  #write(target: string, transaction: string, { wait, progress }: Unwritten): void {
    const directory = join(this.#directory, target);
    const file = join(directory, transaction);
    const lines = [...wait, ...progress].map((event) => `${JSON.stringify(event)}\n`).join('');
    // A crash loop must not push out the logs of deployments.
    if (progress.length === 0 && !wait.some(isOnCopy) && !existsSync(file)) return;
    try {
      mkdirSync(directory, { recursive: true, mode: 0o700 });
      appendFileSync(file, lines, { mode: 0o600 });
      const logs = readdirSync(directory).map((name) => ({ name, atMs: statSync(join(directory, name)).mtimeMs }));
      const newestFirst = logs.toSorted((a, b) => b.atMs - a.atMs);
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
