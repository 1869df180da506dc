import type { DashboardDomain } from '@idunn/client';
import { useEffect, useReducer, useState } from 'react';
import { post, useAnswer } from '../../api.ts';
import { after } from '../../clock.ts';
import { FormDialog } from '../../components/form.tsx';
import { Refusal } from '../../components/index.ts';
import { TextField } from '../../components/text-field.tsx';
import { textIn } from '../../components/typed.ts';
import { useSession } from '../../session.ts';
import { Facts } from '../service/bits.tsx';
import { AGAIN_MS, certificateText } from './certificate-text.ts';
import { TermsIfNeeded } from './terms.tsx';

const PATH = '/v1/page/domain';

const send = (form: FormData) => post(PATH, { name: textIn(form, 'name'), agreeToTerms: form.has('terms') });

/** Gives the dashboard a domain, and calls `onReady` once that has a certificate. */
export function DashboardDomainForm({ onReady }: { readonly onReady: () => void }) {
  const [turn, refresh] = useReducer((count: number) => count + 1, 0);
  const [isOpen, setOpen] = useState(false);
  const isInvited = useSession()?.person !== undefined;
  const answer = useAnswer<DashboardDomain>(PATH, turn);
  const { url, dns, certificate = null, problem }: Partial<DashboardDomain> = answer?.ok ? answer.value : {};
  const isReady = certificate?.valid === true && problem === null;
  const why = answer?.ok === false ? answer.refusal : (problem ?? certificate?.failure);
  useEffect(() => {
    if (isReady) return onReady();
    return url || why
      ? after(why && !certificate?.ordering ? AGAIN_MS.settled : AGAIN_MS.changing, refresh)
      : undefined;
  }, [answer]);
  return (
    <div className="stack">
      {url && <Facts of={{ Dashboard: url, DNS: dns, Certificate: certificateText(certificate) }} />}
      {why && <Refusal refusal={why} />}
      <div className="row">
        <button type="button" disabled={isInvited} onClick={() => setOpen(true)}>
          {url ? 'Change' : 'Set'} the dashboard’s domain
        </button>
        {isInvited && <span className="muted">Only the server’s owner can do this.</span>}
      </div>
      {isOpen && (
        <FormDialog
          title="The dashboard’s domain"
          submitLabel="Set"
          send={send}
          onDone={() => refresh()}
          onClose={() => setOpen(false)}
        >
          <TextField
            label="Domain"
            name="name"
            placeholder="deploy.example.org"
            hint="A name that no app has. Point it at this server first."
            required
          />
          <TermsIfNeeded />
          <p className="muted">Anyone can then see the login page. Only you and the people you invite get in.</p>
        </FormDialog>
      )}
    </div>
  );
}
