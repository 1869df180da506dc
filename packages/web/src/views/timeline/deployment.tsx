import type { RefusalAnswer, TransactionAnswer, WaitNoteAnswer } from '@idunn/client';
import { mayHaveRun, UNMANAGED_DATA } from '@idunn/client/database-words';
import {
  copyUnderWay,
  type DeploymentStep,
  likelyCause,
  ordinaryWait,
  stepsOf,
  visitorsOf,
  warningsOf,
} from '@idunn/client/steps';
import { nameOfActor, operationTitle, withoutIds } from '@idunn/client/timeline';
import { errorLineOf, outputIn, remedyFor, withoutOutput } from '@idunn/client/words';
import { stepWords } from '@idunn/schemas/traits';
import type { ReactNode } from 'react';
import { actionsIn } from '../../actions/action.ts';
import { ActionButton } from '../../actions/action-button.tsx';
import { consentAction, sentIn } from '../../actions/sent.ts';
import { adviceFor } from '../../components/advice.ts';
import { Advice, Ago, durationText, Prose, Refusal } from '../../components/index.ts';
import { mayOperate, useSession } from '../../session.ts';
import { Facts } from '../service/bits.tsx';
import { Disclosure, Output, Sign, withoutColours } from './bits.tsx';
import { useTransaction } from './follow.ts';
import { withdrawalsOf } from './progress.ts';
import { Report } from './report.tsx';
import { Steps } from './steps.tsx';

const STARTS_CODE = /^(?:deploy|rollback|restart|continuity|takeover|arrive)$/;
const ASKED_ADVICE = 'Correct the cause, and try again. If you mean it, accept and go on.';
const STOPPED_ADVICE = 'Correct the cause, and deploy again. If you expect what the rehearsal saw, deploy anyway.';

interface DeploymentProps {
  readonly id: string;
  /** Set if no timeline entry is shown above the deployment, which then needs its own title. */
  readonly isAlone?: boolean;
  /** Set if the view already shows the failure, so that it is not repeated here. */
  readonly isExplained?: boolean;
  readonly isOfSettings?: boolean | undefined;
  /** Content to show below the steps. */
  readonly children?: ReactNode;
  readonly details?: ReactNode;
}

