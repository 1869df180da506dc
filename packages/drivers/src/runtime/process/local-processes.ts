import type { ProcessHandle } from '@idunn/authority';
import type { LocalProcesses, Supervisor } from '../supervisor/port.ts';
import { carriersOf } from './carriers.ts';
import { joinedFiles, joinedNames } from './join/joined-files.ts';
import type { ProcessDriverOptions } from './options.ts';
import { endAll, insideTree } from './others.ts';
import { processFiles } from './process-files.ts';
import type { ProcessHost } from './start.ts';
import { readProcess, readTicket } from './ticket.ts';

/** Queries about an activation's processes, for the router and the channel. */
export function localProcesses(
  { roots, timers }: ProcessDriverOptions,
  { from, hierarchies }: ProcessHost,
  find: Supervisor<ProcessHandle>['find'],
  killMs: number,
): LocalProcesses<ProcessHandle> {
  const unified = hierarchies.find(({ name }) => name === 'unified') ?? null;
  return {
    async processOf(activation) {
      const files = processFiles(roots.runtime, activation);
      const read = readTicket(files);
      const ticket = read === 'damaged' ? null : read;
      let identity = readProcess(files);
      if (identity === null || identity === 'damaged') {
        const found = await find(ticket?.target ?? '', activation);
        if (found.kind !== 'seen') return 'gone';
        identity = found.value.identity;
      }
      const { pid, startTime, bootId } = identity;
      return { pid, startTime, bootId, ...(ticket?.socket === true ? { socket: files.endpoint } : {}) };
    },
    async endOthers({ activation, identity }) {
      const carriers = await carriersOf(activation, from);
      const files = processFiles(roots.runtime, activation);
      // Under a manager, each joined process has its own control group beside the main one.
      const names = identity.manager === undefined ? [] : await joinedNames(files);
      const joined = names.map((name) => readProcess(joinedFiles(files, name)));
      // A joined process that is just starting cannot be told from a stray one yet, so kill nothing.
      if (joined.includes(null)) return { ended: [], left: [] };
      const trees = [identity, ...joined].flatMap((one) =>
        one === null || one === 'damaged' ? [] : [insideTree(one, unified)],
      );
      const strays = carriers.filter(({ pid }) => !trees.some((holds) => holds(pid)));
      return endAll(strays, { from, timers, killMs });
    },
  };
}
