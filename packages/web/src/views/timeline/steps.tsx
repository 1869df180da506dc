import type { TransactionAnswer } from '@idunn/client';
import { type DeploymentStep, seconds } from '@idunn/client/steps';
import { abridged, shownStep } from '@idunn/client/words';
import { useNow } from '../../clock.ts';
import { useIsStale } from '../../live/index.ts';
import { LogView } from '../logs/log-view.tsx';
import { Disclosure, Output, Sign } from './bits.tsx';

const TONES = { passed: 'good', warned: 'warn', failed: 'bad', running: 'running', 'not run': 'plain' } as const;

const Elapsed = ({ sinceMs }: { readonly sinceMs: number }) => {
  const elapsedMs = useNow() - sinceMs;
  return useIsStale() ? 'unknown' : seconds(elapsedMs);
};

interface StepsProps {
  readonly tx: TransactionAnswer;
  readonly steps: readonly DeploymentStep[];
  /** What the running step waits for. */
  readonly doing: string | null;
  readonly mayReadLogs: boolean;
}

/** In these steps a process writes to the service's log, and not to the deployment's. */
const PROCESSES: Readonly<Record<string, string>> = { migrate: 'migration', start: 'main' };

const timesOf = ({ phases, result, since }: TransactionAnswer) => ({
  since: phases[0]?.at ?? since,
  ...(result && { until: since }),
});

export const Steps = ({ tx, steps, doing, mayReadLogs }: StepsProps) => (
  <ol className="deploy-steps" aria-label="Steps">
    {steps.map(({ name, state, atMs = 0, tookMs, facts, output }) => {
      const process = mayReadLogs && state !== 'not run' ? PROCESSES[name] : undefined;
      const hasLog = output.length > 0 || process !== undefined;
      const head = (
        <span className="step-head">
          <Sign tone={TONES[state]} />
          <strong className="sentence">
            {name} <span className="unseen">{state}</span>
          </strong>
          <span className="step-facts muted sentence">{state === 'running' ? doing : facts.join('\n')}</span>
          <span className="step-log">{hasLog && 'Log'}</span>
          <span className="number muted">
            {state === 'running' ? <Elapsed sinceMs={atMs} /> : tookMs !== undefined && seconds(tookMs)}
          </span>
        </span>
      );
      if (!hasLog) return <li key={name}>{head}</li>;
      return (
        <li key={name}>
          <Disclosure summary={head} isOpen={state === 'running' && process === undefined}>
            {output.length > 0 && (
              <Output
                lines={output.map(({ step, text }) => `${shownStep(step)}: ${abridged(text)}`)}
                label={`Log of ${name}`}
              />
            )}
            {process && <LogView target={tx.target} label={`Output of ${name}`} query={{ ...timesOf(tx), process }} />}
          </Disclosure>
        </li>
      );
    })}
  </ol>
);
