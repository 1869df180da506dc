import type { Exit } from '@idunn/authority';
import { type Outcome, ok } from '@idunn/kernel';
import type { ManagerContract } from '@idunn/release';
import type { Isolation, ProcessManager } from '../../supervisor/manager.ts';
import { carriersOf } from '../carriers.ts';
import { type LaunchOrder, prepareLaunch } from '../managed/launch.ts';
import type { ProcessDriverOptions } from '../options.ts';
import { endAll } from '../others.ts';
import { offerOutput } from '../output.ts';
import type { ProcessContext } from '../start.ts';

export async function openManager(
  { driver }: ManagerContract,
  { managers }: ProcessDriverOptions,
): Promise<Outcome<ProcessManager>> {
  if (managers === undefined) throw new TypeError('this driver was made without managers');
  return managers.open(driver);
}

/** Runs a program to its end in a container or unit that is named after the run. `null`: it was aborted. */
export async function runUnderManager(
  manager: ProcessManager,
  order: LaunchOrder & { readonly isolation: Isolation },
  options: ProcessDriverOptions,
  signal: AbortSignal,
): Promise<Outcome<Exit | null>> {
  const { launch, activation, log } = order.request;
  if (launch.manager === undefined || manager.run === undefined) throw new TypeError('this manager runs no tasks');
  const prepared = await prepareLaunch(manager, order, { options });
  if (!prepared.ok) return prepared;
  const offered = await offerOutput(order.files, log, options);
  if (!offered.ok) return offered;
  const start = { ...prepared.value.start, name: activation.activation, contract: launch.manager };
  const exit = await manager.run(start, signal);
  return signal.aborted ? ok(null) : exit;
}

/** Removes the container or unit of a run, and checks in /proc that it has ended. Returns why it has not. */
export async function endUnderManager(
  id: string,
  contract: ManagerContract,
  { options, machine: { from } }: Pick<ProcessContext, 'options' | 'machine'>,
  killMs: number,
): Promise<string | null> {
  const manager = await openManager(contract, options);
  const removed = manager.ok ? await manager.value.remove(id, contract) : manager;
  if (!removed.ok) return removed.refusal.reason.replace(/\.$/, '');
  const { left } = await endAll(await carriersOf(id, from), { from, timers: options.timers, killMs });
  return left.length === 0 ? null : `process ${left.map(({ pid }) => pid).join(', ')} outlives its removal`;
}
