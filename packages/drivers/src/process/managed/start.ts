import type { ProcessHandle } from '@idunn/authority';
import { type Outcome, ok } from '@idunn/kernel';
import type { ManagerContract } from '@idunn/release';
import type { StartRequest } from '../../supervisor/start-request.ts';
import { orderLauncher } from '../gate/launcher-birth.ts';
import { whenGateStateKnown } from '../gate/open-gate.ts';
import { executed } from '../launched.ts';
import { earlierStart, handleOf, runsAs, type StartSite, spent, ticketFor } from '../start.ts';
import { readTicket, takeTicket } from '../ticket.ts';
import { pathsOf } from './paths.ts';
import type { ManagedProcesses } from './processes.ts';

/** Starts the program of an activation through its manager, once, ever (I1, I6). */
export async function startManaged(
  request: StartRequest,
  contract: ManagerContract,
  processes: ManagedProcesses,
  { files, machine, options, digests }: Omit<StartSite, 'onExit'>,
): Promise<Outcome<ProcessHandle>> {
  const { activation: name } = request.activation;
  const taken = readTicket(files);
  if (taken === 'damaged') return spent(name);
  if (taken !== null) {
    return earlierStart(request, await processes.find({ name, files, ticket: taken, contract }), files) ?? spent(name);
  }
  const program = await executed(request.command, digests);
  if (!program.ok) return program;
  const { words, marks } = program.value;
  const runs = await runsAs(request, files);
  const ordered = request.start === 'gated' ? await orderLauncher(request, words, [], files, runs) : ok(null);
  if (!ordered.ok) return ordered;
  const launcher = ordered.value;
  const ticket = { ...ticketFor(request, words, machine.from, null, launcher, runs), ...marks, manager: contract };
  const paths = pathsOf(request, words, launcher?.words ?? null, files, options);
  const started = await processes.start(
    { name, files, ticket, contract },
    { name, contract, request, words: launcher?.words ?? words, runs, paths },
    async () => ((await takeTicket(files, ticket)) ? ok('taken') : spent(name)),
  );
  if (!started.ok) return started;
  const handle = handleOf(request.target, name, started.value, files);
  if (launcher !== null) await whenGateStateKnown(handle, { files, from: machine.from, timers: options.timers });
  return ok(handle);
}
