import { type CommonOptions, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { renderVerify } from './render.ts';

export interface VerifyOptions extends CommonOptions {
  readonly source?: boolean;
  readonly verbose?: boolean;
}

/** `idunn verify TARGET`: hashes the admitted release again. Exits with 0 only if every check passes. */
export async function verify(environment: Environment, target: string, options: VerifyOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { client, style } = opened.value;
  const answer = await client.verify(target, { source: options.source ?? false });
  const isBrief = environment.out.terminal && options.verbose !== true;
  const code = await show(opened.value, Promise.resolve(answer), (value) => renderVerify(value, style, isBrief));
  return answer.ok && answer.value.verdict !== 'ok' ? EXIT.failed : code;
}
