import { type CommonOptions, openContext, refuse } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import type { FollowOptions } from '../follow/follow.ts';
import { run } from '../follow/submit.ts';

export interface TakeoverOptions extends CommonOptions, FollowOptions {
  /** What to set aside: an owner as `fleet/target`, or an activation. */
  readonly confirm?: string;
  readonly operationId?: string;
}

/**
 * `idunn takeover TARGET`: sets aside whatever blocks the target, after the user types its name. That is either another
 * owner that claims the state, or an unrecorded process (act-…) that runs or holds the lease.
 */
export async function takeover(environment: Environment, target: string, options: TakeoverOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const confirm =
    options.confirm ??
    (await environment.ask(
      `A takeover sets aside what blocks ${target}, as named by idunn status or idunn up:\n- another owner that ` +
        'claims the state: none of its programs may still use the state;\n- an unrecorded process (act-…) that runs ' +
        'or holds the lease: Idunn stops its processes on this machine.\nType FLEET/TARGET or the act-… id: ',
    ));
  if (confirm === null || confirm.trim() === '') {
    refuse(environment, options.json ?? false, {
      code: 'words-invalid',
      reason: 'there is no terminal to ask for confirmation',
      remedy: `Run idunn takeover ${target} --confirm with the FLEET/TARGET or act-… id that idunn up named.`,
    });
    return EXIT.usage;
  }
  const operationId = options.operationId ?? environment.freshId('op');
  return run(opened.value, { kind: 'takeover', operationId, target, confirm: confirm.trim() }, options);
}
