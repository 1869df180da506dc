import {
  type Command,
  createEngine,
  type EngineApi,
  type EnginePorts,
  type HomePort,
  type HomeStanding,
  RECORD_KINDS,
} from '@idunn/authority';
import type { AnyPlan, StaticPlan } from '@idunn/config';
import { digestJson, ok, StoreFault } from '@idunn/kernel';
import type { ReleasePort } from '@idunn/release';
import { fakeStore } from '../../fake-store.ts';
import { RAVEN, RavenNetwork } from '../../machines/testing/link.ts';
import { behindNetwork } from '../../machines/testing/two-machines.ts';
import { fakePorts } from '../../ports/all.ts';
import { EngineInstance, type Injection, LostAnswer } from '../../ports/engine-instance.ts';
import type { NetworkCut } from '../../scenario.ts';
import { dice } from '../../seed.ts';
import type { Broken } from '../../simulation.ts';
import { VirtualTime } from '../../virtual-time.ts';
import { digestOf, planFor, refOf, sealedFor, type TargetShape } from '../../world/sources.ts';
import { World } from '../../world/world.ts';
import { SiteDisk } from './disk.ts';

export const TARGET = 'site';
const SHAPE = { stores: 0, routed: true };
/** Longer than a flip's patience. */
const COMMAND_LIMIT_MS = 200_000;

/**
 * A command, which is run to its end, or an action of the world. `up N` deploys the commit N, and `arrive N` brings it
 * from another member of a region.
 */
export type SiteStep =
  | `${'up' | 'arrive'} ${number}`
  | 'leave'
  | 'rollback'
  | 'restart'
  | 'down'
  | 'remove'
  | 'destroy the machine'
  | ScriptAction;

const withdrawing = (kind: 'cancel' | 'expire') => (run: SiteRun) => {
  const transaction = [...run.disk.transactions.keys()].at(-1) ?? 'none';
  void run.engine?.submit({ kind, transaction, operationId: run.fresh('op'), actor: 'bob', tenant: 'local' });
};

export const ACTIONS: Record<ScriptAction, (run: SiteRun) => void> = {
  'edit the site file': (run) => void (run.disk.siteFile = digestOf(run.fresh('file'))),
  'delete the site file': ({ disk }) => void (disk.siteFile = null),
  'replace the link': ({ disk }) => void (disk.link = { kind: 'foreign', what: 'a directory' }),
  'clear the link': ({ disk }) => void (disk.link = null),
  'replace the link for a while': (run) => {
    ACTIONS['replace the link'](run);
    run.time.after(5_000, () => void (run.disk.named === null && ACTIONS['clear the link'](run)));
  },
  'stall the route': ({ disk, time }) => {
    disk.stale = disk.named;
    time.after(3_000, () => void (disk.stale = null));
  },
  'freeze for a while': ({ disk, time, world }) => {
    world.frozen.set(TARGET, { by: 'bob', reason: 'a launch' });
    disk.frozenAtMs ??= time.nowMs;
    time.after(3_000, () => void (world.frozen.delete(TARGET) && (disk.frozenAtMs = null)));
  },
  'set the clock back': ({ time }) => time.stepWall(-86_400_000),
  reboot: (run) => {
    run.time.reboot();
    run.instance?.die('reboot');
  },
  'revoke the newest build': (run) => {
    const build = [...run.world.releases.values()].at(-1)?.build ?? '';
    void run.engine?.releases.change({ build, verb: 'revoke', inUse: 'stop', actor: 'bob', tenant: 'local' });
  },
  'lose the claim': (run) => void (run.standing = { kind: 'elsewhere', machine: 'web2' }),
  cancel: withdrawing('cancel'),
  expire: withdrawing('expire'),
};
type ScriptAction =
  | `${'edit' | 'delete'} the site file`
  | `${'replace' | 'clear'} the link`
  | `${'replace the link' | 'freeze'} for a while`
  | ('stall the route' | 'set the clock back' | 'reboot' | 'cancel' | 'expire')
  | ('revoke the newest build' | 'lose the claim');

export interface SiteScenario {
  readonly seed: number;
  readonly steps: readonly SiteStep[];
  /** What happens at a point: each effect is one, and each durable write has one before it and one after it. */
  readonly at?: Readonly<Record<number, 'die-before' | 'die-after' | 'lost' | 'doubled' | 'late' | ScriptAction>>;
  /** If given, the site is on an agent's machine, and these cut the link to it. */
  readonly cuts?: readonly NetworkCut[];
  readonly inRegion?: true;
}

