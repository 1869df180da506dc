import type { EnginePorts, MoveInReport, MoveInStep } from '@idunn/authority';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { EngineInstance } from '../../ports/engine-instance.ts';
import type { ProjectWorld } from './host.ts';

/** A project that plain Compose runs on the route's port. It reports every order of steps that breaks C5. */
export class SimulatedOldProject {
  isRunning = true;
  readonly #at: ProjectWorld;
  #isCopied = false;
  #mayHaveServed = false;
  #routerHasPort = false;

  constructor(at: ProjectWorld) {
    this.#at = at;
  }

  around(instance: EngineInstance, given: EnginePorts): EnginePorts {
    const { migration, channel, route } = given;
    if (migration === undefined) throw new TypeError('a project migrates');
    return {
      ...given,
      migration: {
        ...migration,
        rehearse: async (...request) => {
          const passed = await migration.rehearse(...request);
          if (!passed.ok || passed.value.database === undefined || this.#isCopied) return passed;
          const containers = { replaced: [], notes: [], hasOldSurvived: false, movesFrom: 'old' };
          return ok({ ...passed.value, database: { ...passed.value.database, containers } });
        },
        moveIn: ({ step }) => instance.effect(`move-in ${step}`, () => this.#follow(step)),
      },
      channel: {
        ...channel,
        grant: (...request) => {
          this.#forbid(this.isRunning || !this.#isCopied, 'the new project started without the last of the old data');
          this.#mayHaveServed ||= this.#at.project.bypassesRoute === true;
          return channel.grant(...request);
        },
      },
      route: {
        ...route,
        stage: (target, contract, members) => {
          this.#forbid(this.isRunning, 'the router asked for the port of the old project');
          this.#routerHasPort = true;
          this.#mayHaveServed ||= members.length > 0;
          return route.stage(target, contract, members);
        },
        remove: (name) => {
          this.#routerHasPort = false;
          return route.remove(name);
        },
      },
    };
  }

  #follow(step: MoveInStep): Outcome<MoveInReport> {
    const { containers, project } = this.#at;
    if (step === 'check') return ok({ warnings: [], mayHaveServed: this.#mayHaveServed });
    this.#forbid(containers.isOwned || containers.running.length > 0, `${step} while the new project ran`);
    this.isRunning = step === 'return';
    if (step === 'return') {
      this.#forbid(this.#mayHaveServed, 'the old project started on stale data');
      this.#forbid(this.#routerHasPort, 'the old project started without its port');
      this.#isCopied = false;
    } else if (step === 'copy' && !this.#isCopied) {
      if (project.takeOver === 'copy-fails') return refused(refusal('migration-failed', 'The disk is full.'));
      this.#isCopied = true;
      containers.starts.push('copy');
    }
    return ok({ warnings: [] });
  }

  #forbid(hasHappened: boolean, what: string): void {
    if (hasHappened) this.#at.containers.violations.push(`C5: ${what}`);
  }
}
