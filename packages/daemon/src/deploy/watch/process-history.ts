// Notes how a version's processes were doing when the next deployment began. After the switch, nothing shows that.
import type { EngineEvent } from '@idunn/authority';
import type { DeepReadonly, TargetStatus } from '@idunn/client';
import { type Clock, type RecordStore, Turns } from '@idunn/kernel';
import { readingsOf } from './processes.ts';
import { keyIn, PROCESSES_KIND, type ProcessesRecord, type ProcessesSeen } from './record.ts';

const KEPT_VERSIONS = 8;
/** In these phases, a deployment has not touched the live version (I7). */
const BEFORE_SWITCH: ReadonlySet<string> = new Set(['planned', 'materialized', 'sealed']);

export interface ProcessHistoryDeps {
  readonly store: Pick<RecordStore, 'get' | 'commit'>;
  readonly clock: Pick<Clock, 'wallMs'>;
  statusOf(target: string): Promise<DeepReadonly<TargetStatus> | undefined>;
  onFault(fault: unknown, target: string): void;
}

/** The latest version comes first. */
export async function readHistory(store: Pick<RecordStore, 'get'>, target: string): Promise<readonly ProcessesSeen[]> {
  const record = (await store.get(keyIn(PROCESSES_KIND, target)))?.value as ProcessesRecord | undefined;
  return record?.versions ?? [];
}

export class ProcessHistory {
  readonly #deps: ProcessHistoryDeps;
  /** By target, the last transaction that this daemon has heard of, and the last that it has made its note for. */
  readonly #heard = new Map<string, string>();
  readonly #noted = new Map<string, string>();
  readonly #turns = new Turns();

  constructor(deps: ProcessHistoryDeps) {
    this.#deps = deps;
  }

  /** Any event of a deployment will do, because the daemon may have died since its first. */
  hear(event: EngineEvent): void {
    const isEarly = event.event === 'wait' || (event.event === 'phase' && BEFORE_SWITCH.has(event.phase));
    if (!isEarly || event.replica !== undefined) return;
    const { target, transaction } = event;
    if (event.event === 'wait' && this.#heard.get(target) === transaction) return;
    this.#heard.set(target, transaction);
    const note = () => this.#note(target, transaction);
    this.#turns.take(target, note).catch((fault: unknown) => this.#deps.onFault(fault, target));
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#heard.keys()].map((target) => this.#turns.take(target, async () => {})));
  }

  async #note(target: string, transaction: string): Promise<void> {
    if (this.#noted.get(target) === transaction) return;
    const { store, clock } = this.#deps;
    const status = await this.#deps.statusOf(target);
    if (status?.transaction?.id !== transaction || !BEFORE_SWITCH.has(status.transaction.phase)) return;
    this.#noted.set(target, transaction);
    if (status.admitted === null) return;
    const nowMs = clock.wallMs();
    const processes = [...Map.groupBy(readingsOf(status, nowMs), ({ name }) => name)].map(([name, all]) => ({
      name,
      runMs: Math.max(0, Math.min(...all.map(({ isRunning, sinceMs }) => (isRunning ? nowMs - sinceMs : 0)))),
      hasExited: all.some(({ exits }) => exits > 0),
    }));
    if (processes.length === 0) return;
    const admittedMs = Date.parse(status.admitted.admittedAt);
    const earlier = (await readHistory(store, target)).filter((one) => one.admittedMs !== admittedMs);
    const versions = [{ admittedMs, processes }, ...earlier].slice(0, KEPT_VERSIONS);
    const next: ProcessesRecord = { schema: 'idunn.watch-processes/v1', target, versions };
    await store.commit({ mutations: [{ key: keyIn(PROCESSES_KIND, target), expect: 'any', next }] });
  }
}
