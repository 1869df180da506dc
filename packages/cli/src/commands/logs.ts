import { type CommonOptions, openContext, refuse, withSuggestion } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { printable, printJson } from '../render/print.ts';

export interface LogsOptions extends CommonOptions {
  readonly lines?: number;
  readonly follow?: boolean;
  readonly raw?: boolean;
}

/** `idunn logs TARGET [-f]`: of the activation that was launched last. */
export async function logs(
  environment: Environment,
  target: string,
  { lines, follow, raw, ...options }: LogsOptions,
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { client, json } = opened.value;
  const asked = lines === undefined ? {} : { lines };
  const print = (line: string): void =>
    environment.out.write(`${raw === true ? line : printable(line.replace(/\r$/, ''))}\n`);
  if (follow !== true) {
    const answer = await client.logs(target, asked);
    if (!answer.ok) return refuse(environment, json, withSuggestion(answer.refusal));
    if (json) printJson(environment, answer.value);
    else answer.value.lines.forEach(print);
    return EXIT.done;
  }
  const stop = new AbortController();
  const forget = environment.onInterrupt(() => stop.abort());
  const followed = await client.followLogs(target, { ...asked, signal: stop.signal });
  if (!followed.ok) {
    forget();
    return refuse(environment, json, withSuggestion(followed.refusal));
  }
  for await (const line of followed.value) {
    if (json) printJson(environment, { schema: 'idunn.log-line/v1', target, line });
    else print(line);
  }
  forget();
  return EXIT.done;
}
