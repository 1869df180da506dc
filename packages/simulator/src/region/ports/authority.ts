import type { HomePort } from '@idunn/authority';
import { absent, type Digest, isDigest, type Outcome, ok, refusal, refused, seen } from '@idunn/kernel';
import type { Arrived, LocalService, OwnRestrictions, Services } from '@idunn/region';
import type { DaemonInstance } from '../world/daemon-instance.ts';
import { committed } from '../world/data.ts';
import type { Target, Work } from '../world/disk.ts';
import { no } from '../world/refusal.ts';
import { fakeMaintenance } from './maintenance.ts';

const RESTART_MS = 300;
const MIGRATION_STEP_MS = 700;
/** How long a deployment waits for a standing that is not known yet. */
const PATIENCE_MS = 30_000;
const AWAKE = { sleep: undefined, asleepUnder: undefined } as const;

/**
 * One machine's authority, as the region sees it. It obeys `HomePort` like the real one: continuity starts an admitted
 * release only when the standing is `here`, an arrival needs its stamp, and a deployment announces itself before its
 * handover.
 */
export class FakeAuthority {
  readonly #daemon: DaemonInstance;
  readonly #listeners: ((service: string) => void)[] = [];
  readonly #working = new Map<string, Promise<Outcome<Arrived>>>();
  #home: HomePort | null = null;

  constructor(daemon: DaemonInstance) {
    this.#daemon = daemon;
  }

  /** Resumes the work that the last daemon left. */
  start(home: HomePort): void {
    this.#home = home;
    home.subscribe((service) => this.continuity(service));
    for (const [service, target] of this.#daemon.machine.disk.targets) {
      if (target.work !== null) void this.#begin(service, target.work);
      this.continuity(service);
    }
  }

