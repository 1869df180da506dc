import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { CompanionPort, Exit, ProcessHandle, RunningLaunch } from '@idunn/authority';
import { absent, type Evidence, ok, seen, unknown } from '@idunn/kernel';
import { findGroupRoom, findPrlimit, ownStandpoint, parseHierarchies } from '@idunn/system';
import { makeFifo, unlinkIfThere } from '@idunn/system/files';
import { createWorkloadDriver, type WorkloadDriver } from '../activations/driver.ts';
import type { Ports } from '../activations/ports.ts';
import { withDynamicUsers } from '../activations/users.ts';
import { Rehearsals } from '../rehearsal/start/rehearsals.ts';
import type { Executing } from '../supervisor/executing.ts';
import type { Joining } from '../supervisor/joining.ts';
import type { GatedStarts, LocalProcesses, ManagedStarts, SeparateUsers, Supervisor } from '../supervisor/port.ts';
import { removeOuterRelay, superviseOuterRelay } from './database-relay/outer-relays.ts';
import { digestCache } from './digest-cache.ts';
import { Execs } from './exec/execs.ts';
import { FileDigests } from './file-digests.ts';
import { findProcess, statusOf } from './find.ts';
import { openGate } from './gate/open-gate.ts';
import { Joins } from './join/joins.ts';
import { Launches } from './launches.ts';
import { localProcesses } from './local-processes.ts';
import type { ManagedSupervisor } from './managed/supervisor.ts';
import { checkProcess, observeProcess } from './observe.ts';
import type { ProcessDriverOptions } from './options.ts';
import { closeOutput } from './output.ts';
import { markGone, processFiles } from './process-files.ts';
import { clearGroups, groupOf, handleOf, type ProcessContext, startProgram } from './start.ts';
import { stateUsers } from './state-users.ts';
import { stopTree } from './stop.ts';
import { warningsAbout } from './stray-databases.ts';
import { readTicket, type Ticket } from './ticket.ts';
import { TicketCache } from './ticket-cache.ts';
import { DeathWatch } from './watch.ts';
import { removeScratch } from './writable/scratch.ts';

const REPAIR_MS = 5_000;
const KILL_MS = 5_000;
/** A death can show in /proc shortly before the parent receives the exit event. */
const EXIT_TOLD_MS = 100;

/** The workload driver for plain Linux processes that outlive the daemon. */
export interface ProcessDriver
  extends Omit<WorkloadDriver<ProcessHandle>, keyof CompanionPort>,
    CompanionPort,
    GatedStarts<ProcessHandle>,
    SeparateUsers,
    ManagedStarts,
    LocalProcesses<ProcessHandle>,
    Executing,
    Pick<Joining, 'joined' | 'withoutJoined'> {
  /** The same as `capabilities.provesAllProcessesGone`. */
  readonly endsProvable: boolean;
  readonly context: MigrationContext;
  readonly tryStart: Rehearsals['tryStart'];
}

/** What the programs of a migration share with the supervisor. */
type MigrationContext = ProcessContext & Pick<SeparateUsers, 'reserveUsers'>;

export function createProcessDriver(options: ProcessDriverOptions): ProcessDriver {
  // The supervisor uses the fleet's name only to name control groups, so `groupName` can replace it.
  const fleet = options.groupName ?? options.fleet;
  const supervisor = createProcessSupervisor({ ...options, fleet }, (): Ports => driver.ports);
  const driver = createWorkloadDriver(options, supervisor);
  // This supervisor has `startJoined`, so the driver runs companions.
  const joining = driver as typeof driver & CompanionPort;
  return { ...supervisor, ...joining, endsProvable: driver.capabilities.provesAllProcessesGone };
}

