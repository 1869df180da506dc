import type { AdoptionAnswer } from '@idunn/client';
import type { Adoptions } from '@idunn/install/adopt';
import {
  type Adoption,
  AdoptionSteps,
  commandOf,
  drive,
  dropInOf,
  ownCommand,
  surviveHangUp,
} from '@idunn/install/adopt';
import type { Context } from '../context.ts';
import { EXIT } from '../exit.ts';
import { duration } from '../render/format.ts';
import { printJson, printLines } from '../render/print.ts';
import { renderRefusal } from '../render/refusal.ts';
import { signsOf, styleOf } from '../render/style.ts';
import { describeStep } from './render.ts';

type Ending = Pick<AdoptionAnswer, 'outcome' | 'downtimeMs' | 'notes' | 'refusal'>;

export const answerOf = (adoption: Adoption, ending: Ending): AdoptionAnswer => ({
  schema: 'idunn.adoption/v1',
  unit: adoption.unit.name,
  target: adoption.target,
  commit: adoption.commit,
  stores: [...adoption.stores],
  expectedDowntimeMs: adoption.expectedDowntimeMs,
  ...ending,
});

/** Runs an adoption from its current phase and prints the outcome. Returns the exit code. */
export async function carryOut(
  context: Context,
  records: Adoptions,
  first: Adoption,
  notes: readonly string[],
): Promise<number> {
  const { environment, json, style } = context;
  const steps = new AdoptionSteps(context);
  const begunMs = environment.nowMs();
  surviveHangUp();
  const forget = environment.onInterrupt(() => environment.err.write('Going on until one side serves.\n'));
  const { unit } = first;
  const again = [
    ...ownCommand(),
    '--fleet',
    context.located.directory,
    'adopt',
    ...(unit.user ? ['--user'] : []),
    unit.name,
  ];
  const { adoption, stuck } = await drive(first, {
    record: (one) => records.record(one, again),
    forget: (one) => records.forget(one),
    perform(step, one) {
      if (!json) printLines(environment.err, [`  ${describeStep(step, one)}`]);
      return steps.perform(step, one);
    },
  }).finally(forget);
  // Record without the retry command: the operator decides now, and may let the target serve meanwhile.
  if (stuck !== null) await records.record(adoption).catch(() => {});
  const stoppedAtMs = first.phase === 'return' ? begunMs : steps.stoppedAtMs;
  const downtimeMs = stoppedAtMs === null || steps.servedAtMs === null ? null : steps.servedAtMs - stoppedAtMs;
  const outcome = stuck === null ? outcomeOf(adoption) : 'unfinished';
  const refusal = stuck ?? (outcome === 'aborted' ? adoption.failure : null);
  const kept = steps.keptIn.map((path) => `The data of the day of the adoption is kept in ${path}.`);
  if (json) printJson(environment, answerOf(adoption, { outcome, downtimeMs, notes: [...notes, ...kept], refusal }));
  else {
    for (const why of new Set([adoption.failure, stuck])) {
      if (why !== null) printLines(environment.err, renderRefusal(why, styleOf(environment, environment.err)));
    }
    const sign = refusal === null ? style.good(signsOf(style).yes) : style.bad(signsOf(style).no);
    const [head = '', ...rest] = sentencesOf(context, adoption, outcome, downtimeMs);
    printLines(environment.out, [`${sign} ${outcome}: ${head}`, ...[...rest, ...kept].map((line) => `  ${line}`)]);
  }
  return outcome === 'unfinished' ? EXIT.failed : outcome === 'aborted' ? EXIT.aborted : EXIT.done;
}

function outcomeOf({ phase, failure }: Adoption): 'adopted' | 'finished' | 'returned' | 'aborted' {
  if (phase === 'adopted') return phase;
  if (phase === 'finish') return 'finished';
  return failure === null ? 'returned' : 'aborted';
}

function sentencesOf(
  { environment, located }: Context,
  { unit, target, listen, stores, phase }: Adoption,
  outcome: Exclude<AdoptionAnswer['outcome'], 'previewed'>,
  downtimeMs: number | null,
): readonly string[] {
  const command = commandOf(unit, located);
  const after = downtimeMs === null ? '' : ` after a downtime of ${duration(downtimeMs)}`;
  switch (outcome) {
    case 'adopted':
      return [
        `${target} serves on port ${listen.port}${after}.`,
        `to keep it:  ${command} --finish`,
        `to go back:  ${command} --back`,
      ];
    case 'returned':
      return [
        `${unit.name} serves again${after}.`,
        `Do not run idunn up ${target}: only the unit’s data is current. To move in again:  ${command}`,
      ];
    case 'aborted':
      return [`${unit.name} serves again${after}.`];
    case 'finished':
      return [
        `${target} is Idunn’s, and ${unit.name} cannot start. You may now delete:`,
        ...stores.map(({ original }) => original),
        `the unit’s file, and after it ${dropInOf(environment, unit)}`,
      ];
    case 'unfinished':
      return [
        `${phase === 'finish' ? 'the unit is still enabled' : 'the service may be down'}; no data is lost.`,
        `to go on:  ${command}`,
        ...(phase === 'return' ? [`to serve from Idunn meanwhile:  idunn up ${target}`] : []),
      ];
  }
}
