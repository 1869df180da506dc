import type { LinkChange, LinkList, TransactionAnswer } from '@idunn/client';
import { linkedDataNotes } from '@idunn/client/words';
import { type ReactNode, useState } from 'react';
import { useAnswer } from '../../api.ts';
import { Section } from '../../components/form.tsx';
import { Refusal } from '../../components/refusal.tsx';
import { mayOperate, useSession } from '../../session.ts';
import { PartLink } from '../servers/part-links.tsx';
import type { TabProps } from '../service/bits.tsx';
import { AddLink, RemoveLink, ShareNetwork } from './dialogs.tsx';

/** What a service needs and who needs it, with the networks that a Compose project shares or could share. */
export function Links({ status, version }: TabProps) {
  const { target, parts = [], partOf, static: site } = status;
  const [dialog, setDialog] = useState<ReactNode>(null);
  const [change, setChange] = useState<LinkChange | null>(null);
  const isShown = mayOperate(useSession()) && !site && partOf === undefined;
  const answer = useAnswer<LinkList>(isShown ? `/v1/targets/${target}/links` : null, `${version} ${dialog === null}`);
  const id = change?.deployments.find((one) => one.target === target)?.transaction;
  const deployment = useAnswer<TransactionAnswer>(id ? `/v1/transactions/${id}` : null, version);
  const result = deployment?.ok ? deployment.value.result : null;
  if (!isShown || answer === null) return null;
  if (!answer.ok) return <Refusal refusal={answer.refusal} />;

  const { linkedBy, networks } = answer.value;
  // The app's own servers have their section.
  const isOther = (service: string): boolean => parts.every((part) => part.target !== service);
  const links = answer.value.links.filter(({ service }) => isOther(service));
  const props = { target, onDone: setChange, onClose: () => setDialog(null) };
  const button = (label: string, opened: ReactNode) => (
    <button type="button" onClick={() => setDialog(opened)}>
      {label}
    </button>
  );
  return (
    <Section
      title="Links"
      hint={links.length === 0 && `A link lets ${target} start after another service, and reach it.`}
      action={button('Add a link', <AddLink {...props} />)}
    >
      {links.map(({ name, service, port, networks: through }) => (
        <div key={name} className="row">
          Needs <PartLink target={service} />
          {port !== null && <code>{`${name}:${port}`}</code>}
          {through.length > 0 && <span className="muted">over {through.join(', ')}</span>}
          {button('Remove', <RemoveLink {...props} name={name} service={service} />)}
        </div>
      ))}
      {linkedBy.filter(isOther).map((service) => (
        <div key={service} className="row">
          Needed by <PartLink target={service} />
        </div>
      ))}
      {networks.map(({ name, isShared, projects }) => (
        <div key={`${name} ${isShared}`} className={isShared ? 'muted' : 'notice warn'}>
          <p>
            The network <code>{name}</code> {isShared ? 'is shared with' : 'is not shared, but also named by'}{' '}
            {projects.join(', ') || 'no other project yet'}.
          </p>
          {!isShared && button('Share it', <ShareNetwork {...props} network={name} projects={projects} />)}
        </div>
      ))}
      {linkedDataNotes(status).map((note) => (
        <p key={note} className="muted">
          {note}
        </p>
      ))}
      {change && (
        <div className="notice" role="status">
          {change.notes.map((note) => (
            <p key={note}>{note}</p>
          ))}
          {change.undecided.map((other) => (
            <p key={other}>
              If {target} needs {other}, add a link to it.
            </p>
          ))}
          {!result && <strong>{id ? 'Applying the change…' : 'The next deployment applies it.'}</strong>}
        </div>
      )}
      {result?.refusal && <Refusal refusal={result.refusal} />}
      {dialog}
    </Section>
  );
}
