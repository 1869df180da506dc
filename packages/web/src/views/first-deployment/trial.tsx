import type { Answer, FirstTrial } from '@idunn/client';
import { useEffect, useState } from 'react';
import { Refusal } from '../../components/index.ts';
import { FileText } from '../new-service/draft.tsx';
import { Output, Sign } from '../timeline/bits.tsx';
import { requestTrial } from './requests.ts';

const LINES_SHOWN = 100;

interface TrialState {
  readonly lines: readonly string[];
  /** `null` while the trial runs. */
  readonly answer: Answer<FirstTrial> | null;
}

/** Runs one trial while the component is shown. */
export function useTrial(target: string, isWanted: boolean): TrialState | null {
  const [state, setState] = useState<TrialState>({ lines: [], answer: null });
  useEffect(() => {
    if (!isWanted) return undefined;
    const gone = new AbortController();
    const add = (line: string): void =>
      setState(({ lines }) => ({ lines: [...lines.slice(-LINES_SHOWN), line], answer: null }));
    void requestTrial(target, add, gone.signal).then(
      (answer) => gone.signal.aborted || setState({ lines: [], answer }),
    );
    return () => gone.abort();
  }, [target, isWanted]);
  return isWanted ? state : null;
}

export function Trial({ lines, answer }: TrialState) {
  if (answer === null) {
    return (
      <>
        <p className="visitors" role="status">
          <Sign tone="running" /> In a trial, Idunn starts the app on empty data to see what it needs…
        </p>
        {lines.length > 0 && <Output lines={lines} label="Log of the trial" />}
      </>
    );
  }
  if (!answer.ok) return <Refusal refusal={answer.refusal} />;
  const { works, corrections, findings, recipe } = answer.value;
  return (
    <>
      {works && <p>The app worked in a trial on empty data.</p>}
      {corrections.length > 0 && (
        <div className="notice info">
          <strong>A trial on empty data found what to change</strong>
          <ul>
            {corrections.map(({ what, change }) => (
              <li key={change} className="sentence">
                {what}: <code>{change}</code>
              </li>
            ))}
          </ul>
        </div>
      )}
      {findings.map(({ what, remedy, output }) => (
        <div key={what} className="notice warn">
          <p>In the trial, {what}.</p>
          {output && <Output lines={output.split('\n')} label={`Output: ${what}`} />}
          <p>{remedy}</p>
        </div>
      ))}
      {recipe && (
        <div className="notice warn">
          <p>The repository has these settings, and Idunn cannot write there. Commit and push this file first.</p>
          <FileText title="The corrected file" {...recipe} />
        </div>
      )}
    </>
  );
}
