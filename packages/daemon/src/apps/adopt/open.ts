import { spawn } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { EngineApi } from '@idunn/authority';
import type { DoctorCheck, TargetStatus } from '@idunn/client';
import { holdLock, type Outcome, ok, RoundLoop, refusal, refused, type Timers } from '@idunn/kernel';

/** How soon the death of `idunn adopt` is noticed, in milliseconds. */
const SWEEP_MS = 2_000;

/** The fields that the daemon reads from the record of `idunn adopt`. */
interface AdoptionRecord {
  readonly id: string;
  readonly phase: string;
  readonly unit: { readonly name: string; readonly user: boolean };
  /** The command line that resumes the adoption. */
  readonly again?: readonly [string, ...string[]];
}

const adoptCommand = ({ unit }: AdoptionRecord): string => `idunn adopt ${unit.user ? '--user ' : ''}${unit.name}`;

const nextStepAdvice = (record: AdoptionRecord): string =>
  record.phase === 'adopted'
    ? `Keep it with ${adoptCommand(record)} --finish, or go back with ${adoptCommand(record)} --back.`
    : `Run ${adoptCommand(record)} to go on.`;

/** The adoptions that are neither finished nor undone. The command advances them; the daemon only tracks them. */
export class OpenAdoptions {
  readonly #directory: string;
  readonly #loop: RoundLoop;
  readonly #engine: Pick<EngineApi, 'reportAdoption'>;
  #interrupted: ReadonlyMap<string, AdoptionRecord> = new Map();
  /** The steps that the daemon has resumed. If a step is interrupted a second time, an operator must act. */
  readonly #takenUp = new Set<string>();
  #isTakingUp = false;

  constructor(state: string, timers: Pick<Timers, 'after'>, engine: Pick<EngineApi, 'reportAdoption'>) {
    this.#directory = join(state, 'adoptions');
    this.#loop = new RoundLoop(timers, () => this.#resumeInterrupted());
    this.#engine = engine;
  }

  /**
   * During an adoption the target's data may differ from the systemd unit's, so only the adoption starts the target.
   * Removing the target would prevent an undo and leave the unit unable to start.
   */
  admit({ kind, target, operationId = '' }: { kind: string; target: string; operationId?: string }): Outcome<null> {
    const adoption = this.#read(target);
    if (adoption === null || kind === 'down' || operationId.includes(adoption.id)) return ok(null);
    // An undo that is stuck in `return` has left the target's data intact, so `up` may start the target again.
    const allowsCommands =
      adoption.phase === 'adopted' || adoption.phase === 'finish' || (adoption.phase === 'return' && kind === 'up');
    if (allowsCommands && kind !== 'remove') return ok(null);
    const reason = `${target} has an open adoption of ${adoption.unit.name}, at: ${adoption.phase}.`;
    return refused(refusal('adopt-target-busy', reason, { remedy: nextStepAdvice(adoption) }));
  }

  /** Starts the periodic check that resumes an `idunn adopt` interrupted by a kill or a reboot. */
  sweep(): void {
    void this.#loop.run();
  }

  #resumeInterrupted(): number | null {
    // A fleet that never adopted anything needs no timer.
    if (!existsSync(this.#directory)) return null;
    this.look();
    for (const { id, phase, again } of this.#interrupted.values()) {
      if (again === undefined || this.#isTakingUp || this.#takenUp.has(`${id} ${phase}`)) continue;
      this.#takenUp.add(`${id} ${phase}`);
      this.#isTakingUp = true;
      const ended = (): void => void (this.#isTakingUp = false);
      const [program, ...words] = again;
      // The child writes to the daemon's standard error.
      const child = spawn(program, words, { cwd: '/', detached: true, stdio: ['ignore', 2, 2] });
      child.on('error', ended).on('exit', ended).unref();
      this.look();
    }
    return SWEEP_MS;
  }

  /** Returns the adoptions by target, and opens an incident for each stalled one. */
  look(): ReadonlyMap<string, NonNullable<TargetStatus['adoption']>> {
    const all = this.#all();
    const inProgress = all.filter(([, { phase }]) => phase !== 'adopted');
    const interrupted = new Map(inProgress.length > 0 && !this.#isCommandAtWork() ? inProgress : []);
    for (const target of new Set([...this.#interrupted.keys(), ...interrupted.keys()])) {
      const record = interrupted.get(target);
      const detail = record && `${adoptCommand(record)} ended in its step ${record.phase}, so the service may be down`;
      this.#engine.reportAdoption(target, detail ?? null);
    }
    this.#interrupted = interrupted;
    return new Map(
      all.map(([target, record]) => [
        target,
        { unit: record.unit.name, phase: record.phase, next: nextStepAdvice(record) },
      ]),
    );
  }

  doctor(): readonly DoctorCheck[] {
    return [...this.look()].map(([target, { unit, phase, next }]) => {
      const halted = this.#interrupted.has(target);
      const detail = `${unit} as ${target} is at: ${phase}${halted ? '; interrupted, so the service may be down' : ''}`;
      return { check: 'adoption', verdict: halted ? 'bad' : 'note', detail, remedy: next };
    });
  }

  stop(): void {
    void this.#loop.stop();
  }

  #isCommandAtWork(): boolean {
    if (this.#isTakingUp) return true;
    const lock = holdLock(join(this.#directory, 'lock'));
    if (lock.kind === 'held') lock.release();
    return lock.kind === 'elsewhere';
  }

  #all(): readonly (readonly [target: string, AdoptionRecord])[] {
    const names = orNull(() => readdirSync(this.#directory)) ?? [];
    return names.flatMap((name) => {
      const target = name.replace(/\.json$/, '');
      const record = target === name ? null : this.#read(target);
      return record === null ? [] : [[target, record] as const];
    });
  }

  /** Ignores a damaged record, which `idunn adopt` reports. */
  #read(target: string): AdoptionRecord | null {
    const file = join(this.#directory, `${target}.json`);
    const record = orNull(() => JSON.parse(readFileSync(file, 'utf8')) as (AdoptionRecord & { schema: string }) | null);
    return record?.schema === 'idunn.adoption-record/v1' ? record : null;
  }
}

function orNull<T>(read: () => T): T | null {
  try {
    return read();
  } catch {
    return null;
  }
}
