import { moment, type Outcome, ok } from '@idunn/kernel';
import type { TargetActor } from '../actor/actor.ts';
import type { Command, OperationReceipt, Withdrawal } from '../api.ts';
import type { EngineCore } from '../core.ts';
import { isoAt } from '../show.ts';
import { partsOf } from './command-records.ts';
import { takeIn } from './intake.ts';
import { withdraw } from './withdraw.ts';

interface SubmitContext {
  readonly core: EngineCore;
  readonly actors: ReadonlyMap<string, TargetActor>;
  readonly actorOf: (target: string) => TargetActor;
}

/** Records a command, and wakes the actors whose records it has changed. */
export async function submit(
  context: SubmitContext,
  command: Command | Withdrawal,
): Promise<Outcome<OperationReceipt>> {
  if ('transaction' in command) return takeBack(context, command);
  const { core, actors, actorOf } = context;
  const { target } = command;
  const wake = (): void => {
    for (const affected of [command, ...partsOf(command)]) actorOf(affected.target).invalidate();
  };
  // The command may be stored even though the store's reply was lost. Start it now, without waiting for a retry.
  const wakeAndRethrow = (fault: unknown): never => {
    if (actors.has(target) || core.reader.options.targets().includes(target)) wake();
    throw fault;
  };
  const receipt = await takeIn(core.reader, command).catch(wakeAndRethrow);
  if (receipt.ok && !receipt.value.repeated) {
    const { transaction, ahead } = receipt.value;
    const at = new Date(core.ports.clock.wallMs()).toISOString();
    core.emit({ event: 'queued', at, target, transaction, ahead: ahead.length });
    wake();
  }
  return receipt;
}

async function takeBack(
  { core, actors, actorOf }: SubmitContext,
  command: Withdrawal,
): Promise<Outcome<OperationReceipt>> {
  // The write may have committed despite the fault, for any target. So every actor reloads its records.
  const reloadAndRethrow = (fault: unknown): never => {
    for (const actor of actors.values()) actor.invalidate();
    throw fault;
  };
  const withdrawn = await withdraw(core.reader, command).catch(reloadAndRethrow);
  if (!withdrawn.ok) return withdrawn;
  const { receipt, ended } = withdrawn.value;
  const { transaction } = receipt;
  const { target } = withdrawn.value;
  const at = isoAt(moment(core.ports.clock));
  if (ended !== null) core.emit({ event: 'outcome', at, target, transaction, ...ended });
  actorOf(target).invalidate();
  return ok(receipt);
}
