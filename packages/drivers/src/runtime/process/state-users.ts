import { traitsOf } from '@idunn/config';
import { type Evidence, type Outcome, ok } from '@idunn/kernel';
import { StateAccess, type StateUser } from '@idunn/system';
import type { SeparateUsers, StartRequest } from '../supervisor/port.ts';
import type { Launches } from './launches.ts';
import type { ProcessDriverOptions } from './options.ts';
import { processFiles } from './process-files.ts';
import { runsAs } from './start.ts';
import type { Ticket } from './ticket.ts';

interface StateUsers extends Pick<SeparateUsers, 'openState' | 'runsAs'> {
  /**
   * Sets the state's permissions so that no program can write before its grant, even to files that the operator put
   * there (I1). Then it calls `start`.
   */
  readonly startOnState: <T>(request: StartRequest, start: () => Promise<Outcome<T>>) => Promise<Outcome<T>>;
  /** Revokes access to the state. If that fails, the access is revoked before the next start. */
  readonly closeState: (activation: string) => Promise<void>;
}

/** Grants and revokes access to states for the users that the tickets name. */
export function stateUsers(
  { lease, roots }: ProcessDriverOptions,
  ticketOf: (activation: string) => Ticket | null,
  find: (target: string, activation: string) => Promise<Evidence<unknown>>,
  launches: Pick<Launches, 'all'>,
): StateUsers {
  const states = lease === undefined ? null : new StateAccess(lease);
  /** These launches have been given their files, and may have no process yet. */
  const starting = new Set<StartRequest>();

  function userOf(activation: string): StateUser | null {
    const { runs, state } = ticketOf(activation) ?? {};
    return runs === undefined || state === undefined ? null : { activation, state, runs };
  }

  /** Whether another launch of the target may run, and write to the files without the lease. */
  async function isSharedBeside(endedActivation: string): Promise<boolean> {
    const target = ticketOf(endedActivation)?.target;
    if ([...starting].some((request) => request.target === target && traitsOf(request.state).sharesFiles)) return true;
    const allLaunches = await launches.all();
    // The launches cannot be listed, so assume that another one runs if the state allows sharing.
    if (allLaunches.kind !== 'seen') return traitsOf(ticketOf(endedActivation)?.state).sharesFiles;
    for (const { activation, ...launch } of allLaunches.value) {
      if (
        launch.target !== target ||
        activation === endedActivation ||
        !traitsOf(ticketOf(activation)?.state).sharesFiles
      )
        continue;
      if ((await find(launch.target, activation)).kind !== 'absent') return true;
    }
    return false;
  }

  async function settleState(request: StartRequest): Promise<Outcome<'settled'>> {
    const { launch, state, target } = request;
    const { activation } = request.activation;
    const runs = await runsAs(request, processFiles(roots.runtime, activation));
    if (runs === null || state === null || states === null) return ok('settled');
    const mayBeAlive = async (other: string): Promise<boolean> => (await find(target, other)).kind !== 'absent';
    const users = launch.identity?.users.map(({ uid }) => uid);
    return states.settle({ activation, state, runs }, mayBeAlive, users);
  }

  return {
    async startOnState(request, start) {
      starting.add(request);
      try {
        const settled = await settleState(request);
        return settled.ok ? await start() : settled;
      } finally {
        starting.delete(request);
      }
    },
    async closeState(activation) {
      const user = userOf(activation);
      if (user !== null) await states?.end(user, () => isSharedBeside(activation));
    },
    async openState(activation) {
      const user = userOf(activation);
      return user === null || states === null ? ok('open') : states.open(user);
    },
    async runsAs(activation) {
      const ticket = ticketOf(activation);
      if (ticket?.runs === undefined) return null;
      return { uid: ticket.runs.uid, separation: ticket.alone === true ? 'user-per-workload' : 'user-per-target' };
    },
  };
}
