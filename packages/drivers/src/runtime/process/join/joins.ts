import { join } from 'node:path';
import type { Exit, ProcessHandle, StopAnswer } from '@idunn/authority';
import { absent, type Evidence, type Outcome, ok, seen, Turns, unknown } from '@idunn/kernel';
import type { ProcessIdentity } from '@idunn/readiness';
import { removeGroup } from '@idunn/system';
import { ticksSinceBoot } from '@idunn/system/linux/proc';
import type { JoinedProcess, Joining, JoinStart } from '../../supervisor/joining.ts';
import { findProcess, statusOf } from '../find.ts';
import { observeProcess } from '../observe.ts';
import { closeOutput } from '../output.ts';
import { type ProcessFiles, processFiles } from '../process-files.ts';
import { groupOf } from '../start.ts';
import { stopGroup } from '../stop.ts';
import { readTicket, type Ticket } from '../ticket.ts';
import type { DeathWatch } from '../watch.ts';
import { JOINED, joinedFiles, joinedNames, removeAllJoined, removeJoined } from './joined-files.ts';
import { type JoinContext, type Spawned, spawnJoined } from './start-joined.ts';

interface Running {
  readonly process: JoinedProcess;
  readonly died: () => void;
  isCutOff: boolean;
}

/** Tracks the processes that joined activations. Operations on one activation are serialized. */
export class Joins implements Joining {
  readonly #context: JoinContext;
  readonly #deaths: DeathWatch;
  readonly #killMs: number;
  readonly #turns = new Turns();
  /** By `ACTIVATION/NAME`, until each has ended and its files are gone. */
  readonly #running = new Map<string, Running>();