/** A deployment or another operation, live or afterwards. */
export function Deployment({ id, isAlone, isExplained, isOfSettings, children, details }: DeploymentProps) {
  const { tx, log, refusal } = useTransaction(id);
  const session = useSession();
  if (refusal !== null) return <Refusal refusal={refusal} />;
  if (tx === null) return <p className="muted">Reading its steps…</p>;
  const { target, result, waitingOn } = tx;
  const steps = STARTS_CODE.test(tx.kind) ? stepsOf(tx, log, isOfSettings) : [];
  const visitors = tx.kind === 'continuity' ? null : visitorsOf(tx, steps);
  const words = stepWords(result?.migration);
  const remedy = remedyFor(target, result?.refusal?.remedy ?? '');
  const { override } = Object(result?.refusal?.detail) as { override?: { ref?: string; noCache?: true } };
  // Another tab, the command line or a push may have begun a deployment, whose commit is enough to repeat it.
  const again = tx.kind === 'deploy' ? { kind: 'up', target, ref: tx.revision, ...override } : undefined;
  const consent = consentAction(sentIn(tx.id) ?? again, result?.refusal);
  const advice = consent ? ASKED_ADVICE : override ? STOPPED_ADVICE : adviceFor(result?.refusal?.code ?? '', remedy);
  const doing = waitingOn && ordinaryWait(waitingOn);
  const copying = result === null ? copyUnderWay(log) : null;
  const spared: DeploymentStep[] = visitors?.wereUnaffected
    ? [{ name: 'switch', state: 'not run', facts: ['not reached'], output: [] }]
    : [];
  return (
    <div className="stack deployment">
      {isAlone && (
        <p>
          <strong>{operationTitle(tx.kind, result).title}</strong>{' '}
          {result && !result.refusal && tx.revision?.slice(0, 7)} · {nameOfActor(tx.actor)} · <Ago at={tx.since} />
        </p>
      )}
      {result?.refusal && !isExplained && <Failure refusal={result.refusal} />}
      {visitors && !isExplained && (
        <p className={`visitors ${visitors.wereUnaffected ? 'good' : 'warn'}`}>
          <Sign tone={visitors.wereUnaffected ? 'good' : 'warn'} />
          {visitors.text}{' '}
          {result?.migration?.step === 'restored' && `The data is back as it was before the ${words.change}. `}
          {/^(?:migrated|proven)$/.test(result?.migration?.step ?? '') &&
            !result?.migration?.commandSkipped &&
            `${words.notUndone} `}
          {!result?.migration?.database && mayHaveRun(tx.phases) && UNMANAGED_DATA}
        </p>
      )}
      {warningsOf(tx).map((warning) => (
        <p key={warning} className="notice warn verbatim">
          <Prose text={warning} />
        </p>
      ))}
      {steps.length > 0 && (
        <Steps tx={tx} mayReadLogs={mayOperate(session, target)} steps={[...steps, ...spared]} doing={doing} />
      )}
      {copying !== null && <p className="muted sentence">{copying}</p>}
      {tx.kind === 'deploy' && <Report id={tx.id} phase={result?.outcome ?? tx.phase} />}
      {tx.phase === 'queued' && !result && <p className="muted">It waits for its turn.</p>}
      {waitingOn && doing === null && <Wait wait={waitingOn} target={target} />}
      {result?.refusal && (
        <p>
          <strong>What to do:</strong> <Prose text={advice ?? remedy} /> {likelyCause(result.refusal)}
        </p>
      )}
      {(consent ?? override) && (
        <div className="row">
          <ActionButton action={consent ?? { kind: 'up', target, ...override, isForced: true }} small />
        </div>
      )}
      {result === null && (
        <div className="row">
          {withdrawalsOf(tx).map((kind) => (
            <ActionButton key={kind} action={{ kind, target, transaction: tx.id }} small />
          ))}
        </div>
      )}
      {children}
      <Disclosure summary="Details">
        {advice && <p>{remedy}</p>}
        <Machinery tx={tx} />
        {details}
      </Disclosure>
    </div>
  );
}

export function Failure({ refusal }: { readonly refusal: RefusalAnswer }) {
  const [error, output] = [errorLineOf(refusal), outputIn(refusal)];
  const said: unknown = Object(refusal.detail).probe?.said;
  const { faults = [] } = Object(refusal.detail) as { faults?: { file: string; line: number; message: string }[] };
  return (
    <div className="notice bad">
      {error && <code className="app-error">{withoutColours(error)}</code>}
      <p className="verbatim">
        <Prose text={withoutOutput(refusal.reason)} />
        {faults.map(({ file, line, message }) => file && `\n${file}:${line} ${message}`)}
      </p>
      {typeof said === 'string' && <p>Its last health check: {said}</p>}
      {output.length > 1 && (
        <Disclosure summary="Its last output">
          <Output lines={output} label="Last output" />
        </Disclosure>
      )}
    </div>
  );
}

const Wait = ({ wait, target }: { readonly wait: WaitNoteAnswer; readonly target: string }) => (
  <div className="notice wait">
    <strong>Waiting for {withoutIds(wait.what)}</strong>
    <Advice code="" remedy={wait.remedy} target={target} />
    <div className="row">
      {wait.until && (
        <span>
          It gives up <Ago at={wait.until} />.
        </span>
      )}
      {actionsIn(wait.remedy, target).map(
        (one) => !('transaction' in one) && <ActionButton key={one.kind} action={one} small />,
      )}
    </div>
  </div>
);

function Machinery({ tx: { id, actor, phases, result } }: { readonly tx: TransactionAnswer }) {
  const rows = phases.map(({ phase, tookMs, note }) => [
    phase,
    `${tookMs === null ? '' : durationText(tookMs)} ${note ?? ''}`,
  ]);
  return (
    <>
      <Facts of={{ Transaction: <code>{id}</code>, Actor: actor, ...Object.fromEntries(rows) }} />
      {result && <pre>{JSON.stringify(result, null, 2)}</pre>}
    </>
  );
}
