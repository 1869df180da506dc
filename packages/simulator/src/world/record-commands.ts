import type { EngineApi } from '@idunn/authority';
import { StoreFault } from '@idunn/kernel';
import type { World } from './world.ts';

/** Wraps the engine so that every command and its reply are recorded in the ledger (I12). */
export const answering = (world: World, engine: EngineApi): EngineApi => ({
  ...engine,
  rollouts: {
    view: (target) => engine.rollouts.view(target),
    async steer(steering) {
      const { target, operationId: operation, all = false } = steering;
      const advance = { target, operation, all, atMs: world.time.nowMs, isRefused: false };
      if (steering.verb === 'advance' && steering.split === undefined) world.traffic.advances.push(advance);
      const answer = await engine.rollouts.steer(steering);
      advance.isRefused = !answer.ok && answer.refusal.code !== 'intake-uncertain';
      return answer;
    },
  },
  submit: async (command) => {
    const answer = await engine.submit(command);
    world.ledger.note({
      kind: 'answered',
      command,
      transaction: answer.ok ? answer.value.transaction : null,
      code: answer.ok ? null : answer.refusal.code,
      repeated: answer.ok && answer.value.repeated,
    });
    return answer;
  },
});

/** At the end of a run, resubmits every accepted command. Also submits a different command with the same id. */
export async function askAgain(world: World, engine: EngineApi | null): Promise<void> {
  const accepted = world.ledger.of('answered').filter(({ transaction }) => transaction !== null);
  const commands = new Map(accepted.map(({ command }) => [command.operationId, command]));
  for (const command of commands.values()) {
    for (const resubmitted of [command, { ...command, actor: 'eve' }]) {
      try {
        await engine?.submit(resubmitted);
      } catch (fault) {
        if (!(fault instanceof StoreFault)) throw fault;
      }
    }
  }
}
