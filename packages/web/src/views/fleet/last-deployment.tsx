import type { ServiceSummary, TargetStatus } from '@idunn/client';
import { Link } from 'wouter';
import { Ago, Digest } from '../../components/index.ts';
import { serviceLink } from '../service/bits.tsx';
import { Sign, withoutColours } from '../timeline/bits.tsx';

interface LastDeploymentProps {
  readonly status: TargetStatus;
  readonly deployment: ServiceSummary['deployment'] | undefined;
}

export function LastDeployment({ status, deployment }: LastDeploymentProps) {
  if (!deployment) return <LiveCommit status={status} />;
  const { transaction, title, tone, at, who, commit, commitSubject, error } = deployment;
  return (
    <Link className="last-deployment" href={serviceLink(status.target, { transaction })}>
      <Sign tone={tone} />
      <div>
        <p className="one-line" title={commitSubject ?? undefined}>
          <strong className={tone === 'bad' ? 'is-unhealthy' : ''}>{title}</strong> {commitSubject}
        </p>
        <p className="one-line muted">
          {commit && (
            <>
              <Digest value={commit} /> ·{' '}
            </>
          )}
          <Ago at={at} /> by {who}
        </p>
        {error && (
          <p className="deployment-error" title={withoutColours(error)}>
            {withoutColours(error)}
          </p>
        )}
      </div>
    </Link>
  );
}

/**
 * Shows the live commit from the status. It stands in until the summary arrives, or if the last deployment is too old.
 */
function LiveCommit({ status: { admitted, static: site, commitSubject } }: { readonly status: TargetStatus }) {
  const [commit, since] = [(admitted ?? site)?.revision, admitted?.admittedAt ?? site?.flippedAt];
  if (!commit || !since) return <div className="last-deployment" />;
  return (
    <div className="last-deployment">
      <Sign tone="plain" />
      <div>
        <p className="one-line">{commitSubject}</p>
        <p className="one-line muted">
          <Digest value={commit} /> · last changed <Ago at={since} />
        </p>
      </div>
    </div>
  );
}
