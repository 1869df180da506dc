import '../new-service/new-service.css';
import type { DomainList, FirstDeploymentAnswer, TargetStatus, TransactionAnswer } from '@idunn/client';
import { outputIn } from '@idunn/client/words';
import { useEffect, useReducer } from 'react';
import { Link, useParams } from 'wouter';
import { post, useAnswer } from '../../api.ts';
import { useHistoryHead } from '../../asking.ts';
import { after } from '../../clock.ts';
import { newOperationId, useSubmit } from '../../components/form.tsx';
import { Refusal, ServiceHealth } from '../../components/index.ts';
import { useTarget } from '../../live/index.ts';
import { GeneratedLogin } from '../catalogue/generated-login.tsx';
import { SetupNotice } from '../catalogue/setup-notice.tsx';
import { useTemplate } from '../catalogue/template-card.tsx';
import { ClosedPorts } from '../compose-file/closed-ports.tsx';
import { Reach } from '../domains/reach.tsx';
import { serviceLink } from '../service/bits.tsx';
import { Deployment, Failure } from '../timeline/deployment.tsx';
import { withdrawalsOf } from '../timeline/progress.ts';
import { Correction, Permission } from './correction.tsx';
import { firstPath } from './requests.ts';

/** How often the view polls, because no event reports a health check. */
const LOOK_EVERY_MS = 2_000;
const TITLES = {
  waiting: 'is added',
  deploying: 'is being deployed',
  failed: 'did not go live',
  deployed: 'is deployed',
} as const;

/**
 * Shows a new service's first deployment, and finally its address. The daemon keeps the progress, so the view survives
 * a reload.
 */
export default function FirstDeployment() {
  const { target = '' } = useParams();
  const status = useTarget(target);
  const [turn, refresh] = useReducer((count: number) => count + 1, 0);
  // Watch the history too, because a short deployment can begin and end between two status messages.
  const head = useHistoryHead(({ kind, subject }) => kind === 'transaction.outcome' && subject === target);
  const version = [status?.transaction?.id, head].join();
  return (
    <div className="stack new-service">
      <Standing key={`${target} ${turn}`} target={target} status={status} version={version} onSent={refresh} />
    </div>
  );
}

type Props = Readonly<{ target: string; status: TargetStatus | null; version: string; onSent: () => void }>;

function Standing({ target, status, version, onSent }: Props) {
  const [looks, lookAgain] = useReducer((count: number) => count + 1, 0);
  const answer = useAnswer<FirstDeploymentAnswer>(firstPath(target), `${version} ${looks}`);
  const first = answer?.ok ? answer.value : null;
  const { stage, transaction, notReady } = first ?? {};
  useEffect(() => (stage === 'deploying' ? after(LOOK_EVERY_MS, lookAgain) : undefined), [answer]);
  return (
    <>
      <div className="row spread">
        <h1>
          {target} {stage && TITLES[stage]}
        </h1>
        <Link className="button" href={serviceLink(target)}>
          Go to the service
        </Link>
      </div>
      {answer === null && <p className="muted">Loading…</p>}
      {answer?.ok === false && <Refusal refusal={answer.refusal} />}
      {stage === 'deployed' && status && <Arrival status={status} version={version} />}
      {stage === 'deployed' && <ClosedPorts target={target} ports={first?.closedPorts} />}
      {stage === 'failed' && transaction && <OwnError id={transaction} />}
      {first &&
        (stage === 'failed' || stage === 'waiting') &&
        (first.neededGrants.length > 0 ? (
          <Permission first={first} isPasted={status?.hasNoRepository === true} onSent={onSent} />
        ) : (
          <Correction key={transaction} first={first} isPasted={status?.hasNoRepository === true} onSent={onSent} />
        ))}
      {notReady && status?.transaction && <NotReady transaction={status.transaction} said={notReady} />}
      {transaction && (
        <section className="card" aria-label="Deployment">
          <Deployment key={transaction} id={transaction} isAlone isExplained />
        </section>
      )}
    </>
  );
}

/**
 * Lets the user stop a deployment that is not getting ready. Only the user can tell a slow start from a wrong port, for
 * which Idunn would wait for minutes.
 */
function NotReady({
  transaction,
  said,
}: Readonly<{ transaction: NonNullable<TargetStatus['transaction']>; said: string }>) {
  const { isPending, refusal, submit } = useSubmit();
  const [kind] = withdrawalsOf(transaction);
  const stop = () => post('/v1/commands', { kind, transaction: transaction.id, operationId: newOperationId() });
  return (
    <div className="notice wait">
      <strong>The app is not ready yet</strong>
      <p>{said}</p>
      {refusal && <Refusal refusal={refusal} />}
      <div className="row">
        <button type="button" disabled={isPending || kind === undefined} onClick={() => void submit(stop)}>
          Stop and correct it
        </button>
      </div>
    </div>
  );
}

function OwnError({ id }: { readonly id: string }) {
  const answer = useAnswer<TransactionAnswer>(`/v1/transactions/${id}`);
  const refusal = answer?.ok ? answer.value.result?.refusal : null;
  if (!refusal) return null;
  // If the refusal includes the log, show only the reason's first line. The other lines repeat the log, or concern data
  // that a new service does not have.
  const isLogged = outputIn({ ...refusal, reason: '' }).length > 0;
  return (
    <Failure
      refusal={isLogged ? { ...refusal, reason: refusal.reason.replace(/(?: Its last lines:)?\n.*/s, '') } : refusal}
    />
  );
}

function Arrival({ status, version }: Readonly<{ status: TargetStatus; version: string }>) {
  const { target, url } = status;
  const list = useAnswer<DomainList>(`/v1/targets/${target}/domains`, version);
  const origin = useTemplate(status);
  return (
    <section className="card stack" aria-label="Address">
      <div className="row">
        <ServiceHealth status={status} />
      </div>
      {url ? list?.ok && <Reach status={status} list={list.value} /> : <p>It has no address for visitors.</p>}
      {origin?.ok && origin.value.template && (
        <>
          <SetupNotice target={target} version={version} />
          <GeneratedLogin target={target} />
        </>
      )}
      {url?.startsWith('http') && (
        <p>
          <Link href={serviceLink(target, { tab: 'domains' })}>Set its domain or a password</Link>
        </p>
      )}
    </section>
  );
}
