import { Link } from 'wouter';
import { ServiceHealth } from '../../components/index.ts';
import { useTarget } from '../../live/index.ts';
import { serviceLink, type TabProps } from '../service/bits.tsx';

/** An app's parts with their health, in one line of its heading. */
export const PartLinks = ({ status: { target: app, parts } }: Pick<TabProps, 'status'>) =>
  parts && (
    <nav className="row" aria-label={`Parts of ${app}`}>
      <span className="muted">Runs with</span>
      {parts.map(({ target }) => (
        <PartLink key={target} target={target} />
      ))}
    </nav>
  );

export function PartLink({ target }: { readonly target: string }) {
  const status = useTarget(target);
  if (status === null) return <span>{target}</span>;
  return (
    <span className="row">
      <Link href={serviceLink(target)}>{target}</Link>
      <ServiceHealth status={status} />
    </span>
  );
}
