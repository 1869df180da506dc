import type { TargetStatus } from '@idunn/client';
import { serverStoreOf } from '@idunn/schemas/traits';
import { Link } from 'wouter';
import { type Action, startOf } from '../../actions/action.ts';
import { ActionButton } from '../../actions/action-button.tsx';
import { Address } from '../../components/address.tsx';
import { Ago, Digest, ServiceHealth } from '../../components/index.ts';
import { Menu } from '../../components/menu.tsx';
import { useTarget } from '../../live/index.ts';
import { mayOperate, useSession } from '../../session.ts';
import { PartLinks } from '../servers/part-links.tsx';
import { useTimeline } from '../timeline/deployments.ts';
import { serviceLink, type TabProps } from './bits.tsx';

const LINES_SEARCHED = 15;

/** What is live, since when and where, and the buttons that change it. */
export function Heading({ status, version }: TabProps) {
  const { target, admitted, static: site, commitSubject, machine, partOf, previewOf, isImage } = status;
  const app = useTarget(partOf ?? '');
  const [revision, since] = [(admitted ?? site)?.revision, admitted?.admittedAt ?? site?.flippedAt];
  // Find in the timeline when the commit went live. The status has only the last change, which may be a settings
  // change.
  const { entries, refusal } = useTimeline(target, version, LINES_SEARCHED);
  const deployed = entries?.find(({ liveAtMs, isOfSettings }) => liveAtMs && !isOfSettings);
  const liveAt = deployed?.commit === revision ? deployed?.at : undefined;
  return (
    <div className="card-head">
      <div className="stack service-name">
        {app && (
          <p>
            <Link href={serviceLink(app.target)}>← Part of {app.target}</Link>
          </p>
        )}
        <div className="row">
          <h1>{target}</h1>
          <ServiceHealth status={status} />
          <span>
            <Address status={status} />
          </span>
          {machine && <Link href="/machines">on {machine.name}</Link>}
          {previewOf && <Link href={serviceLink(previewOf, { tab: 'previews' })}>preview of {previewOf}</Link>}
        </div>
        {revision && since && (
          <p>
            {commitSubject}{' '}
            <span className="muted">
              {!isImage && <Digest value={revision} />}{' '}
              <span hidden={!entries && !refusal}>
                · {liveAt ? 'went live' : 'last changed'} <Ago at={liveAt ?? since} />
              </span>
            </span>
          </p>
        )}
        <PartLinks status={status} />
      </div>
      {mayOperate(useSession(), target) ? <Actions status={status} /> : <span className="tag">View only</span>}
    </div>
  );
}

function Actions({ status }: { readonly status: TargetStatus }) {
  const { target, admitted, static: site, down, incidents } = status;
  const start = startOf(status);
  return (
    <div className="row actions">
      {start && <ActionButton action={start} primary />}
      <ActionButton action={{ kind: 'up', target }} primary={!start} />
      {admitted && status.url?.startsWith('http') && <ActionButton action={{ kind: 'up', target, isLook: true }} />}
      {(admitted || site || down || incidents.length > 0) && <ActionButton action={{ kind: 'rollback', target }} />}
      {admitted && <ActionButton action={{ kind: 'restart', target }} />}
      <Menu label="More">
        {rareActions(status).map((action) => (
          <ActionButton key={action.kind} action={action} />
        ))}
      </Menu>
    </div>
  );
}

function rareActions(status: TargetStatus): readonly Action[] {
  const { target, admitted, lease, static: site, machine, desired, freezes, hold } = status;
  const verbOf = (kind: string) =>
    [...freezes, hold].some((one) => one?.clearedBy === `idunn ${kind} clear ${target}`) ? 'clear' : 'engage';
  const scales =
    admitted && (lease === null || (serverStoreOf(status)?.overlap && !status.files)) && (!machine || machine.cluster);
  const actions: (Action | null)[] = [
    scales ? { kind: 'scale', target } : null,
    status.url?.startsWith('http') ? { kind: status.maintenance ? 'end-maintenance' : 'maintenance', target } : null,
    { kind: 'freeze', verb: verbOf('freeze'), target },
    admitted && { kind: 'hold', verb: verbOf('hold'), target },
    admitted || site || desired === 'up' ? { kind: 'down', target } : null,
  ];
  return actions.filter((action) => action !== null);
}
