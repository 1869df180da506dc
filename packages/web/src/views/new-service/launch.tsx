import type { Answer, FirstDeploymentAnswer } from '@idunn/client';
import { type FormEvent, useRef, useState } from 'react';
import { useLocation } from 'wouter';
import { get, post } from '../../api.ts';
import { Field, useSubmit } from '../../components/form.tsx';
import { Refusal } from '../../components/index.ts';
import { TextField } from '../../components/text-field.tsx';
import { textIn } from '../../components/typed.ts';
import { TermsIfNeeded } from '../domains/terms.tsx';
import { deployIfReady, firstPath } from '../first-deployment/requests.ts';

const AUDIENCES = {
  port: ['Anyone, at the server’s IP address', 'It gets a port of its own, without HTTPS. You can add a domain later.'],
  domain: ['Anyone, at my domain', 'It gets a certificate for HTTPS.'],
  server: ['Only the server itself', 'It will not open from your computer until you change that.'],
} as const;

interface Props {
  readonly target: string;
  readonly isWebsite: boolean;
  readonly disabled?: boolean;
  /** Writes the service's settings, and reports its slow steps. */
  readonly add: (report: (step: string) => void) => Promise<Answer<unknown>>;
}

/** The last step for every kind of source: it adds the service, gives it an address, and begins its deployment. */
export function Launch({ target, isWebsite, disabled = false, add }: Props) {
  const [, navigate] = useLocation();
  const [audience, setAudience] = useState<keyof typeof AUDIENCES>('port');
  const [step, setStep] = useState('');
  const { isPending, refusal, submit } = useSubmit();
  const isAdded = useRef(false);

  async function launch(event: FormEvent<HTMLFormElement>): Promise<Answer<unknown>> {
    event.preventDefault();
    const form = event.currentTarget;
    const fields = new FormData(form);
    const [domain, agreeToTerms] = [textIn(fields, 'domain'), fields.has('terms')];
    setStep('Adding…');
    const added = isAdded.current ? null : await add(setStep);
    if (added?.ok === false) return added;
    isAdded.current = true;
    // Set the address before the first deployment, because some apps save their address when they first start.
    const address = audience === 'domain' ? { add: [domain], agreeToTerms } : { openPort: audience === 'port' };
    const named = isWebsite ? await post(`/v1/targets/${target}/domains`, { ...address, deploys: false }) : null;
    if (named?.ok === false) return named;
    const begun = await deployIfReady(await get<FirstDeploymentAnswer>(firstPath(target)));
    // If the form is no longer in the document, the user has left the view, so do not navigate.
    if (begun.ok && form.isConnected) navigate(`/new/${target}`);
    return begun;
  }

  return (
    <form className="stack" onSubmit={(event) => void submit(() => launch(event))}>
      {isWebsite && (
        <Field label="Who can open it" hint={AUDIENCES[audience][1]}>
          <select value={audience} onChange={(event) => setAudience(event.target.value as typeof audience)}>
            {Object.entries(AUDIENCES).map(([value, [label]]) => (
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
          <TermsIfNeeded />
        </>
      )}
      {refusal && <Refusal refusal={refusal} />}
      <div className="row answers">
        <button type="submit" className="primary" disabled={disabled || isPending}>
          {isPending ? step : `Deploy ${target}`}
        </button>
      </div>
    </form>
  );
}
