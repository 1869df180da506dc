import { existsSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Exit } from '@idunn/authority';
import type { SystemdContract, WorkloadIdentity } from '@idunn/config';
import {
  absent,
  messageOf,
  type Outcome,
  ok,
  pause,
  refusal,
  refused,
  seen,
  type Timers,
  Turns,
  unknown,
} from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { makeDirectory, namesIn, placePrivate, unlinkIfThere } from '@idunn/system/files';
import { managedFiles } from '../process/join/joined-files.ts';
import type { ManagedProcess, ManagedStart, ProcessManager } from '../supervisor/manager.ts';
import { Bus, BusError, SYSTEM_BUS, type UnitProperty } from './bus.ts';
import { faultOfProcess } from './confinement.ts';
import { JournalCopier } from './journal.ts';
import { dynamicNames, unitName, unitPath } from './names.ts';
import { environmentText, holderProperties, unitProperties } from './unit.ts';
import { exitOf, stateOf, type UnitFacts, unitSchema } from './unit-state.ts';

export interface SystemdOptions {
  readonly fleet: string;
  /** The fleet's runtime directory. */
  readonly runtime: string;
  readonly timers: Timers;
}

const BOOKMARK = '.journal';
/** Exit codes from here on are systemd's own, and mean that setup failed before the program ran. */
const FIRST_SETUP_CODE = 200;
const SIGKILL = 9;
/** The polling interval for a migration's unit. */
const LOOK_MS = 25;

