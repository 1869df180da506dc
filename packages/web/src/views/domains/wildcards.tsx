import type { WildcardList } from '@idunn/client';
import { useEffect, useReducer, useState } from 'react';
import { useSearch } from 'wouter';
import { post, useAnswer } from '../../api.ts';
import { after } from '../../clock.ts';
import { Section, useSubmit } from '../../components/form.tsx';
import { Refusal } from '../../components/refusal.tsx';
import { Facts } from '../service/bits.tsx';
import { AGAIN_MS, certificateText } from './certificate-text.ts';
import { RemoveWildcard, SetWildcard } from './wildcard-dialogs.tsx';

const HINT = 'One certificate for every name under a domain, such as all previews. All your apps share it.';

interface Props {
  readonly dnsRecord: string;
  /** Called when a wildcard has changed, because the app's domains may then have another certificate. */
  readonly onChange: () => void;
}

/** With `wildcard=DOMAIN` in the address, the dialog opens for that domain unless it has a wildcard. */
export function Wildcards({ dnsRecord, onChange }: Props) {
  const [turn, refresh] = useReducer((count: number) => count + 1, 0);
  const linked = new URLSearchParams(useSearch()).get('wildcard');
  const [dialog, setDialog] = useState<{ kind: 'add' | 'change' | 'remove'; name: string } | null>(
    linked === null ? null : { kind: 'add', name: linked && `*.${linked}` },
  );
  const order = useSubmit();
  const answer = useAnswer<WildcardList>('/v1/wildcards', turn);
  const isOrdering = answer?.ok === true && answer.value.wildcards.some((one) => one.certificate.ordering);
  useEffect(() => after(AGAIN_MS[isOrdering ? 'changing' : 'settled'], refresh), [answer, isOrdering]);
  useEffect(() => (isOrdering ? onChange : undefined), [isOrdering, onChange]);
  if (answer === null) return null;
  if (!answer.ok) return <Refusal refusal={answer.refusal} />;

  const { wildcards, providers } = answer.value;
  const onDone = (): void => {
    refresh();
    onChange();
  };
  const events = { onDone, onClose: () => setDialog(null) };
  const isNew = wildcards.every((one) => one.certificate.name !== dialog?.name);
  const renew = (name: string) => void order.submit(() => post('/v1/certificates/renew', { name })).then(onDone);
  const button = (label: string, onClick: () => void) => (
    <button type="button" onClick={onClick}>
      {label}
    </button>
  );
  const add = button('Add a wildcard', () => setDialog({ kind: 'add', name: '' }));
  return (
    <Section title="Wildcard certificates" hint={HINT} action={add}>
      {order.refusal && <Refusal refusal={order.refusal} />}
      {wildcards.length === 0 && <p>None yet. Each domain and each preview orders its own certificate.</p>}
      {wildcards.map(({ certificate, provider, covers }) => {
        const { name, ordering } = certificate;
        const failure = ordering ? null : certificate.failure;
        const facts = {
          'DNS provider': providers.find(({ code }) => code === provider)?.title ?? provider,
          Certificate: certificateText(certificate),
          'Used by': covers.join(', ') || 'No name yet',
        };
        return (
          <section key={name} className="card" aria-label={name}>
            <div className="card-head">
              <h3>{name}</h3>
              <div className="row">
                {failure && button('Order again', () => renew(name))}
                {button('Change the credentials', () => setDialog({ kind: 'change', name }))}
                {button('Remove', () => setDialog({ kind: 'remove', name }))}
              </div>
            </div>
            <Facts of={facts} />
            {failure && <Refusal refusal={failure} />}
          </section>
        );
      })}
      {(dialog?.kind === 'change' || (dialog?.kind === 'add' && isNew)) && (
        <SetWildcard list={answer.value} name={dialog.name} dnsRecord={dnsRecord} {...events} />
      )}
      {dialog?.kind === 'remove' && <RemoveWildcard name={dialog.name} {...events} />}
    </Section>
  );
}