function staticPlanFor(ref: string, shape: TargetShape): StaticPlan {
  const { launch: _, ...built } = planFor(TARGET, ref, shape, 'events-v1');
  const places = { releaseRoot: '/srv/releases', currentLink: '/srv/current' };
  const carry = { source: '/etc/site.json', destination: 'site.json' };
  const site = { artifact: 'dist', ...places, carry, fallback: null, keepAssetsMs: 0 };
  return { ...built, schema: 'idunn.static-plan/v1', site, retainReleases: 2 };
}

/** The real engine over one static target. */
export class SiteRun {
  readonly time = new VirtualTime();
  readonly world: World;
  readonly disk: SiteDisk;
  readonly network: RavenNetwork;
  engine: EngineApi | null = null;
  instance: EngineInstance | null = null;
  points = 0;
  /** Of each command: its outcome, and its refusal's code. */
  readonly outcomes: string[] = [];
  readonly #scenario: SiteScenario;
  readonly #broken: Broken;
  readonly #shape: TargetShape;
  readonly #store = fakeStore(
    RECORD_KINDS,
    {
      beforeWrite: () => this.#atWrite(),
      afterWrite: ({ mutations }) => {
        this.disk.durable(mutations);
        return this.#atWrite();
      },
    },
    { encodesEvery: 13 },
  );
  #ids = 0;
  standing: HomeStanding = { kind: 'unclaimed' };
  #stamp = 1;

  constructor(scenario: SiteScenario, broken: Broken = {}) {
    this.#scenario = scenario;
    this.#broken = broken;
    this.world = new World(this.time, dice(scenario.seed));
    this.disk = new SiteDisk(this.world);
    const shape = { ...SHAPE, ...(scenario.inRegion && { region: scenario.inRegion }) };
    this.#shape = scenario.cuts === undefined ? shape : { ...shape, machine: RAVEN };
    if (scenario.inRegion) this.disk.announced = new Set();
    this.network = new RavenNetwork(this.world, scenario.cuts ?? []);
    this.network.disrupts = () => this.instance?.die('while the link is cut');
  }

  readonly fresh = (prefix: string): string => `${prefix}-${(this.#ids += 1)}`;

  async run(): Promise<this> {
    this.#begin();
    for (const step of this.#scenario.steps) {
      if (step in ACTIONS) ACTIONS[step as ScriptAction](this);
      else if (step === 'destroy the machine') this.network.remove(true);
      else if (/^(leave|arrive)/.test(step)) this.outcomes.push(await this.#move(step));
      else this.outcomes.push(await this.#command(step));
    }
    await this.time.run(() => false, this.time.nowMs + 10_000);
    return this;
  }

  /** Asks again under the same operation id until an engine has taken it, and waits for its durable end. */
  async #command(step: string): Promise<string> {
    const [kind, commit] = step.split(' ');
    const operationId = this.fresh('op');
    const about = { ref: refOf('good', Number(commit)), to: null, deleteState: false };
    const command = { kind, ...about, target: TARGET, operationId, actor: 'ada', tenant: 'local' } as Command;
    const taken = () => [...this.disk.transactions.values()].find(({ operation }) => operation === operationId);
    const refusals: string[] = [];
    const isAnswered = (): boolean => refusals.length > 0 || taken() !== undefined;
    const ask = async (): Promise<void> => {
      const answer = await this.engine?.submit(command);
      if (answer?.ok === false && answer.refusal.code !== 'intake-uncertain') refusals.push(answer.refusal.code);
    };
    for (let tries = 0; !isAnswered() && tries < 50; tries += 1) {
      void ask();
      await this.time.run(isAnswered, this.time.nowMs + 100);
    }
    if (refusals.length > 0) return `refused: ${refusals[0]}`;
    await this.time.run(() => taken()?.ended === true, this.time.nowMs + COMMAND_LIMIT_MS);
    const result = taken()?.result ?? null;
    this.disk.must(result !== null, 'ends', `${step} does not end`);
    return [result?.outcome, result?.refusal?.code].filter((word) => word !== undefined).join(': ');
  }

  /** Like the region, asks each new engine again until the move has ended. */
  async #move(step: string): Promise<string> {
    const [kind, commit] = step.split(' ');
    const stamp = kind === 'arrive' ? (this.#stamp += 2) : this.#stamp;
    this.standing = { kind: 'moving', stamp };
    const ask = async ({ moves }: EngineApi) => {
      if (kind === 'leave') return moves.leave(TARGET);
      const plan = staticPlanFor(refOf('good', Number(commit)), this.#shape);
      const subject = await moves.prepare(TARGET, async () => ok({ plan, release: this.#seal(plan) }));
      return subject.ok ? moves.arrive(TARGET, { stamp, subject: subject.value, withinMs: 15_000 }) : subject;
    };
    const answers: string[] = [];
    const isOver = (): boolean => answers.some((one) => !['intake-uncertain', 'move-interrupted'].includes(one));
    for (let tries = 0; !isOver() && tries < 50; tries += 1) {
      const asked = this.engine && ask(this.engine);
      void asked?.then((moved) => answers.push(moved.ok ? 'moved' : moved.refusal.code)).catch(() => undefined);
      await this.time.run(isOver, this.time.nowMs + 1_000);
    }
    this.standing = kind === 'leave' ? { kind: 'elsewhere', machine: 'web2' } : { kind: 'here', stamp };
    this.disk.must(kind !== 'leave' || !this.disk.isRouted, 'ends', 'the site has left, and is still routed');
    return answers.at(-1) ?? 'unanswered';
  }

  #home(instance: EngineInstance): HomePort {
    return {
      standing: () => this.standing,
      announce: (_target, { release }) =>
        instance.effect('announce', () => {
          if (this.standing.kind === 'unclaimed') this.standing = { kind: 'here', stamp: this.#stamp };
          this.disk.announced?.add(release);
          return ok({ stamp: this.#stamp });
        }),
      subscribe: () => undefined,
    };
  }

  #seal(plan: AnyPlan) {
    const like = sealedFor(planFor(TARGET, refOf('good', 0), SHAPE, 'events-v1'));
    const sealed = { ...like, release: digestJson([plan]), build: digestJson(plan), revision: plan.source.commit };
    this.world.releases.set(sealed.release, sealed);
    return sealed;
  }

  #injection(): Injection {
    const what = this.#scenario.at?.[(this.points += 1)] ?? 'go';
    if (!(what in ACTIONS)) return what as Injection;
    this.time.after(0, () => ACTIONS[what as ScriptAction](this));
    return 'go';
  }

  #atWrite(): 'go' | 'die' | 'unknown' {
    const injection = this.#injection();
    if (!injection.startsWith('die')) return injection === 'lost' ? 'unknown' : 'go';
    this.instance?.die('at a write');
    return 'die';
  }

  #begin(): void {
    const instance = new EngineInstance(
      this.world,
      { injection: () => this.#injection(), garbles: () => false },
      () => {
        this.#store.crash();
        this.engine = null;
        this.time.after(25, () => this.#begin());
      },
    );
    const deps = { shapes: { [TARGET]: this.#shape }, clients: new Map(), store: this.#store.open(), ids: this };
    const base = fakePorts(this.world, instance, deps);
    const ports: EnginePorts = {
      ...base,
      release: this.#release(base.release, instance),
      site: this.disk.port(instance),
      ...(this.#scenario.inRegion && { home: this.#home(instance) }),
    };
    const onFault = (fault: unknown): void =>
      this.disk.must(fault instanceof StoreFault || fault instanceof LostAnswer, 'ends', String(fault));
    const options = { fleet: 'simulated', machine: 'local', observerTarget: null, targets: () => [TARGET], onFault };
    this.instance = instance;
    const fleet = this.#shape.machine === RAVEN ? behindNetwork(this.world, this.network, deps.shapes, ports) : ports;
    this.engine = createEngine(this.#broken.ports?.(ports) ?? fleet, options, this.#broken.decide);
    void this.engine.start();
  }

  #release(base: ReleasePort, instance: EngineInstance): ReleasePort {
    return {
      ...base,
      planAny: ({ ref = '', retained }) =>
        instance.effect('plan', () => ok({ plan: retained?.plan ?? staticPlanFor(ref, this.#shape), fetchMs: 0 })),
      seal: (plan: AnyPlan) => instance.effect('seal', () => ok({ ...this.#seal(plan), stepsMs: 1 })),
      collect: (keep, before) => {
        this.disk.collecting(keep);
        return base.collect(keep, before);
      },
    };
  }
}