/** Runs each activation as a transient service of the system's systemd. */
export function createSystemd({ fleet, runtime, timers }: SystemdOptions): ProcessManager<SystemdContract> {
  const listeners: ((name: string) => void)[] = [];
  /** The names that were started or found, by their object paths. */
  const known = new Map<string, string>();
  const bus = new Bus(SYSTEM_BUS, timers, (changed) => {
    for (const [path, name] of known) {
      if (changed === null || changed === path) for (const listener of listeners) listener(name);
    }
  });
  const journal = new JournalCopier(timers);
  const turns = new Turns();

  const filesOf = (name: string) => managedFiles(runtime, name);
  const environmentOf = (name: string): string => join(filesOf(name).own, 'units', `${name}.env`);
  const bookmarkOf = (name: string): string => join(filesOf(name).own, 'units', name + BOOKMARK);
  const read = async (unit: string): Promise<UnitFacts> => unitSchema.parse(await bus.properties(unitPath(unit)));
  const startUnit = (unit: string, properties: readonly UnitProperty[]): Promise<string> =>
    bus.job('StartTransientUnit', 'ssa(sv)a(sa(sv))', unit, 'fail', properties, []);

  async function daemonUnit(): Promise<string | null> {
    const path = await bus.call('GetUnitByPID', 'u', process.pid).catch(unlessRefused);
    const unit = typeof path === 'string' ? String((await bus.properties(path))['Id']) : '';
    return unit.endsWith('.service') ? unit : null;
  }

  async function start(asked: ManagedStart<SystemdContract>): Promise<Outcome<ManagedProcess>> {
    const { name, contract, request, runs } = asked;
    const unit = unitName(fleet, contract, name);
    const environmentFile = environmentOf(name);
    const context = {
      unit,
      files: filesOf(name),
      output: filesOf(name).output,
      environmentFile,
      daemonUnit: await daemonUnit(),
      hiddenDirectories: (asked.isolation?.hidden ?? []).filter(isDirectory),
    };
    const properties = unitProperties(asked, context);
    await makeDirectory(dirname(environmentFile));
    await placePrivate(environmentFile, environmentText(asked.words.environment));
    known.set(unitPath(unit), name);
    const result = await startUnit(unit, properties);
    // Deleting this file makes any second start of the unit fail. The start limit is not enough, because a reload
    // resets it.
    await unlinkIfThere(environmentFile);
    const facts = await read(unit);
    const code = exitOf(facts)?.code ?? 0;
    if (facts.ExecMainPID === 0 || (result !== 'done' && code >= FIRST_SETUP_CODE)) {
      const how = code === 0 ? `its job ended as "${result}"` : `status ${code}`;
      const reason = `systemd could not start ${unit}: ${how}. journalctl -u ${unit} names the step.`;
      return refused(refusal('unit-not-started', reason));
    }
    const fault = runs === null ? null : faultOfProcess(facts.ExecMainPID, unit, runs, request.launch.limits);
    if (fault === null) return ok({ pid: facts.ExecMainPID, run: facts.InvocationID, unit });
    await removeUnit(unit);
    return refused(fault);
  }

  async function run(asked: ManagedStart<SystemdContract>, signal: AbortSignal): Promise<Outcome<Exit>> {
    const started = await start(asked);
    if (!started.ok) return started;
    const { unit } = started.value;
    let facts = await read(unit);
    for (; facts.MainPID !== 0 && !signal.aborted; facts = await read(unit)) await pause(timers, LOOK_MS);
    // systemd forgets a unit that was stopped from outside, including its exit status.
    return ok(exitOf(facts) ?? { code: null, signal: 'SIGTERM' });
  }

  async function removeUnit(unit: string): Promise<void> {
    // systemd refuses a call if the previous one already removed the unit, so ignore refusals.
    await bus.call('KillUnit', 'ssi', unit, 'all', SIGKILL).catch(unlessRefused);
    await bus.job('StopUnit', 'ss', unit, 'replace').catch(unlessRefused);
    await bus.call('ResetFailedUnit', 's', unit).catch(unlessRefused);
    const { ActiveState: active } = await read(unit);
    if (active !== 'inactive') throw new Error(`${unit} is still ${active}`);
  }

  async function reserveUsers(target: string): Promise<Outcome<WorkloadIdentity>> {
    const { users, unit } = dynamicNames(fleet, target);
    // An existing holder unit may still be starting, if a daemon died while creating it.
    const isThere = (await read(unit)).LoadState !== 'not-found';
    await (isThere ? bus.job('StartUnit', 'ss', unit, 'fail') : startUnit(unit, holderProperties(target, users)));
    const lookUp = async (name: string) => ({
      name,
      uid: Number(await bus.call('LookupDynamicUserByName', 's', name)),
    });
    const [first, second] = await Promise.all([lookUp(users[0]), lookUp(users[1])]);
    return ok({ users: [first, second], group: { name: first.name, gid: first.uid } });
  }

  return {
    writesToFifo: true,
    copiesToJournal: true,
    isolates: true,
    start: (asked) => answer(start(asked)),
    run: (asked, signal) => answer(run(asked, signal)),
    async find(name, contract) {
      const unit = unitName(fleet, contract, name);
      try {
        const facts = await read(unit);
        const writtenAtMs = statSync(facts.FragmentPath, { throwIfNoEntry: false })?.mtimeMs ?? null;
        const state = stateOf(facts, { environmentFile: environmentOf(name), writtenAtMs });
        if (state === null) return absent;
        // Finish the steps that a daemon skipped by dying during the start.
        if (!known.has(unitPath(unit)) && state.kind !== 'starting') {
          known.set(unitPath(unit), name);
          await unlinkIfThere(environmentOf(name));
          journal.follow(bookmarkOf(name));
        }
        return seen(state);
      } catch (error) {
        return unknown(messageOf(error));
      }
    },
    async remove(name, contract) {
      const unit = unitName(fleet, contract, name);
      const removed = await answer(removeUnit(unit).then(() => ok('removed' as const)));
      if (!removed.ok) return removed;
      known.delete(unitPath(unit));
      await unlinkIfThere(environmentOf(name));
      // A handover does not wait for the journal; `collectLogs` does.
      void journal.end(bookmarkOf(name));
      return removed;
    },
    reserveUsers: (target) => turns.take(target, () => answer(reserveUsers(target))),
    releaseUsers: (target) => answer(removeUnit(dynamicNames(fleet, target).unit).then(() => ok('released' as const))),
    async collectLogs(activation, last) {
      const directory = dirname(bookmarkOf(activation));
      const bookmarks = (await namesIn(directory)).filter((name) => name.endsWith(BOOKMARK));
      await Promise.all(bookmarks.map((name) => journal.catchUp(join(directory, name))));
      if (last) await removeTree(directory);
    },
    subscribe: (listener) => void listeners.push(listener),
    close() {
      known.clear();
      bus.close();
      journal.close();
    },
  };
}

const isDirectory = (path: string): boolean => existsSync(`${path}/.`);

function unlessRefused(error: unknown): null {
  if (error instanceof BusError && error.isRefusal) return null;
  throw error;
}

/** Converts errors from the bus into refusals. */
async function answer<T>(asked: Promise<Outcome<T>>): Promise<Outcome<T>> {
  try {
    return await asked;
  } catch (error) {
    if (error instanceof TypeError) throw error;
    return error instanceof BusError && error.isRefusal
      ? refused(refusal('unit-not-started', `systemd refused: ${error.message}`))
      : refused(refusal('manager-unreachable', `systemd cannot be asked: ${messageOf(error)}.`));
  }
}
