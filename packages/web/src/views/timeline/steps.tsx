import { type DeploymentStep, seconds } from '@idunn/client/steps';
import { abridged } from '@idunn/client/words';
import { useNow } from '../../clock.ts';
import { useIsStale } from '../../live/index.ts';
import { Disclosure, Output, Sign } from './bits.tsx';

const TONES = { passed: 'good', warned: 'warn', failed: 'bad', running: 'running', 'not run': 'plain' } as const;

const Elapsed = ({ sinceMs }: { readonly sinceMs: number }) => {
  const elapsedMs = useNow() - sinceMs;
  return useIsStale() ? 'unknown' : seconds(elapsedMs);
};

/** `doing` is what the running step waits for. */
export const Steps = ({
  steps,
  doing,
}: {
  readonly steps: readonly DeploymentStep[];
  readonly doing: string | null;
}) => (
  <ol className="deploy-steps" aria-label="Steps">
    {steps.map(({ name, state, atMs = 0, tookMs, facts, output }) => {
      const head = (
        <span className="step-head">
          <Sign tone={TONES[state]} />
          <strong className="sentence">
            {name} <span className="unseen">{state}</span>
          </strong>
          <span className="step-facts muted sentence">{state === 'running' ? doing : facts.join('\n')}</span>
          <span className="step-log">{output.length > 0 && 'Log'}</span>
          <span className="number muted">
            {state === 'running' ? <Elapsed sinceMs={atMs} /> : tookMs !== undefined && seconds(tookMs)}
          </span>
        </span>
      );
      if (output.length === 0) return <li key={name}>{head}</li>;
      return (
        <li key={name}>
          <Disclosure summary={head} isOpen={state === 'running'}>
            <Output lines={output.map(({ step, text }) => `${step}: ${abridged(text)}`)} label={`Log of ${name}`} />
          </Disclosure>
        </li>
      );
    })}
  </ol>
);
