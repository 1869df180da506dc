import {
  decodeJson,
  type Outcome,
  ok,
  refusal,
  refused,
  seen,
  systemTimers,
  type Timers,
  unknown,
} from '@idunn/kernel';
import type { MachineEnd, Scale } from '@idunn/region';
import { z } from 'zod';
import { runCommand } from './run-command.ts';

const SHOWN_LIMIT = 200;

const offSchema = z.object({ machine: z.string(), state: z.literal('off') });

/**
 * Runs the operator's program, which turns a machine off, verifies that, and reports it. `{machine}` is replaced by the
 * member's name.
 */
export function programEnd(command: readonly string[], timers: Timers = systemTimers): MachineEnd {
  return {
    how: 'program',
    async prove({ name }) {
      const ran = await runCommand(
        command.map((word) => word.replaceAll('{machine}', () => name)),
        timers,
      );
      if ('failure' in ran) return unknown(ran.failure);
      const json = decodeJson(ran.printed);
      if ('value' in json && offSchema.safeParse(json.value).data?.machine === name) return seen('off');
      const printed = ran.printed.trim().replaceAll(/\s+/g, ' ').slice(0, SHOWN_LIMIT) || 'nothing';
      return unknown(`${command[0]} printed ${printed}, not ${JSON.stringify({ machine: name, state: 'off' })}`);
    },
  };
}

/** The operator's program is called with `grow`, or with `shrink MACHINE`, after its own arguments. */
export function programScale(command: readonly string[], timers: Timers = systemTimers): Scale {
  async function ask(...words: readonly string[]): Promise<Outcome<'asked'>> {
    const ran = await runCommand([...command, ...words], timers);
    return 'failure' in ran
      ? refused(refusal('scale-failed', `Asked to ${words.join(' ')}, ${ran.failure}.`))
      : ok('asked');
  }
  return { grow: () => ask('grow'), shrink: (machine) => ask('shrink', machine) };
}
