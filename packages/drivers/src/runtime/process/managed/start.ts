import type { ProcessHandle } from '@idunn/authority';
import type { ManagerContract } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import type { StartRequest } from '../../supervisor/start-request.ts';
import { whenGateStateKnown } from '../gate/open-gate.ts';
import { offerOutputFor } from '../output.ts';
import { earlierStart, handleOf, runsAs, type StartContext, spent, ticketFor } from '../start.ts';
import { readTicket, takeTicket } from '../ticket.ts';
import { prepareLaunch } from './launch.ts';
import type { ManagedProcesses } from './processes.ts';

/** Starts an activation's program through its manager, at most once (I1, I6). */
export async function startManaged(
  request: StartRequest,
  contract: ManagerContract,
  processes: ManagedProcesses,
  context: Omit<StartContext, 'onExit'>,
): Promise<Outcome<ProcessHandle>> {
  const { files, machine, options } = context;
  const { activation: name } = request.activation;
  const taken = readTicket(files);
  if (taken === 'damaged') return spent(name);
  if (taken !== null) {
    return earlierStart(request, await processes.find({ name, files, ticket: taken, contract }), files) ?? spent(name);
  }
  const manager = await processes.names.manager(contract.driver);
  if (!manager.ok) return manager;
  const runs = await runsAs(request, files);
  const launch = await prepareLaunch(manager.value, { role: 'service', request, files, runs }, context);
  if (!launch.ok) return launch;
  using prepared = launch.value;
  const { words, marks, gated, start } = prepared;
  const ticket = { ...ticketFor(request, words, machine.from, null, gated, runs), ...marks, manager: contract };
  const started = await processes.start({ name, files, ticket, contract }, { ...start, name, contract }, async () => {
    if (!(await takeTicket(files, ticket))) return spent(name);
    return offerOutputFor(manager.value, files, request, options);
  });
  if (!started.ok) return started;
  const handle = handleOf(request.target, name, started.value, files);
  if (gated !== null) await whenGateStateKnown(handle, { files, from: machine.from, timers: options.timers });
  return ok(handle);
}
