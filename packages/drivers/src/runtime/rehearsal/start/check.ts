// The order and the result of a recipe's own check, which the rehearser runs.
import { type CheckOrders, type CheckResult, checkResultSchema, type InspectionOrders } from '@idunn/authority';
import { RECIPE_CHECK } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { z } from 'zod';
import { fillWords, type LaunchInput } from '../../activations/launch-command.ts';
import { linesOf } from '../../logs/failure-log.ts';
import { credentialMask } from './credential-mask.ts';

const LAST_LINES = 30;
const LINE_CHARACTERS = 500;

export interface CheckOrder extends CheckOrders {
  readonly argv: readonly string[];
}

export const checkEndSchema = checkResultSchema.pick({ ending: true, exitCode: true }).extend({ output: z.string() });

/** `prefix` is the argv that sets user and limits. */
export function checkOrderOf(
  orders: CheckOrders | undefined,
  context: LaunchInput,
  prefix: readonly string[],
): Outcome<CheckOrder | undefined> {
  const { check } = context.launch;
  if (orders === undefined || check === undefined) return ok(undefined);
  const argv = fillWords(check.argv, context);
  return argv.ok ? ok({ ...orders, argv: [...prefix, ...argv.value] }) : argv;
}

export function checksIn(
  ended: z.infer<typeof checkEndSchema> | undefined,
  requests: InspectionOrders['requests'],
  redact: (text: string) => string,
): { readonly checks?: readonly CheckResult[] } {
  if (ended === undefined) return {};
  const { output, ...end } = ended;
  const text = credentialMask(requests)?.(redact(output)) ?? redact(output);
  const lines = end.exitCode === 0 ? [] : linesOf(text).filter((line) => line.trim() !== '');
  const lastLines = lines.slice(-LAST_LINES).map((line) => line.slice(0, LINE_CHARACTERS).toWellFormed());
  return { checks: [{ name: RECIPE_CHECK, ...end, lastLines }] };
}
