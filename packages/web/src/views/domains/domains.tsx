import type { DomainList, RouteChange, TransactionAnswer } from '@idunn/client';
import { type ReactNode, useEffect, useReducer, useState } from 'react';
import { post, useAnswer } from '../../api.ts';
import { after } from '../../clock.ts';
import { Empty } from '../../components/empty.tsx';
import { Section, useSubmit } from '../../components/form.tsx';
import { Refusal } from '../../components/refusal.tsx';
import { mayOperate, useSession } from '../../session.ts';
import { Facts, type TabProps } from '../service/bits.tsx';
import { AGAIN_MS, certificateText } from './certificate-text.ts';
import { AddDomain, addressOf, RemoveDomain } from './dialogs.tsx';
import { Reach } from './reach.tsx';
import { STATES, Websites } from './websites.tsx';
import { Wildcards } from './wildcards.tsx';

const DNS_TONES = { here: 'good', missing: 'bad', unknown: '' };

export default function Domains({ status, version }: TabProps) {
  const { target } = status;
  const [turn, refresh] = useReducer((count: number) => count + 1, 0);
  const [dialog, setDialog] = useState<ReactNode>(null);
  const [change, setChange] = useState<RouteChange | null>(null);
  const order = useSubmit();
  const may = mayOperate(useSession());
  const answer = useAnswer<DomainList>(`/v1/targets/${target}/domains`, `${version} ${turn}`);
  const id = change?.deployment?.transaction;
  const deployment = useAnswer<TransactionAnswer>(id ? `/v1/transactions/${id}` : null, `${version} ${turn}`);
  const result = deployment?.ok ? deployment.value.result : null;
  const isChanging = (id && !result) || (answer?.ok && answer.value.domains.some((one) => one.certificate?.ordering));
  useEffect(() => after(AGAIN_MS[isChanging ? 'changing' : 'settled'], refresh), [answer, isChanging]);
  if (answer === null) return <p className="muted">Checking the domains…</p>;
  if (!answer.ok) return <Refusal refusal={answer.refusal} />;

  const { domains, dnsRecord, warnings } = answer.value;
  const hasSeveral = (answer.value.websites?.length ?? 0) > 1;
  const onDone = (done: RouteChange): void => {
    setChange(done);
    refresh();
  };
  const props = { list: answer.value, onDone, onClose: () => setDialog(null) };
  const button = (label: string, onClick: () => void, className = '') =>
    may && (
      <button type="button" className={className} onClick={onClick}>
        {label}
      </button>
    );
  const add = button('Add a domain', () => setDialog(<AddDomain {...props} />), 'primary');
  const websites = <Websites {...props} open={setDialog} />;
  const renew = (name: string) => void order.submit(() => post('/v1/certificates/renew', { name })).then(refresh);
  return (
    <div className="stack">
      {change && (
        <div className="notice" role="status">
          {change.notes.map((note) => (
            <p key={note}>{note}</p>
          ))}
          {!result && <strong>{id ? 'Applying the change…' : 'The next deployment applies it.'}</strong>}
        </div>
      )}
      {result?.refusal && <Refusal refusal={result.refusal} />}
      {order.refusal && <Refusal refusal={order.refusal} />}
      <Section title="Domains" hint={`In DNS, each domain needs ${dnsRecord}.`} action={add}>
        {warnings.map((warning) => (
          <p key={warning} className="notice">
            {warning}
          </p>
        ))}
        {domains.length === 0 && (
          <Empty title="No domain yet">With a domain, visitors reach {target} over HTTPS.</Empty>
        )}
        {domains.map((domain) => {
          const { name, url, state, redirectsTo, dns, certificate } = domain;
          const address = addressOf(domain, answer.value);
          const website = hasSeveral && (domain.website ?? answer.value.websites?.[0]?.name);
          const records = <span className={DNS_TONES[dns.verdict]}>{dns.detail}</span>;
          return (
            <section key={`${website} ${name}`} className="card" aria-label={address}>
              <div className="card-head">
                <h3>
                  <a href={url}>{address}</a> {STATES[state]}
                </h3>
                {button('Remove', () => setDialog(<RemoveDomain {...props} name={address} />))}
              </div>
              <Facts
                of={{
                  Website: website,
                  'Redirects to': redirectsTo,
                  DNS: records,
                  Certificate: certificateText(certificate),
                }}
              />
              {certificate?.failure && <Refusal refusal={certificate.failure} />}
              {certificate?.failure &&
                !certificate.ordering &&
                button('Order the certificate again', () => renew(name))}
            </section>
          );
        })}
      </Section>
      {hasSeveral && websites}
      {domains.every(({ website }) => website !== undefined) && status.url && (
        <Section title="Address">
          <Reach status={status} list={{ ...answer.value, domains: [] }} onDone={onDone} />
        </Section>
      )}
      {may && <Wildcards dnsRecord={dnsRecord} onChange={refresh} />}
      {!hasSeveral && websites}
      {dialog}
    </div>
  );
}
