import { absent, type Clock, type Evidence, seen, type Timers, unknown } from '@idunn/kernel';
import type { ProcessIdentity } from '@idunn/readiness';
import type { ManagedState } from '../../supervisor/manager.ts';
import type { ManagedNames } from './names.ts';

/** How long a manager's reply is reused, because a handover observes before each decision. */
const FRESH_MS = 1_000;
/** The longest that a status or handover waits for a manager. */
const PATIENCE_MS = 1_000;

interface Answered {
  untilMs: number;
  answer: Evidence<string>;
}

/** Compares what a manager runs under an activation's name with what Idunn started (I4). */
export class Disagreements {
  readonly #names: ManagedNames;
  readonly #time: { readonly clock: Clock; readonly timers: Timers };
  readonly #last = new Map<string, Answered>();

  constructor(names: ManagedNames, time: { readonly clock: Clock; readonly timers: Timers }) {
    this.#names = names;
    this.#time = time;
  }

  async now(name: string, identity: ProcessIdentity): Promise<Evidence<string>> {
    const record = this.#names.read(name);
    if (record === null) return absent;
    const { clock, timers } = this.#time;
    const entry: Answered = {
      untilMs: Number.POSITIVE_INFINITY,
      answer: judge(unknown('no answer in time'), identity),
    };
    const late = Promise.withResolvers<void>();
    const withdraw = timers.after(PATIENCE_MS, () => late.resolve());
    // While the query is pending, its entry reads as "no answer", so a hung manager costs only one wait.
    const take = (state: Evidence<ManagedState>): void => {
      Object.assign(entry, { untilMs: clock.monotonicMs() + FRESH_MS, answer: judge(state, identity) });
    };
    await Promise.race([this.#names.ask(name, record.contract).then(take), late.promise]).finally(withdraw);
    this.#last.set(name, entry);
    return entry.answer;
  }

  async lately(name: string, identity: ProcessIdentity): Promise<Evidence<string>> {
    const last = this.#last.get(name);
    return last !== undefined && this.#time.clock.monotonicMs() < last.untilMs ? last.answer : this.now(name, identity);
  }

  forget(name: string): void {
    this.#last.delete(name);
  }
}

function judge(state: Evidence<ManagedState>, { manager, pid }: ProcessIdentity): Evidence<string> {
  if (state.kind === 'unknown') return unknown(`${manager?.driver}: ${state.because}`);
  if (state.kind === 'absent' || state.value.kind === 'ended') return absent;
  const { value } = state;
  if (value.kind === 'starting') return seen(`${manager?.unit} is being started again outside Idunn`);
  if (value.run !== manager?.run || value.pid !== pid) {
    return seen(`${value.unit} was started again outside Idunn, as process ${value.pid}`);
  }
  return value.changed === null ? absent : seen(`${value.unit} was changed outside Idunn: ${value.changed}`);
}