  constructor(context: JoinContext, deaths: DeathWatch, killMs: number) {
    this.#context = context;
    this.#deaths = deaths;
    this.#killMs = killMs;
    deaths.subscribe(({ activation: key }) => this.#running.get(key)?.died());
  }

  startJoined(request: JoinStart): Promise<Outcome<JoinedProcess>> {
    const { activation } = request.activation;
    return this.#turns.take(activation, async () => {
      const earlier = await this.#find(activation, request.name);
      if (earlier !== null) return ok({ ...earlier, pipes: null });
      const spawned = await spawnJoined(request, this.#files(activation), this.#context);
      if (spawned.ok && 'identity' in spawned.value) {
        return ok(this.#follow(activation, request.name, spawned.value.identity, spawned.value.child));
      }
      await this.#clear(activation, request.name);
      if (!spawned.ok) return spawned;
      return ok(alreadyEnded(request.name, 'exit' in spawned.value ? spawned.value.exit : null));
    });
  }

  joined(activation: string): Promise<readonly JoinedProcess[]> {
    return this.#turns.take(activation, async () => {
      const found: (JoinedProcess | null)[] = [];
      for (const name of await joinedNames(this.#files(activation))) found.push(await this.#find(activation, name));
      return found.filter((one) => one !== null);
    });
  }

  withoutJoined<T>(activation: string, graceMs: number, act: () => Promise<T>): Promise<Evidence<T>> {
    return this.#turns.take(activation, async () => {
      this.cutOff(activation);
      const stopped = await this.#stop(activation, '', graceMs);
      return stopped.kind === 'unknown' ? unknown(stopped.because) : seen(await act());
    });
  }

  /** Marks the activation's joined processes as interrupted, just before they are stopped. */
  cutOff(activation: string): void {
    for (const [key, running] of this.#running) if (key.startsWith(`${activation}/`)) running.isCutOff = true;
  }

  /** Call after the activation's process tree is gone. Resolves when the logs of its joined processes are complete. */
  async closeOutputs(activation: string): Promise<void> {
    const files = this.#files(activation);
    for (const name of await joinedNames(files))
      await closeOutput(joinedFiles(files, name), this.#context.options.timers);
  }

  /** Deletes the files of joined processes, after the activation's process tree is gone. */
  forget(activation: string): Promise<void> {
    return this.#turns.take(activation, () => removeAllJoined(this.#files(activation)));
  }

  /** Returns the running process of this name. If it has exited, cleans up after it so that the name is free. */
  async #find(activation: string, name: string): Promise<JoinedProcess | null> {
    const known = this.#running.get(`${activation}/${name}`);
    if (known !== undefined) return known.process;
    const files = joinedFiles(this.#files(activation), name);
    if (readTicket(files) === null) return null;
    const { from, room } = this.#context.machine;
    const search = { activation, files, from, unified: room?.hierarchy ?? null, expectedGroup: null };
    // Skip the search if the ticket is damaged: it would go by the environment, and find the main process.
    const found = this.#isManaged(activation)
      ? await (await this.#context.managed()).joins.find(activation, name)
      : ticketIn(files) && (await findProcess(search));
    if (found?.kind === 'unknown') throw new Error(`${name} of ${activation} cannot be judged: ${found.because}`);
    if (found?.kind === 'seen' && found.value.main === 'alive') {
      return this.#follow(activation, name, found.value.identity, null);
    }
    await this.#clear(activation, name);
    return null;
  }

  #follow(activation: string, name: string, identity: ProcessIdentity, spawned: Spawned['child']): JoinedProcess {
    const { options, machine, digests } = this.#context;
    const key = `${activation}/${name}`;
    const files = joinedFiles(this.#files(activation), name);
    const ticket = ticketIn(files);
    if (ticket === null) throw new Error(`the ticket of ${key} cannot be read`);
    const handle: ProcessHandle = { version: 1, driver: 'process', target: ticket.target, activation: key, identity };
    const death = Promise.withResolvers<null>();
    if (spawned === null) this.#deaths.watch(handle, files.alive);
    let isCutOff = false;
    const told = async (): Promise<Exit | null> =>
      identity.manager === undefined ? null : (await this.#context.managed()).joins.exit(activation, name);
    const ended = (spawned?.exit ?? death.promise.then(told)).then(async (exit) => {
      isCutOff = this.#running.get(key)?.isCutOff === true || this.#failedWithMain(activation, exit);
      // If cleanup fails, the ticket stays, and cleanup runs again before the name is reused.
      await this.#turns.take(activation, () => this.#clear(activation, name)).catch(() => {});
      this.#running.delete(key);
      return exit;
    });
    const context = { files, digests, from: machine.from, timers: options.timers };
    const process: JoinedProcess = {
      name,
      pid: identity.pid,
      pipes: spawned?.pipes ?? null,
      ended,
      runningMs: () => Number(ticksSinceBoot() - BigInt(identity.startTime)) * TICK_MS,
      wasCutOff: () => isCutOff,
      async observe() {
        const observed = await observeProcess(handle, ticket.release, context);
        return observed.kind === 'seen' ? seen({ ...observed.value, launchedArgv: ticket.argv }) : observed;
      },
      stop: async (graceMs) => {
        // Another process may have taken the name by now.
        if (this.#running.get(key)?.process !== process) return GONE;
        const stopped = await this.#stop(activation, name, graceMs);
        if (stopped.kind !== 'gone') return stopped;
        this.#deaths.look(key);
        await ended;
        return stopped;
      },
      cutOff(graceMs) {
        running.isCutOff = true;
        return process.stop(graceMs);
      },
    };
    const running: Running = { process, died: () => death.resolve(null), isCutOff: false };
    this.#running.set(key, running);
    return process;
  }

  /** A failure after the main process died may be a consequence of that death. */
  #failedWithMain(activation: string, exit: Exit | null): boolean {
    const files = this.#files(activation);
    const main = ticketIn(files);
    return exit?.code !== 0 && (main === null || statusOf(main, files, this.#context.machine.from) !== 'running');
  }

  /** Kills what a process left behind, and removes its group and files. */
  async #clear(activation: string, name: string): Promise<void> {
    const stopped = await this.#stop(activation, name, 0);
    if (stopped.kind === 'unknown') throw new Error(`${name} of ${activation} has not ended: ${stopped.because}`);
    const directory = this.#directory(activation, name);
    if (directory !== null) removeGroup(directory);
    const files = joinedFiles(this.#files(activation), name);
    await closeOutput(files, this.#context.options.timers);
    await removeJoined(files);
  }

  /** An empty name means all joined processes. */
  async #stop(activation: string, name: string, graceMs: number): Promise<StopAnswer> {
    if (this.#isManaged(activation)) return (await this.#context.managed()).joins.stop(activation, name, graceMs);
    const { machine, options } = this.#context;
    const directory = this.#directory(activation, name);
    if (directory === null) return GONE;
    return stopGroup(directory, graceMs, { from: machine.from, timers: options.timers, killMs: this.#killMs });
  }

  /** The control group's directory; `null` if the activation has no control group. */
  #directory(activation: string, name: string): string | null {
    const { machine } = this.#context;
    const main = ticketIn(this.#files(activation));
    const group = main === null ? groupOf(machine, activation) : main.controlGroup;
    const unified = machine.hierarchies.find((hierarchy) => hierarchy.name === 'unified');
    return group === null || unified === undefined ? null : join(unified.mount, group, JOINED, name);
  }

  #isManaged(activation: string): boolean {
    return ticketIn(this.#files(activation))?.manager !== undefined;
  }

  #files(activation: string): ProcessFiles {
    return processFiles(this.#context.options.roots.runtime, activation);
  }
}

const TICK_MS = 10;
const GONE: StopAnswer = { kind: 'gone', proof: 'tree-empty', forced: false };

const alreadyEnded = (name: string, exit: Exit | null): JoinedProcess => ({
  name,
  pid: 0,
  pipes: null,
  ended: Promise.resolve(exit),
  runningMs: () => 0,
  wasCutOff: () => false,
  observe: async () => absent,
  stop: async () => GONE,
  cutOff: async () => GONE,
});

function ticketIn(files: ProcessFiles): Ticket | null {
  const ticket = readTicket(files);
  return ticket === 'damaged' ? null : ticket;
}
