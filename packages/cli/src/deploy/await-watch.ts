import type { DeploymentWatch } from '@idunn/client';
import { remedyFor } from '@idunn/client/words';
import { pause } from '@idunn/kernel';
import { type Context, refuse } from '../context.ts';
import { EXIT } from '../exit.ts';
import { printable, printJson } from '../render/print.ts';
import { watchText } from '../status/target-notes.ts';

const ASK_MS = 1_000;
/**
 * How long to wait for the watch, which the daemon records just after the outcome. The wait needs a limit, because a
 * static site or an unchanged service gets no new watch.
 */
const APPEARS_WITHIN_MS = 3_000;
const SILENT_LIMIT_MS = 60_000;
const OF_ERRORS: ReadonlySet<string> = new Set(['errors-after-deployment', 'many-errors', 'deployment-rolled-back']);

const EXITS: { readonly [state in DeploymentWatch['state']]?: number } = {
  passed: EXIT.done,
  'not-judged': EXIT.done,
  recovered: EXIT.done,
  errors: EXIT.failed,
  'rolled-back': EXIT.rolledBack,
};

/** `up --watch`: waits for the verdict on a deployment that is live. */
export async function awaitWatch(
  context: Context,
  target: string,
  transaction: string,
  untilMs: number,
): Promise<number> {
  const { environment, client, json } = context;
  const end = (watch: DeploymentWatch | null, text: string, exit: number): number => {
    if (json) printJson(environment, { schema: 'idunn.watch-result/v1', target, watch });
    else environment.out.write(`${target}: ${text}\n`);
    return exit;
  };
  let [answeredMs, said] = [environment.nowMs(), ''];
  for (const begunMs = answeredMs; ; await pause(environment, ASK_MS)) {
    const [answer, nowMs] = [await client.status(target), environment.nowMs()];
    if (!answer.ok && nowMs > answeredMs + SILENT_LIMIT_MS) return refuse(environment, json, answer.refusal);
    if (!answer.ok) continue;
    answeredMs = nowMs;
    const [status] = answer.value.targets;
    const watch = status?.watch;
    if (watch?.transaction !== transaction) {
      if (nowMs < begunMs + APPEARS_WITHIN_MS) continue;
      const why = said === '' ? 'no new program was started' : 'another command has replaced this deployment';
      return end(null, `not judged: ${why}`, EXIT.done);
    }
    // A withdrawn deployment exits as rolled back even if the rollback was a mistake, because it is no longer live.
    const exit = EXITS[watch.isWithdrawn ? 'rolled-back' : watch.state] ?? (nowMs >= untilMs ? EXIT.going : null);
    const advice = status?.incidents.find(({ code }) => OF_ERRORS.has(code))?.remedy;
    const next = advice !== undefined && exit !== EXIT.done ? `\n${printable(remedyFor(target, advice))}` : '';
    if (exit !== null) return end(watch, watchText(watch, nowMs) + next, exit);
    if (watch.state !== said && !json) environment.err.write(`${target}: ${watchText(watch, nowMs)}\n`);
    said = watch.state;
  }
}