/** Tests control groups immediately, by moving this process in and out of one. Rehearsals borrow from `ports`. */
export function createProcessSupervisor(
  options: ProcessDriverOptions,
  ports: () => Ports,
): Required<Omit<Supervisor<ProcessHandle>, 'beginRetirement'>> & Pick<ProcessDriver, 'context' | 'tryStart'> {
  const { fleet, roots, clock, timers, rehearsal, killMs = KILL_MS } = options;
  const hierarchies = parseHierarchies(readFileSync('/proc/self/mountinfo', 'utf8'));
  const from = ownStandpoint(clock.bootId);
  const room = options.controlGroups === 'never' ? null : findGroupRoom(hierarchies, fleet, options.delegated);
  const unified = room?.hierarchy ?? null;
  const machine = { from, hierarchies, room, prlimit: findPrlimit() };
  const digests = new FileDigests(digestCache(join(roots.runtime, 'digests'), clock), options.digests?.recall);
  const launches = new Launches(roots.runtime);
  const mounted = hierarchies.find(({ name }) => name === 'unified') ?? null;
  const deaths = new DeathWatch(from, timers, options.repairMs ?? REPAIR_MS, mounted);
  const rehearsals = rehearsal === undefined ? null : new Rehearsals({ options, machine, ports }, rehearsal);
  const tickets = new TicketCache(roots.runtime);
  const { startOnState, closeState, ...users } = stateUsers(options, (id) => tickets.of(id), find, launches);
  /** The exits of this daemon's children, kept until each is retired. */
  const exits = new Map<string, Promise<Exit>>();
  /** Activations that are being stopped. No new process may join them. */
  const stopping = new Set<string>();
  const joinedDeaths = new DeathWatch(from, timers, options.repairMs ?? REPAIR_MS, mounted);
  const joins = new Joins(
    { options, machine, digests, managed, isStopping: (id) => stopping.has(id) },
    joinedDeaths,
    killMs,
  );
  const reserveUsers: SeparateUsers['reserveUsers'] = async (...asked) => (await managed()).reserveUsers(...asked);
  const execs = new Execs({ options, machine, joins, managed, reserveUsers, isStopping: (id) => stopping.has(id) });
  deaths.subscribe(({ activation }) => execs.endOf(activation, 'service-died'));
  const filesOf = (activation: string) => processFiles(roots.runtime, activation);

  const closed = new AbortController();
  let loaded: Promise<ManagedSupervisor> | undefined;
  /** Loaded on first use, because most fleets use no manager. */
  function managed(): Promise<ManagedSupervisor> {
    const { managers } = options;
    if (managers === undefined) throw new TypeError('this driver was made without managers');
    const onHint = (name: string): void => {
      deaths.look(name);
      joinedDeaths.look(name.replace('.', '/'));
    };
    const context = { options, machine, digests, killMs, onHint };
    loaded ??= import('./managed/supervisor.ts').then((module) => new module.ManagedSupervisor(managers, context));
    return loaded;
  }

  const usesManagers = (): boolean => options.managers !== undefined && existsSync(options.managers.directory);

  function ticketOf(activation: string): Ticket | null {
    const ticket = readTicket(filesOf(activation));
    return ticket === 'damaged' ? null : ticket;
  }

  async function find(target: string, activation: string): Promise<Evidence<ProcessHandle>> {
    const files = filesOf(activation);
    const ticket = ticketOf(activation);
    const launchedFor = ticket?.target ?? target;
    // A lease row may name any activation. One target must never find and kill another target's process.
    if (launchedFor !== target) return unknown(`it is a launch of ${launchedFor}`);
    const found =
      ticket?.manager === undefined
        ? await findProcess({ activation, files, from, unified, expectedGroup: groupOf(machine, activation) })
        : await (await managed()).find(ticket, ticket.manager);
    if (found.kind === 'absent' && ticket === null && usesManagers()) return (await managed()).findByName(activation);
    return found.kind === 'seen' ? seen(handleOf(target, activation, found.value.identity, files)) : found;
  }

  async function lastExit(activation: string): Promise<Exit | null> {
    const ticket = ticketOf(activation);
    if (ticket?.manager !== undefined) return (await managed()).lastExit(ticket, ticket.manager);
    const exit = exits.get(activation);
    if (exit === undefined) return null;
    const patience = Promise.withResolvers<null>();
    const withdraw = timers.after(EXIT_TOLD_MS, () => patience.resolve(null));
    return Promise.race([exit, patience.promise]).finally(withdraw);
  }

  async function cleanUp(activation: string, controlGroup: string | null): Promise<void> {
    clearGroups(activation, machine, controlGroup, fleet);
    await closeState(activation);
  }

  return {
    context: { options, machine, digests, reserveUsers },
    capabilities: { provesAllProcessesGone: room !== null, canGate: true, survivesReboot: false },
    prepare: async (activation) => makeFifo(filesOf(activation).alive),
    async start(request) {
      const { activation } = request.activation;
      const exit = Promise.withResolvers<Exit>();
      if (!exits.has(activation)) exits.set(activation, exit.promise);
      const onExit = (code: number | null, signal: string | null): void => {
        exit.resolve({ code, signal });
        deaths.look(activation);
      };
      return startOnState(request, async () => {
        if (request.launch.manager !== undefined) return (await managed()).start(request, request.launch.manager);
        return startProgram(request, { options, machine, files: filesOf(activation), digests, onExit });
      });
    },
    find,
    async isParentGone(target, activation) {
      const ticket = ticketOf(activation);
      const isPlain = ticket?.target === target && ticket.manager === undefined && ticket.controlGroup === null;
      return isPlain && statusOf(ticket, filesOf(activation), from) === 'ended';
    },
    launched: () => launches.all(),
    async running(target) {
      const launched = await launches.all();
      if (launched.kind !== 'seen') return launched;
      const running: RunningLaunch[] = [];
      for (const { activation } of launched.value.filter((one) => one.target === target)) {
        const found = await find(target, activation);
        if (found.kind === 'absent') continue;
        running.push({ activation, pid: found.kind === 'seen' ? found.value.identity.pid : null });
      }
      return seen(running);
    },
    recall(activation) {
      const ticket = ticketOf(activation);
      return ticket === null ? null : { status: statusOf(ticket, filesOf(activation), from), logLimits: ticket.log };
    },
    async observe(handle, release) {
      const observed = await observeProcess(handle, release, {
        files: filesOf(handle.activation),
        digests,
        from,
        timers,
      });
      return handle.identity.manager === undefined ? observed : (await managed()).withChange(handle, observed);
    },
    async confirm(handle, release) {
      const ticket = checkProcess(handle, release, from, () => tickets.of(handle.activation));
      return ticket.kind === 'seen' ? seen({ identity: handle.identity }) : ticket;
    },
    disagreement: async ({ activation, identity }) =>
      identity.manager === undefined ? absent : (await managed()).disagreements.now(activation, identity),
    clearManagers: async (target) => (usesManagers() ? (await managed()).clear(target) : ok('removed')),
    watch(handle) {
      deaths.watch(handle, filesOf(handle.activation).alive);
      void superviseOuterRelay(handle.activation, options, closed.signal);
      if (handle.identity.manager !== undefined) void managed().then((part) => part.listen(handle.activation));
    },
    subscribe: (listener) => deaths.subscribe(listener),
    async stop(handle, graceMs) {
      // A retired activation has no ticket. Its `gone` marker proves that none of its processes remained (I9).
      const singleProcess = ticketOf(handle.activation)?.singleProcess ?? existsSync(filesOf(handle.activation).gone);
      const fifo = filesOf(handle.activation).alive;
      stopping.add(handle.activation);
      execs.endOf(handle.activation, 'service-stopped');
      joins.cutOff(handle.activation);
      const isManaged = handle.identity.manager !== undefined;
      const answer = isManaged
        ? await (await managed()).stop(handle, graceMs, joins)
        : await stopTree(handle, graceMs, { from, timers, unified, fifo, singleProcess, killMs });
      if (answer.kind !== 'unknown') stopping.delete(handle.activation);
      if (answer.kind === 'gone') await cleanUp(handle.activation, isManaged ? null : handle.identity.controlGroup);
      return answer;
    },
    reserveUsers,
    releaseUsers: async (target, { manager }) => (await managed()).releaseUsers(target, manager),
    async collectLogs(activation, last) {
      const ticket = ticketOf(activation);
      const files = filesOf(activation);
      if (last || (ticket !== null && statusOf(ticket, files, from) === 'ended')) await closeOutput(files, timers);
      if (last) await joins.closeOutputs(activation);
      const contract = ticket?.manager;
      if (contract !== undefined) await (await managed()).collectLogs(activation, contract, last);
    },
    lastExit,
    async wasOutOfMemory(activation) {
      if (!deaths.hasRecentOomKill()) return false;
      // An unknown exit counts too, as for another daemon's child. So does 137, a shell's code for SIGKILL.
      const exit = await lastExit(activation);
      return exit === null || exit.signal === 'SIGKILL' || exit.code === 137;
    },
    async forget(activation, found) {
      const files = filesOf(activation);
      const ticket = ticketOf(activation);
      execs.endOf(activation, 'service-died');
      deaths.forget(activation);
      exits.delete(activation);
      stopping.delete(activation);
      if (usesManagers()) await (await managed()).forget(activation);
      await joins.forget(activation);
      if (ticket !== null) await cleanUp(activation, ticket.controlGroup);
      await removeOuterRelay(activation, options);
      await removeScratch(roots, activation);
      if (found === 'absent') await markGone(files);
      const { orders, gate, opened, alive, output, process } = files;
      // The ticket goes last: a repeat after a crash needs it to find the rest.
      for (const file of [orders, gate, opened, alive, output, process, files.ticket]) await unlinkIfThere(file);
      tickets.forget(activation);
    },
    close() {
      closed.abort();
      deaths.close();
      joinedDeaths.close();
      rehearsals?.logs.close();
      void loaded?.then((part) => part.close());
    },

    startJoined: (request) => joins.startJoined(request),
    joined: (activation) => joins.joined(activation),
    withoutJoined(activation, graceMs, act) {
      execs.endOf(activation, 'fenced');
      return joins.withoutJoined(activation, graceMs, act);
    },
    startExec: (request) => execs.startExec(request),
    clearExec: (run, activation) => execs.clearExec(run, activation),

    openGate: (handle, { epoch }) => openGate(handle, epoch, { files: filesOf(handle.activation), from, timers }),
    async rehearse(...asked) {
      if (rehearsals === null) throw new TypeError('this driver was made without a rehearser');
      return rehearsals.run(...asked);
    },
    async tryStart(request, signal) {
      if (rehearsals === null) throw new TypeError('this driver was made without a rehearser');
      const plan = await withDynamicUsers({ reserveUsers }, request.plan, request.release);
      return plan.ok ? rehearsals.tryStart({ ...request, plan: plan.value }, signal) : plan;
    },
    async strayDatabases(request, activation) {
      const found = await find(request.target, activation);
      return found.kind === 'seen' ? warningsAbout(found.value, request, options, mounted) : null;
    },
    endRehearsals: async () => (await rehearsals?.sweep()) ?? [],

    ...users,
    ...localProcesses(options, machine, find, killMs),
  };
}