  readonly services: Services = {
    read: (service) =>
      this.#daemon.read(() => {
        const target = this.#daemon.machine.disk.targets.get(service);
        return target === undefined ? absent : seen({ ...localOf(target), isFrozen: waitsForFreeze(target) });
      }),
    prepare: (service, release) =>
      this.#daemon.attempt(`prepare ${service}`, () => {
        if (!this.#has(release)) return no('Its package is not installed.');
        const isOver = this.#target(service).asked === 'removed' || this.#home?.standing(service).kind === 'elsewhere';
        if (isOver) this.#change(service, { asked: 'running' });
        return ok('prepared');
      }),
    arrive: (service, request) => this.#daemon.attempt(`arrive ${service}`, () => this.#arrive(service, request)),
    leave: (service) =>
      this.#daemon.attempt(`leave ${service}`, async () => {
        await this.#begin(service, { kind: 'leave' });
        return ok('left');
      }),
    cancelForDrain: (service) =>
      this.#daemon.attempt(`cancel for drain ${service}`, () => {
        const target = this.#target(service);
        if (waitsForFreeze(target) || isSplit(target.work)) this.#change(service, { work: null });
        return ok(null);
      }),
    switchReport: () => this.#daemon.look(() => seen({ held: 0, failed: 0 })),
    subscribe: (listener) => void this.#listeners.push(listener),
  };

  /** A revocation is named after its release. */
  readonly restrictions: OwnRestrictions = {
    read: async (shared) => {
      const { revoked } = this.#daemon.machine.disk;
      const builds = [...new Set([...revoked, ...Object.keys(shared).filter(isDigest)])].map((name) => ({
        name,
        found: revoked.has(name) ? seen({ text: 'revoked', strictness: 1 }) : absent,
        replace: async () => (await this.#daemon.attempt('adopt revocation', () => ok(this.revoke(name)))).ok,
      }));
      return [...builds, ...fakeMaintenance(this.#daemon, shared)];
    },
    whyNot: async (_step, _service, { behind }) => [...behind.values()][0] ?? null,
  };

  /** `idunn release revoke --stop`. */
  revoke(release: string): void {
    const { revoked, targets } = this.#daemon.machine.disk;
    revoked.add(release);
    for (const service of targets.keys()) this.continuity(service);
  }

  /** `idunn up`. */
  deploy(service: string, release: Digest, migration?: 'succeeds' | 'fails'): void {
    const kind = this.#home?.standing(service).kind;
    if ((kind !== 'here' && kind !== 'unclaimed') || this.#target(service).work !== null) return;
    const { machine } = this.#daemon;
    machine.world.schemas.set(release, machine.schemaOf(service) + Number(migration !== undefined));
    void this.#begin(service, { kind: 'deploy', sealed: { plan: release, release }, ...(migration && { migration }) });
  }

  /** `idunn up --split`. */
  split(service: string, release: Digest): void {
    if (this.#home?.standing(service).kind !== 'here' || this.#target(service).work !== null) return;
    const { machine } = this.#daemon;
    machine.world.schemas.set(release, machine.schemaOf(service));
    void this.#begin(service, { kind: 'deploy', sealed: { plan: release, release }, split: 'asked' });
  }

  /** `idunn rollout advance`. The region is not told, because the real engine's news may come late. */
  promote(service: string): void {
    const { work } = this.#target(service);
    if (work?.kind === 'deploy' && work.split === 'standing') work.split = 'promoted';
  }

  /** `idunn down` and `idunn remove`. */
  stop(service: string, asked: 'down' | 'removed'): void {
    const { machine } = this.#daemon;
    const target = machine.disk.targets.get(service);
    if (target?.asked !== 'running' || target.work !== null || this.#home?.standing(service).kind !== 'here') return;
    machine.stopProgram(service);
    machine.world.ledger.note({ kind: asked, run: machine.run, service });
    this.#change(service, { state: 'stopped', asked, ...AWAKE });
  }

  /** The daemon finds the service idle, or a request or a job wants it. */
  order(service: string, sleep: 'asleep' | 'waking'): void {
    const { machine } = this.#daemon;
    const target = machine.disk.targets.get(service);
    const isIdle = target?.work === null && machine.programs.get(service)?.isReady === true;
    if (sleep === 'asleep' ? !isIdle : target?.sleep === undefined) return;
    machine.stopProgram(service);
    this.#change(service, { sleep });
  }

  hold(service: string, isHeld: boolean): void {
    if (this.#daemon.machine.disk.targets.has(service)) this.#change(service, { isHeld });
  }

  freeze(service: string): void {
    this.#change(service, { isFrozen: true });
  }

  /** Restarts a service that is admitted but not running. */
  continuity(service: string): void {
    const { machine } = this.#daemon;
    this.#daemon.after(RESTART_MS, () => {
      const target = machine.disk.targets.get(service);
      if (target?.state !== 'admitted' || target.admitted === null) return;
      if (target.work !== null && !isSplit(target.work)) return;
      const { release } = target.admitted;
      if (machine.disk.revoked.has(release)) return this.stop(service, 'down');
      if (target.isHeld || target.sleep === 'asleep') return;
      if (machine.programs.get(service)?.isReady === true || this.#home?.standing(service).kind !== 'here') return;
      const isRefused = machine.faults['never-ready'] > 0 || machine.world.server?.grant(machine, service) === false;
      if (isRefused) return void this.#daemon.after(5_000, () => this.continuity(service));
      machine.world.ledger.note({ kind: 'launched', run: machine.run, service, release });
      this.#start(service, release).isReady = true;
      if (target.sleep !== undefined) this.#change(service, AWAKE);
    });
  }

  #start(service: string, release: Digest): { isReady: boolean } {
    const { machine } = this.#daemon;
    const [opens, found] = [machine.world.schemas.get(release), machine.schemaOf(service)];
    const detail = `${machine.name} starts a build of schema ${opens} on ${service}'s data of schema ${found}`;
    const isServer = [...machine.world.storeIn.values()].includes(service);
    if (opens !== found && !isServer) machine.world.ledger.note({ kind: 'misfit', detail });
    return machine.startProgram(service);
  }

  #setSchema(service: string, schema: number): void {
    const { machine } = this.#daemon;
    const keeper = machine.world.storeIn.get(service) ?? service;
    if (machine.world.server !== null) machine.world.server.migrate(machine, service, schema);
    else machine.place(keeper, { ...committed(machine.dataOf(keeper)), schema });
  }

  /** Takes over the row in the database server under the claim's stamp, as the driver does: the marker comes first. */
  async #adopt(service: string): Promise<boolean> {
    const daemon = this.#daemon;
    const { machine } = daemon;
    const [{ server }, standing] = [machine.world, this.#home?.standing(service)];
    if (server === null) return true;
    if (standing === undefined || !('stamp' in standing)) return false;
    if (machine.programs.has(service) && machine.disk.adopted.get(service) === standing.stamp) return true;
    machine.stopProgram(service);
    machine.disk.adopted.set(service, standing.stamp);
    return daemon.call(`adopt ${service}`, () => server.adopt(machine, service));
  }

  /** Stops the program, pins the copy and migrates. Each intermediate state lasts long enough to be uploaded. */
  async #migrate(service: string, succeeds: boolean, isAtWork: () => boolean): Promise<boolean> {
    const daemon = this.#daemon;
    daemon.machine.stopProgram(service);
    const pinned = await daemon.call(`pin ${service}`, () => this.#home?.pin?.(service));
    if (pinned?.ok !== true || !isAtWork()) return false;
    const cut = daemon.machine.schemaOf(service);
    this.#change(service, { cut });
    for (const progress of succeeds ? [0.5, 1] : [0.5]) {
      this.#setSchema(service, cut + progress);
      await daemon.sleep(MIGRATION_STEP_MS);
      await daemon.point(`migrated ${progress} of ${service}`);
      if (!isAtWork()) return false;
    }
    return succeeds;
  }

  /** Restores what an unfinished migration has changed, once the claim is read. */
  async #undo(service: string, isAtWork: () => boolean): Promise<void> {
    const { cut } = this.#target(service);
    if (cut === undefined) return;
    while (isAtWork() && this.#home?.standing(service).kind !== 'here') await this.#daemon.sleep(500);
    if (!isAtWork()) return;
    this.#daemon.machine.stopProgram(service);
    this.#setSchema(service, cut);
    await this.#daemon.point(`restored ${service}`);
    this.#change(service, { cut: undefined });
  }

  #has(release: Digest): boolean {
    return this.#daemon.machine.disk.packages.has(release);
  }

  #target(service: string): Target {
    const { targets } = this.#daemon.machine.disk;
    const target = targets.get(service) ?? {
      state: 'stopped',
      asked: 'running',
      isHeld: false,
      admitted: null,
      work: null,
    };
    targets.set(service, target);
    return target;
  }

  #change(service: string, change: Partial<Target>): void {
    Object.assign(this.#target(service), change);
    this.#daemon.after(0, () => this.#listeners.forEach((told) => told(service)));
    this.continuity(service);
  }

  #mayArrive(service: string, stamp: number): boolean {
    const standing = this.#home?.standing(service);
    return (standing?.kind === 'moving' || standing?.kind === 'here') && standing.stamp === stamp;
  }

  async #arrive(service: string, request: Parameters<Services['arrive']>[1]): Promise<Outcome<Arrived>> {
    const { machine } = this.#daemon;
    const { stamp, release, withinMs } = request;
    const { work, state } = this.#target(service);
    const working = this.#working.get(service);
    if (work?.kind === 'arrive' && work.stamp === stamp && working !== undefined) return working;
    if (work !== null) return no('Another transaction is at work.');
    if (!this.#mayArrive(service, stamp)) return no('This run is not its home.');
    if (state === 'admitted' && machine.programs.get(service)?.isReady === true) return ok({ startMs: 0 });
    if (!this.#has(release)) return no('Its package is not installed.');
    if (request.asleep) return this.#arriveAsleep(service, stamp, release);
    const untilMs = machine.world.time.nowMs + withinMs;
    machine.world.ledger.note({ kind: 'arriving', run: machine.run, service });
    return this.#begin(service, { kind: 'arrive', sealed: { plan: release, release }, stamp, untilMs });
  }

  async #arriveAsleep(service: string, stamp: number, release: Digest): Promise<Outcome<Arrived>> {
    if (!(await this.#adopt(service))) return no('A later home has its database.');
    const { state, work, asleepUnder } = this.#target(service);
    if (state === 'admitted' || work !== null) return no('It is in use.');
    const admitted = { plan: release, release };
    if (asleepUnder !== stamp) {
      this.#change(service, { asked: 'running', admitted, hasLeft: false, sleep: 'asleep', asleepUnder: stamp });
    }
    return ok({ startMs: 0 });
  }

  /** Starts a transaction. A leave replaces any transaction in progress, which notices that at its next step. */
  async #begin(service: string, work: Work): Promise<Outcome<Arrived>> {
    const target = this.#target(service);
    this.#change(service, { work });
    const working = this.#carryOut(service, work, () => target.work === work);
    this.#working.set(service, working);
    const outcome = await working;
    await this.#undo(service, () => target.work === work);
    if (target.work === work) this.#change(service, { work: null });
    return outcome;
  }

  async #carryOut(service: string, work: Work, isAtWork: () => boolean): Promise<Outcome<Arrived>> {
    const daemon = this.#daemon;
    const { machine } = daemon;
    const { dice, time, ledger } = machine.world;
    await daemon.sleep(dice.between(10, 100));
    await daemon.point(`amid ${work.kind} ${service}`);
    if (work.kind === 'leave') {
      machine.stopProgram(service);
      this.#change(service, { state: 'stopped', cut: undefined, hasLeft: true, ...AWAKE });
      return ok({ startMs: 0 });
    }
    if (this.#target(service).cut !== undefined) return no('Its migration was interrupted.');
    while (isAtWork() && waitsForFreeze(this.#target(service))) await daemon.sleep(500);
    if (!isAtWork() && this.#target(service).isFrozen === true) return no('It was cancelled.');
    if (work.kind === 'deploy' && work.split === 'asked') {
      if (!(await this.#announce(service, work)) || !isAtWork()) return no('Its split did not begin.');
      work.split = 'standing';
      this.#change(service, {});
    }
    while (isAtWork() && isSplit(work)) await daemon.sleep(500);
    if (isSplit(work)) return no('Its split was aborted.');
    const may = work.kind === 'arrive' ? this.#mayArrive(service, work.stamp) : await this.#announce(service, work);
    if (!isAtWork()) return no('It was ended by a leave.');
    if (!may) {
      if (work.kind === 'arrive' || machine.programs.get(service)?.isReady === false) machine.stopProgram(service);
      return no('This run is not its home.');
    }
    if (!(await this.#adopt(service)) || !isAtWork()) return no('A later home has its database.');
    if (work.kind === 'deploy' && work.migration !== undefined) {
      if (!(await this.#migrate(service, work.migration === 'succeeds', isAtWork))) return no('It did not migrate.');
    }
    const about = { run: machine.run, service, release: work.sealed.release };
    if (machine.disk.revoked.has(about.release)) {
      machine.stopProgram(service);
      return refused(refusal('release-revoked', 'Its build is revoked.'));
    }
    if (machine.world.server?.grant(machine, service) === false) return no('A later home has its database.');
    ledger.note({ kind: 'launched', ...about, inMaintenance: machine.disk.maintenance.has(service) });
    if (work.kind === 'deploy') ledger.note({ kind: 'handover', ...about });
    const program = this.#start(service, work.sealed.release);
    const startMs = dice.between(50, 600);
    const untilMs = work.kind === 'arrive' ? work.untilMs : 0;
    await daemon.point(`launched ${service}`);
    await daemon.sleep(startMs);
    while (isAtWork() && machine.faults['never-ready'] > 0 && time.nowMs < untilMs) await daemon.sleep(1_000);
    if (!isAtWork()) return no('It was ended by a leave.');
    if (machine.faults['never-ready'] > 0) {
      machine.stopProgram(service);
      return no('The program did not get ready.');
    }
    program.isReady = true;
    ledger.note({ kind: work.kind === 'arrive' ? 'arrived' : 'deployed', ...about });
    this.#change(service, {
      state: 'admitted',
      asked: 'running',
      admitted: work.sealed,
      cut: undefined,
      hasLeft: false,
      ...AWAKE,
    });
    return ok({ startMs });
  }

  async #announce(
    service: string,
    { sealed, migration, split }: Extract<Work, { readonly kind: 'deploy' }>,
  ): Promise<boolean> {
    for (let ms = 0; ms < PATIENCE_MS && this.#home?.standing(service).kind === 'unknown'; ms += 500) {
      await this.#daemon.sleep(500);
    }
    const announced = await this.#daemon.call(`announce ${service}`, () =>
      this.#home?.announce(service, sealed, migration !== undefined, 1, split === 'asked'),
    );
    return announced?.ok === true && this.#home?.standing(service).kind === 'here';
  }
}

const waitsForFreeze = ({ isFrozen, work }: Target): boolean => isFrozen === true && work?.kind === 'deploy';

const isSplit = (work: Work | null): boolean => work?.kind === 'deploy' && work.split === 'standing';

const localOf = ({ state, asked, isHeld, admitted, work, cut, hasLeft, sleep, asleepUnder }: Target): LocalService => ({
  state,
  wanted: asked === 'running' && isHeld ? 'held' : asked,
  admitted,
  busy: work?.kind === 'deploy',
  isSwitching: work?.kind === 'deploy',
  isMigrating: cut !== undefined,
  ...(work?.kind === 'deploy' && isSplit(work) && { rollout: { revision: work.sealed.release, isSplit: true } }),
  ...(sleep && { sleep }),
  ...(asleepUnder !== undefined && { hasArrivedAsleep: true }),
  ...(admitted !== null && hasLeft !== true && asked !== 'removed' && { writer: admitted }),
});
