import type { Binding } from '../binding/schema.ts';
import type { HealthContract, LaunchContract, LaunchValue, Probe } from '../model/plan.ts';
import type { Recipe } from '../recipe/schema.ts';
import { launchValue } from './launch.ts';

type AskedHealth = NonNullable<Recipe['health']>;

/** Compiles the health contract that a recipe requests. The attendant runs every kind except `idunn`. */
export function compileHealth(asked: AskedHealth, launch: LaunchContract, binding: Binding): HealthContract {
  const { freshness_ms: freshnessMs } = asked;
  if (asked.kind === 'idunn') {
    const reads = asked.reads_before_grant === true ? ({ readsBeforeGrant: true } as const) : {};
    return { kind: 'idunn', path: asked.path ?? null, freshnessMs, ...reads };
  }
  return {
    kind: 'attended',
    path: asked.route_path ?? (asked.kind === 'http' ? asked.path : null),
    freshnessMs,
    probe: compileProbe(asked, launch, binding),
    intervalMs: asked.interval_ms,
    timeoutMs: asked.timeout_ms,
    successes: asked.successes,
    failures: asked.failures,
  };
}

function compileProbe(asked: Exclude<AskedHealth, { kind: 'idunn' }>, launch: LaunchContract, binding: Binding): Probe {
  switch (asked.kind) {
    case 'http':
      return {
        kind: 'http',
        method: asked.method,
        path: asked.path,
        statuses: asked.status,
        body: asked.body ?? null,
        ...asThroughRoute(asked.host, binding),
      };
    case 'process':
    case 'tcp':
      return { kind: asked.kind };
    case 'command':
      return { kind: 'command', argv: compileCommand(asked, launch, binding) };
  }
}

/** Adds the recipe's `[check]`, which starts its program as a probe does. */
export const withCheck = (launch: LaunchContract, { check }: Recipe, binding: Binding): LaunchContract =>
  check === undefined ? launch : { ...launch, check: { argv: compileCommand(check, launch, binding) } };

function compileCommand(
  { argv: [program, ...words] }: NonNullable<Recipe['check']>,
  launch: LaunchContract,
  binding: Binding,
): readonly [LaunchValue, ...LaunchValue[]] {
  if (program === undefined) throw new TypeError('an unchecked command');
  return [compileProgram(program, launch), ...words.map((word) => launchValue(word, binding))];
}

/**
 * Makes the probe look like a user's request. Frameworks respond only for known hosts, and redirect plain HTTP to
 * https.
 */
export function asThroughRoute(
  asked: string | undefined,
  { route }: { readonly route?: Pick<NonNullable<Binding['route']>, 'names' | 'tls'> | undefined },
): { readonly headers?: Record<string, string> } {
  const host = asked ?? route?.names[0]?.replace('*', 'idunn');
  const headers = {
    ...(host === undefined ? {} : { host }),
    ...(route?.tls === undefined ? {} : { 'x-forwarded-proto': 'https' }),
  };
  return Object.keys(headers).length === 0 ? {} : { headers };
}

/** The probe runs a program of the image or the artifacts, or the service's own interpreter (I11). */
function compileProgram(word: string | { readonly slot: string }, { program }: LaunchContract): LaunchValue {
  if (typeof word !== 'string') return { slot: word.slot };
  if (program.kind === 'image') return { literal: word };
  if (word.includes('/')) {
    const { artifact } = program.kind === 'artifact' ? program : program.entry;
    return { slot: `artifact:${artifact}/${word}` };
  }
  if (program.kind !== 'interpreter') throw new TypeError('an unchecked probe');
  return program.origin === 'host' ? { literal: program.path } : { slot: `artifact:${program.artifact}` };
}
