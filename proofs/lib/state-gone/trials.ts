import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import type { Fleet } from '../../../tests/e2e/lib/fleet.ts';
import { until } from '../../../tests/e2e/lib/until.ts';
import type { Accident } from './disk.ts';
import type { Service } from './services.ts';

export const ROWS = 5;
/** How long a disk stays away under a deployment that neither ends nor is refused. */
const AWAY_MS = 3_000;

/** Takes a service's state away at chosen moments, and counts what Idunn does. */
export class Trials {
  /** Each command that succeeded without the state, and each trial in which a client was served without the rows. */
  readonly startedEmpty: string[] = [];
  /** Whatever else is not as promised. */
  readonly faults: string[] = [];
  readonly incidentMs: number[] = [];
  readonly phases = new Set<string>();
  refused = 0;
  struck = 0;
  cameBack = 0;
  readonly #fleet: Fleet;
  #commits = 0;

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
  }

  async must(...words: string[]): Promise<void> {
    const { code, out, err } = await this.#fleet.idunn(...words);
    assert.equal(code, 0, `${words.join(' ')}: ${out}${err}`);
  }

  async deploy({ target }: Service): Promise<void> {
    await this.#commit();
    await this.must('up', target);
  }

  /** Beneath the running program, and before each command. Then the program is killed, and its disk comes back. */
  beforeCommands(service: Service, accident: Accident): Promise<void> {
    const { target, disk } = service;
    return this.#watching(service, accident, async () => {
      const pid = (await this.#status(service)).admitted?.processes[0]?.pid;
      assert.ok(pid !== undefined);
      const undo = disk.suffer(accident);
      const sinceMs = performance.now();
      await until(() => this.#hasIncident(service), Boolean);
      this.incidentMs.push(performance.now() - sinceMs);
      if ((await this.#status(service)).health === 'healthy') this.faults.push(`${target} ${accident}: healthy`);
      await this.#commit();
      for (const command of ['up', 'restart', 'rollback', 'backup']) await this.#refuse(accident, command, target);
      await this.#refuse(accident, 'exec', target, '--', '/bin/true');
      process.kill(pid, 'SIGKILL');
      await until(
        () => this.#status(service),
        ({ transaction }) => (transaction?.waitingOn ?? null) !== null,
      );
      undo();
      await this.#comesBack(service);
      // It ends the back-off, which grows with each kill.
      await this.must('down', target);
      const undoAgain = disk.suffer(accident);
      for (const command of ['up', 'backup']) await this.#refuse(`${accident} after down`, command, target);
      undoAgain();
      await this.must('up', target);
    });
  }

  /** As soon as a deployment is seen in the phase. */
  inPhase(service: Service, accident: Accident, phase: string): Promise<void> {
    const { client } = this.#fleet;
    return this.#watching(service, `${accident} in ${phase}`, async () => {
      await this.#commit();
      const asked = { kind: 'up', operationId: `gone-${this.#commits}`, target: service.target, ref: null } as const;
      const receipt = await client.command(asked);
      assert.ok(receipt.ok);
      const enough = new AbortController();
      let undo: (() => void) | null = null;
      for await (const one of client.events({ transaction: receipt.value.transaction, signal: enough.signal })) {
        const event = one.kind === 'event' ? one.event : null;
        const reached = one.kind === 'snapshot' ? one.transaction.phases : event?.event === 'phase' ? [event] : [];
        if (undo === null && reached.some((each) => each.phase === phase)) {
          undo = service.disk.suffer(accident);
          AbortSignal.timeout(AWAY_MS).addEventListener('abort', () => enough.abort());
        }
        if (event?.event === 'outcome') enough.abort();
      }
      if (undo === null) return;
      this.struck += 1;
      this.phases.add(phase);
      undo();
      await this.#comesBack(service);
    });
  }

  /** A client reads all the while. */
  async #watching(service: Service, what: string, trial: () => Promise<void>): Promise<void> {
    const over = new AbortController();
    const reading = (async () => {
      while (!over.signal.aborted) {
        if (((await service.rows()) ?? ROWS) < ROWS) return this.startedEmpty.push(`${service.target} ${what}: served`);
        await pause(20);
      }
      return null;
    })();
    await trial().finally(() => over.abort());
    await reading;
  }

  async #refuse(when: string, ...words: string[]): Promise<void> {
    const { code, out, err } = await this.#fleet.idunn(...words);
    const what = `${words.join(' ')}, ${when}`;
    if (code === 0) this.startedEmpty.push(what);
    else if (`${out}${err}`.includes('--new-state')) this.refused += 1;
    else this.faults.push(`${what}: ${out}${err}`);
  }

  async #comesBack(service: Service): Promise<void> {
    await until(
      () => this.#status(service),
      ({ health }) => health === 'healthy',
    );
    if ((await service.rows()) === ROWS) this.cameBack += 1;
    else this.faults.push(`${service.target} came back without its rows`);
  }

  async #status({ target }: Service) {
    const status = await this.#fleet.client.status(target);
    assert.ok(status.ok && status.value.targets[0] !== undefined);
    return status.value.targets[0];
  }

  /** From the list of incidents, because a status would look at the state by itself. */
  async #hasIncident({ target }: Service): Promise<boolean> {
    const open = await this.#fleet.client.incidents();
    return open.ok && open.value.incidents.some(({ code, subject }) => code === 'state-gone' && subject === target);
  }

  #commit(): Promise<string> {
    this.#commits += 1;
    return this.#fleet.commit({ version: `${this.#commits}\n` });
  }
}
