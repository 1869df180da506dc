import type { ProcessHandle } from '@idunn/authority';
import { type Outcome, ok } from '@idunn/kernel';
import type { ManagerContract } from '@idunn/release';
import type { StartRequest } from '../../supervisor/start-request.ts';
import { orderLauncher } from '../gate/launcher-birth.ts';
import { whenGateStateKnown } from '../gate/open-gate.ts';
import { executed } from '../launched.ts';
import { offerOutputFor } from '../output.ts';
import { earlierStart, handleOf, runsAs, type StartContext, spent, ticketFor } from '../start.ts';
import { readTicket, takeTicket } from '../ticket.ts';
import { bindsFor } from '../writable/binds.ts';
import { pathsOf } from './paths.ts';
import type { ManagedProcesses } from './processes.ts';

/** Starts the program of an activation through its manager, once, ever (I1, I6). */
export async function startManaged(
  request: StartRequest,
  contract: ManagerContract,
  processes: ManagedProcesses,
  { files, machine, options, digests }: Omit<StartContext, 'onExit'>,
): Promise<Outcome<ProcessHandle>> {
  const { activation: name } = request.activation;
  const taken = readTicket(files);
  if (taken === 'damaged') return spent(name);
  if (taken !== null) {
    return earlierStart(request, await processes.find({ name, files, ticket: taken, contract }), files) ?? spent(name);
  }
  const manager = await processes.names.manager(contract.driver);
  if (!manager.ok) return manager;
  const { images } = manager.value;
  const program = await (images?.program(request) ?? executed(request.command, digests));
  if (!program.ok) return program;
  const { words, marks } = program.value;
  const runs = await runsAs(request, files);
  const binds = await bindsFor(request, runs, options);
  if (!binds.ok) return binds;
  const isGated = request.start === 'gated';
  const ordered = isGated || images ? await orderLauncher(request, words, [], files, runs, images?.inside) : ok(null);
  if (!ordered.ok) return ordered;
  const launcher = ordered.value;
  const ticket = {
    ...ticketFor(request, words, machine.from, null, isGated ? launcher : null, runs),
    ...marks,
    manager: contract,
  };
  const paths = pathsOf(request, words, launcher?.words ?? null, files, options);
  const started = await processes.start(
    { name, files, ticket, contract },
    { name, contract, request, words: launcher?.words ?? words, runs, paths, ...binds.value },
    async () => {
      if (!(await takeTicket(files, ticket))) return spent(name);
      return offerOutputFor(manager.value, files, request, options);
    },
  );
  if (!started.ok) return started;
  const handle = handleOf(request.target, name, started.value, files);
  if (isGated) await whenGateStateKnown(handle, { files, from: machine.from, timers: options.timers });
  return ok(handle);
}
