import type { SsoSettings } from '@idunn/client';
import { useState } from 'react';
import { post, useAnswer } from '../../api.ts';
import { FormDialog, Section } from '../../components/form.tsx';
import { Refusal } from '../../components/index.ts';
import { accessText } from '../../session.ts';
import { Facts } from '../service/bits.tsx';
import { SsoDialog } from './sso-dialog.tsx';

const PATH = '/v1/page/sso';

export function SsoSection({ refreshKey }: { readonly refreshKey: string }) {
  const [open, setOpen] = useState<'edit' | 'remove' | 'resume' | null>(null);
  const [saved, setSaved] = useState<SsoSettings | null>(null);
  const answer = useAnswer<SsoSettings>(PATH, JSON.stringify([refreshKey, saved]));
  if (!answer?.ok) return answer && <Refusal refusal={answer.refusal} />;
  const { provider, redirectUri } = answer.value;
  const handlers = { onDone: setSaved, onClose: () => setOpen(null) };
  const button = (label: string, dialog: typeof open) => (
    <button key={dialog} type="button" onClick={() => setOpen(dialog)}>
      {label}
    </button>
  );
  const groups = provider?.groups.map((one, at) => <div key={at}>{`${one.group}: ${accessText(one)}`}</div>) ?? [];
  return (
    <Section
      title="Single sign-on"
      hint={provider === null && 'Let your team log in with Keycloak, Authentik, Google, Entra or another provider.'}
      action={
        provider ? [button('Edit', 'edit'), button('Turn off', 'remove')] : button('Set up single sign-on', 'edit')
      }
    >
      {provider?.paused && (
        <div className="notice bad row spread">
          <p>Single sign-on is paused, because this server was restored from a backup.</p>
          {button('Resume', 'resume')}
        </div>
      )}
      {provider && (
        <Facts
          of={{
            Issuer: provider.issuer,
            'Redirect URI': redirectUri,
            Groups: groups.length > 0 ? groups : 'None has a role, so only invited people get in.',
          }}
        />
      )}
      {open === 'edit' && <SsoDialog {...handlers} settings={answer.value} />}
      {open === 'resume' && (
        <FormDialog<SsoSettings>
          {...handlers}
          title="Resume single sign-on?"
          submitLabel="Resume"
          command={['dashboard', 'sso', '--resume']}
          send={() => post(PATH, {})}
        >
          <p>People and groups are as they were at the backup. First remove whoever has lost access since then.</p>
        </FormDialog>
      )}
      {open === 'remove' && (
        <FormDialog<SsoSettings>
          {...handlers}
          danger
          title="Turn off single sign-on?"
          submitLabel="Turn off"
          command={['dashboard', 'sso', '--remove']}
          send={() => post(`${PATH}/remove`, {})}
        >
          <p>Everybody who came through the provider is logged out. Passkeys still work.</p>
        </FormDialog>
      )}
    </Section>
  );
}
