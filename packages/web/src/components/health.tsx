import type { TargetHealth, TargetStatus } from '@idunn/client';
import { useIsStale } from '../live/index.ts';

export const HEALTH_WORDS: Readonly<Record<TargetHealth, string>> = {
  unhealthy: 'unhealthy',
  degraded: 'degraded',
  waiting: 'waiting',
  unknown: 'unknown',
  deploying: 'deploying',
  down: 'down',
  asleep: 'asleep',
  'never-run': 'never run',
  healthy: 'healthy',
};

const CIRCLE = 'M8 1.5a6.5 6.5 0 1 0 0 13 6.5 6.5 0 0 0 0-13z';
/** Each health state has its own icon shape, so that none depends on colour. */
const SHAPES: Readonly<Record<TargetHealth, { solid?: string; mark?: string; line?: string }>> = {
  healthy: { solid: CIRCLE, mark: 'm5 8.2 2.1 2.1L11 6' },
  unhealthy: { solid: 'M1.5 1.5h13v13h-13z', mark: 'm5.2 5.2 5.6 5.6m0-5.6-5.6 5.6' },
  degraded: { solid: 'M8 .8 15.8 14.5H.2z', mark: 'M8 6v4m0 2.2v.1' },
  waiting: { solid: 'M2.5 1h11v2.5L9.5 8l4 4.5V15h-11v-2.5l4-4.5-4-4.5z' },
  unknown: { solid: 'M8 0l8 8-8 8-8-8z', mark: 'M6.3 6.3a1.7 1.7 0 1 1 1.7 2.2m0 2.8v.1' },
  deploying: { line: 'm2.5 3 5 5-5 5m6-10 5 5-5 5' },
  down: { solid: 'M1.5 6h13v4h-13z' },
  asleep: { solid: 'M6.5 1.5a6.5 6.5 0 1 0 8 8 6 6 0 0 1-8-8z' },
  'never-run': { line: CIRCLE },
};

/** The health icon without a label, for use next to text that says the same. */
export function Shape({ health }: { readonly health: TargetHealth }) {
  const { solid, mark, line } = SHAPES[health];
  return (
    <svg className={`shape is-${health}`} viewBox="0 0 16 16" aria-hidden="true">
      {solid && <path className="solid" d={solid} />}
      {mark && <path className="mark" d={mark} />}
      {line && <path className="line" d={line} />}
    </svg>
  );
}

interface HealthProps {
  readonly health: TargetHealth;
  readonly word?: string;
  readonly hasNoCheck?: true | undefined;
}

/** Shows a health state as an icon, a colour and a word. A stale page shows it in grey, as in "was healthy". */
export function Health({ health, word, hasNoCheck }: HealthProps) {
  const isStale = useIsStale();
  return (
    <span className={`health is-${health}`}>
      <Shape health={health} />
      {isStale && 'was '}
      {word ?? (hasNoCheck && health === 'healthy' ? 'running' : HEALTH_WORDS[health])}
    </span>
  );
}

/** The word that replaces "deploying" for each kind of transaction that deploys nothing. */
const AT_WORK: Readonly<Record<string, string>> = {
  restore: 'restoring',
  down: 'stopping',
  remove: 'deleting',
};

/** Shows a service's health. A healthy app in maintenance appears degraded, because its visitors get status 503. */
export function ServiceHealth({ status }: { readonly status: TargetStatus }) {
  const { health, maintenance, hasNoCheck, transaction } = status;
  const word = health === 'deploying' && transaction && AT_WORK[transaction.kind];
  if (word) return <Health health={health} word={word} />;
  if (maintenance && health === 'healthy') return <Health health="degraded" word="maintenance" />;
  return <Health health={health} hasNoCheck={hasNoCheck} />;
}
