import type { Answer, FirstDeploymentAnswer, PasteProjectRequest, ProposedWebsite } from '@idunn/client';
import { type FormEvent, type ReactNode, useRef, useState } from 'react';
import { useLocation } from 'wouter';
import { get, post } from '../../api.ts';
import { Field, useSubmit } from '../../components/form.tsx';
import { Refusal } from '../../components/index.ts';
import { TextField } from '../../components/text-field.tsx';
import { textIn } from '../../components/typed.ts';
import { FurtherDomains, furtherSites } from '../compose-file/websites.tsx';
import { TermsIfNeeded } from '../domains/terms.tsx';
import { deployIfReady, firstPath } from '../first-deployment/requests.ts';
import { LoginOption, requireLogin } from './login-option.tsx';

const AUDIENCES = {
  declared: ['Anyone, at the domains of the file', 'Point them at this server first. Each gets a certificate.'],
  port: ['Anyone, at the server’s IP address', 'It gets a port of its own, without HTTPS. You can add a domain later.'],
  domain: ['Anyone, at my domain', 'It gets a certificate for HTTPS.'],
  server: ['Only the server itself', 'It will not open from your computer until you change that.'],
} as const;

interface Props {
  readonly target: string;
  readonly isWebsite: boolean;
  readonly disabled?: boolean;
  /** The websites of a Compose project. */
  readonly websites: readonly ProposedWebsite[];
  /** The form begins by asking for a domain. */
  readonly prefersDomain?: boolean;
  /** Further fields, before and after those of the address. */
  readonly first?: ReactNode;
  readonly children?: ReactNode;
  /** Writes the service's settings, and reports its slow steps. */
  readonly add: (
    report: (step: string) => void,
    addresses: PasteProjectRequest['addresses'],
    fields: FormData,
  ) => Promise<Answer<unknown>>;
}

/** The last step for every kind of source: it adds the service, gives it an address, and begins its deployment. */
export function Launch({ target, isWebsite, disabled = false, websites, prefersDomain, first, children, add }: Props) {
  const [, navigate] = useLocation();
  const hasDomains = websites.some(({ names }) => names.length > 0);
  const audiences = Object.entries(AUDIENCES).filter(([value]) => hasDomains || value !== 'declared');
  const withoutDomain = websites[0]?.listen?.host === '127.0.0.1' ? 'server' : 'port';
  const usual = hasDomains ? 'declared' : withoutDomain;
  const [chosen, setAudience] = useState<keyof typeof AUDIENCES>(prefersDomain ? 'domain' : usual);
  const audience = isWebsite ? chosen : usual;
  const [step, setStep] = useState('');
  const { isPending, refusal, submit } = useSubmit();
  const isAdded = useRef(false);

  async function launch(event: FormEvent<HTMLFormElement>): Promise<Answer<unknown>> {
    event.preventDefault();
    const form = event.currentTarget;
    const fields = new FormData(form);
    const [domain, agreeToTerms] = [textIn(fields, 'domain'), fields.has('terms')];
    setStep('Adding…');
    const typed = furtherSites(websites).map(({ site }) => [site, textIn(fields, `domain:${site}`)]);
    const domains = Object.fromEntries(typed.filter(([, name]) => name));
    const addresses = { takesDomains: audience === 'declared', opensPorts: audience === 'port', domains, agreeToTerms };
    const added = isAdded.current ? null : await add(setStep, addresses, fields);
    if (added?.ok === false) return added;
    isAdded.current = true;
    // Set the address before the first deployment, because some apps save their address when they first start.
    const address = audience === 'domain' ? { add: [domain], agreeToTerms } : { openPort: audience === 'port' };
    const needsAddress = isWebsite && audience !== 'declared';
    const named = needsAddress ? await post(`/v1/targets/${target}/domains`, { ...address, deploys: false }) : null;
    if (named?.ok === false) return named;
    const guarded = fields.has('login') ? await requireLogin(target) : null;
    if (guarded?.ok === false) return guarded;
    const begun = await deployIfReady(await get<FirstDeploymentAnswer>(firstPath(target)));
    // If the form is no longer in the document, the user has left the view, so do not navigate.
    if (begun.ok && form.isConnected) navigate(`/new/${target}`);
    return begun;
  }

  return (
    <form className="stack" onSubmit={(event) => void submit(() => launch(event))}>
      {first}
      {isWebsite && (
        <Field label="Who can open it" hint={AUDIENCES[audience][1]}>
          <select value={audience} onChange={(event) => setAudience(event.target.value as typeof audience)}>
            {audiences.map(([value, [label]]) => (
              <option key={value} value={value}>
                {label}
              </option>
            ))}
          </select>
        </Field>
      )}
      {audience === 'domain' && (
        <>
          <TextField label="Domain" name="domain" hint="Point it at this server first." required />
          <FurtherDomains websites={websites} />
        </>
      )}
      {(audience === 'domain' || audience === 'declared') && (
        <>
          <TermsIfNeeded />
          <LoginOption />
        </>
      )}
      {children}
      {refusal && <Refusal refusal={refusal} />}
      <div className="row answers">
        <button type="submit" className="primary" disabled={disabled || isPending}>
          {isPending ? step : `Deploy ${target}`}
        </button>
      </div>
    </form>
  );
}
